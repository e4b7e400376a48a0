import type { HostName } from "../support/pretendHosts";
import type { Moment, Settings, Site } from "../support/site";
import { Terminal } from "../support/terminal";

const question = /Do you want to perform this update\?[^]*details/;

/** What a person sees of a plain `pulumi up` in a terminal of 100 columns and 30 lines. */
export function screens(site: Site): void {
  // The screen is the work of Pulumi's CLI, which is the same for both SDKs.
  if (site.sdk !== "newest") return;
  let terminal: Terminal;

  async function screenAtQuestion(edit: Settings): Promise<string> {
    site.write(edit);
    terminal = await Terminal.open(site.project, "pulumi up");
    return terminal.screenWith(question);
  }

  describe.each([3, 30])("the screen with %i hosts", (count) => {
    const names = Array.from({ length: count - 2 }, (_, i): HostName => `w${i + 1}`);
    const settings = (): Settings => ({ ...site.workers(...names), localStorage: {} });
    let created: Moment | undefined;

    async function withCluster(): Promise<void> {
      if (created) return site.returnTo(created);
      site.returnTo(site.empty);
      await site.goOn(settings());
      created = site.now();
    }

    afterEach(() => terminal.close());

    it("has the plan of a creation when Pulumi asks", async () => {
      site.returnTo(site.empty);
      expect(await screenAtQuestion(settings())).toContain("create a cluster with Kubernetes");
    });

    it("has the plan and the loss of a replacement when Pulumi asks", async () => {
      await withCluster();
      const edit = settings();
      Object.assign(edit["workers"][0], { address: "192.0.2.200", generation: 2 });
      const screen = await screenAtQuestion(edit);
      expect(screen).toContain("set up w1 from scratch");
      expect(screen).toContain("the data of all local volumes on w1");
      expect(screen).toContain("kubeadm-ha plan --live");
    });

    it("has the summary and the losses of a restore among other edits when Pulumi asks", async () => {
      await withCluster();
      const edit = settings();
      edit["workers"][0].gone = true;
      edit["workers"].push(site.hosts.entry("w29"));
      const screen = await screenAtQuestion({
        ...edit,
        restore: { from: "latest", reason: "a namespace was deleted", evenIfHealthy: true },
        kubernetes: { version: "1.34.4", kubelet: { maxPods: 200 } },
      });
      expect(screen).toMatch(/In short .*\n +REPLACE ALL DATA.*\n +remove the dead node w1/);
      expect(screen).toContain("all changes to the cluster's objects since the snapshot");
      expect(screen).toContain("the data of all local volumes on w1");
    });
  });

  it("a run says what its step waits for, and claims no verification before it", async () => {
    site.returnTo(site.empty);
    site.write({});
    let release = (): void => undefined;
    site.hosts.held = { step: "cp1 init", until: new Promise((resolve) => (release = resolve)) };
    const size = { columns: 160, lines: 100 };
    terminal = await Terminal.open(site.project, "pulumi up --yes --skip-preview", size);
    try {
      const screen = await terminal.screenWith(
        /cluster-init +creating.*waiting for the API server/,
      );
      expect(screen).toMatch(/cp1-prepare +created.*done/);
      expect(screen).toMatch(/ClusterVerification +cluster +creating/);
    } finally {
      site.hosts.held = undefined;
      release();
    }
    const end = await terminal.screenWith(/^ended with/m);
    await terminal.close();
    expect(end).toMatch(/ClusterVerification +cluster +created[^]*ended with 0/);
    expect(end).not.toContain("waiting for");
  });

  describe("the end of a run", () => {
    const diagnosticsOf = ({ output }: { output: string }): string =>
      output.split("Diagnostics:")[1] ?? "";

    it("names the next step after a creation, and does not repeat the plan", async () => {
      site.returnTo(site.empty);
      const run = await site.goOn();
      expect(run.output).toMatch(/This run will[^]*create a cluster with[^]*Diagnostics:/);
      expect(diagnosticsOf(run)).toMatch(/is ready\.\n +next: `kubeadm-ha kubeconfig/);
      expect(diagnosticsOf(run)).not.toContain("This run will");
    });

    it("names no next step without work, although the log has the plan", async () => {
      const { output } = await site.goOn();
      expect(output).toContain("restart none of the cluster's services, and erase nothing");
      expect(output).not.toContain("next:");
    });
  });
}
