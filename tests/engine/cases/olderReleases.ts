import { storedFormat } from "../../../components/state/format";
import type { Site } from "../support/site";

/** The cases of a state that another release has written, and of a component that has moved. */
export function olderReleases(site: Site): void {
  /** Changes the outputs of a resource in the state. */
  function editOutputs(name: string, edit: (outputs: Record<string, unknown>) => void): void {
    const now = site.now();
    const state = JSON.parse(now.state);
    const { resources } = state.checkpoint.latest;
    edit(resources.find(({ urn }: { urn: string }) => urn.endsWith(`::cluster-${name}`)).outputs);
    site.returnTo({ ...now, state: JSON.stringify(state) });
  }

  it("a run that fails records the format, and a newer one is refused", async () => {
    site.returnTo(site.empty);
    await site.fail("up", { failing: "cp1 login" });
    editOutputs("format", (outputs) => {
      expect(outputs).toEqual({ format: storedFormat });
      outputs["format"] = storedFormat + 1;
    });
    const refusal = "A newer kubeadm-ha has written the stack's state";
    const { output, ran } = await site.fail("up --continue-on-error");
    expect([output, ran]).toEqual([expect.stringContaining(refusal), []]);
    const command = await site.project.kubeadmHa(["kubeconfig"]);
    expect(command.stderr).toContain(refusal);
  });

  it("a record of keys that is dropped after a replacement leads to no new keys", async () => {
    for (const phase of ["trust", "switch", "drop"]) {
      await site.succeed("up", { edit: { keys: { replace: { phase } } } });
    }
    editOutputs("pki", (outputs) => delete outputs["keys"]);
    const urns = site.urns();
    const { output, ran } = await site.fail("up");
    expect([output, ran]).toEqual([expect.stringContaining("has lost its record"), []]);
    expect(site.urns()).toEqual(urns);
  });

  describe("a component with aliases", () => {
    let program: string;
    beforeEach(() => (program = site.project.read("index.js")));
    afterEach(() => site.project.write("index.js", program));

    function create(name: string, options: string): void {
      const args = JSON.stringify({ ...site.settings(), name: "test" });
      const lines = [
        'const pulumi = require("@pulumi/pulumi");',
        `new (require("kubeadm-ha").HighlyAvailableCluster)("${name}", ${args}, ${options});`,
      ];
      site.project.write("index.js", lines.join("\n"));
    }

    it("cannot get another name, and goes on with the former one", async () => {
      const urns = site.urns();
      create("main", '{ aliases: [{ name: "cluster" }] }');
      const { output, ran } = await site.fail("up");
      expect([output, ran]).toEqual([expect.stringContaining("cannot be renamed"), []]);
      create("cluster", "{}");
      expect((await site.succeed("up")).ran).toEqual([]);
      expect(site.urns()).toEqual(urns);
    });

    it("can get another parent", async () => {
      const [before, { pki }] = [site.urns(), await site.records()];
      const parent = 'new pulumi.ComponentResource("my:index:Platform", "platform")';
      create("cluster", `{ parent: ${parent}, aliases: [{ parent: pulumi.rootStackResource }] }`);
      expect((await site.succeed("up")).ran).toEqual([]);
      const moved = before.map((urn) =>
        urn.replace("::kubeadm-ha:index:", "::my:index:Platform$$kubeadm-ha:index:"),
      );
      expect(site.urns()).toEqual(moved);
      expect((await site.records()).pki).toEqual(pki);
    });
  });
}
