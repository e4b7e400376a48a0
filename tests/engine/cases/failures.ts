import type { Settings, Site } from "../support/site";

/** A failure at each kind of step, in the order of a run, and the stack file with which the user then goes on. */
const failures = [
  ["w3 login", "former"],
  ["w3 preflight", "same"],
  ["w3 claim", "former"],
  ["w3 prepare", "same"],
  ["w3 certificates-worker", "former"],
  ["cp1 check-members", "same"],
  ["cp1 begin-turn", "former"],
  ["cp1 update-control-plane", "former"],
  ["cp1 end-turn", "same"],
  ["cp1 issue-kubeconfig", "same"],
  ["w3 join", "former"],
  ["cp1 addons", "same"],
  ["w1 update-worker", "former"],
  ["cp1 reconcile-members", "same"],
  ["cp1 verify", "former"],
  ["cp1 check-backups", "same"],
  ["cp1 send-addons", "same"],
  ["cp1 apply-manifests", "former"],
] as const;

/** The cases in which a step fails. */
export function failingSteps(site: Site): void {
  /** Runs each kind of step: w3 takes the place of w2, the kubelets restart, and there is an add-on. */
  const edit = (): Settings => ({
    ...site.workers("w1", "w3"),
    kubernetes: { version: "1.34.3", kubelet: { maxPods: 99 } },
    metricsServer: true,
  });

  async function expectW2Kept(command: string, failing: string, env = {}): Promise<void> {
    const urns = site.urns();
    const { ran, output } = await site.fail(command, { edit: edit(), failing, env });
    expect(output).toMatch(/fails on demand|manifests cannot be sent|rejects the stack's SSH key/);
    // Once w3 has passed its checks, the firewall of w2 admits it.
    const onW2 = ran.filter((step) => step.startsWith("w2 "));
    expect(onW2).toEqual(/^w3 (login|preflight)$/.test(failing) ? [] : ["w2 configure-firewall"]);
    expect(site.urns()).toEqual(expect.arrayContaining(urns));
    expect((await site.records()).ended).toEqual(site.firstRecords.ended);
  }

  async function expectGreenRun(file: "former" | "same"): Promise<void> {
    await site.goOn(file === "same" ? edit() : {});
    const { nodes, erased } = site.hosts.world;
    expect([...nodes].sort()).toEqual(["cp1", "w1", file === "same" ? "w3" : "w2"]);
    expect(erased.filter((host) => host !== "w3")).toEqual(file === "same" ? ["w2"] : []);
  }

  it("a run from an old copy of the state begins no step while it lacks a node", async () => {
    const { state } = site.now();
    await site.goOn(site.workers("w1", "w2", "w3"));
    site.returnTo({ ...site.now(), state });
    const { ran, output } = await site.fail("up", { edit: site.workers("w1") });
    expect(output).toContain("so the state is an old copy: w3 (");
    expect(ran).toEqual([]);
    await site.goOn(site.workers("w1", "w2", "w3"));
    expect([...site.hosts.world.nodes].sort()).toEqual(["cp1", "w1", "w2", "w3"]);
  });

  describe("a run that replaces w2 with w3 keeps w2", () => {
    it.each(site.sample(failures))(
      "with --continue-on-error if `%s` fails; the %s file gives a green run",
      async (failing, file) => {
        await expectW2Kept("up --continue-on-error", failing);
        await expectGreenRun(file);
      },
    );

    it.each(
      site.sample([
        ["up --continue-on-error", "w3 login"],
        ["up --continue-on-error --refresh --run-program", "w3 join"],
        ["up", "cp1 reconcile-members"],
      ] as const),
    )("without checkpoints, in `%s`, if `%s` fails", async (command, failing) => {
      await expectW2Kept(command, failing, { PULUMI_SKIP_CHECKPOINTS: "true" });
      await expectGreenRun("former");
    });
  });

  describe("with --continue-on-error", () => {
    it.each(site.sample(["w2 release", "w2 teardown"] as const))(
      "a removal goes on after `%s`",
      async (failing) => {
        const edit = site.workers("w1");
        await site.fail("up --continue-on-error", { edit, failing });
        expect(site.hosts.world.erased).toEqual([]);
        await site.goOn(edit);
        expect(site.hosts.world.erased).toEqual(["w2"]);
      },
    );

    it("a change of the credentials that fails keeps the former ones until it has ended", async () => {
      const [edit, urns] = [{ keys: { credentials: 2 } }, site.urns()];
      await site.fail("up --continue-on-error", { edit, failing: "cp1 check-members" });
      expect(site.urns()).toEqual(expect.arrayContaining(urns));
      await site.goOn(edit);
      expect(site.urns().filter((urn) => urn.endsWith("-kubeconfig-1"))).toEqual([]);
    });

    it("--replace erases no host whose claim could not be made again", async () => {
      await site.fail("up --continue-on-error --replace **Command::*", { failing: "w1 claim" });
      await site.goOn();
      expect(site.hosts.world).toMatchObject({
        erased: [],
        claimed: new Set(["lb", "cp1", "w1", "w2"]),
      });
    });

    it.each(site.sample(["lb configure-load-balancer", "cp1 init"] as const))(
      "the first run goes on after `%s`",
      async (failing) => {
        site.returnTo(site.empty);
        expect((await site.fail("up --continue-on-error", { failing })).ran).toContain(failing);
        expect((await site.goOn()).ran).toContain(failing);
        expect([...site.hosts.world.nodes].sort()).toEqual(["cp1", "w1", "w2"]);
      },
    );
  });
}
