import type { Site } from "../support/site";

const refresh = "refresh --run-program";

/** The cases in which Pulumi runs the program, and leaves steps out. */
export function partialRuns(site: Site): void {
  const labeled = () => ({
    workers: [{ ...site.hosts.entry("w1"), labels: { team: "shop" } }, site.hosts.entry("w2")],
  });

  it.each(site.sample(["up --refresh", refresh, "up --target **::cluster-w1-join"] as const))(
    "without a change, `%s` contacts no host and keeps the records",
    async (command) => {
      const { ran, output } = await site.succeed(command);
      expect(ran).toEqual([]);
      expect(output).not.toContain("left out");
      expect(await site.records()).toEqual(site.firstRecords);
    },
  );

  describe("the removal of w2", () => {
    it.each(
      site.sample([
        ["up --refresh", "false"],
        ["up --refresh --run-program", "false"],
        ["up --continue-on-error", "true"],
      ] as const),
    )(
      "drains and then erases it in `%s`, with PULUMI_SKIP_CHECKPOINTS=%s",
      async (command, skip) => {
        await site.succeed(command, {
          edit: site.workers("w1"),
          env: { PULUMI_SKIP_CHECKPOINTS: skip },
        });
        expect(site.hosts.world.erased).toEqual(["w2"]);
      },
    );

    it.each(
      site.sample([
        ["up --target **::cluster-w2*", "must not delete"],
        ["up --target **::cluster-w2* --target **::cluster-reconcile-members", "cannot run before"],
        ["up --exclude **::cluster-reconcile-members", "cannot run before"],
        ["up --exclude **::cluster-check-members --exclude-dependents", "must not delete"],
        [refresh, "must not delete"],
      ] as const),
    )("is refused in `%s`, and `up` does it", async (command, reason) => {
      const [edit, urns] = [site.workers("w1"), site.urns()];
      const { ran, output } = await site.fail(command, { edit });
      expect(output).toContain(reason);
      expect(output).toContain("fix: run `pulumi up` without --target");
      // These steps come before the drain, and leave w2 admitted.
      const early = /^cp1 check-members$|^(lb|cp1|w1) (preflight|configure-firewall)$/;
      expect(ran.filter((step) => !early.test(step))).toEqual([]);
      expect(site.urns()).toEqual(urns);
      expect((await site.goOn(edit)).ran).toContain("w1 dismiss-hosts");
      expect(site.hosts.world.erased).toEqual(["w2"]);
    });
  });

  describe("a change of keys", () => {
    const credentials = { credentials: 2 };
    const trust = { replace: { only: ["sa"], phase: "trust" } };

    it.each(
      site.sample([
        [refresh, credentials],
        ["up --target **::cluster-pki", credentials],
        [refresh, trust],
      ] as const),
    )("is refused in `%s` for %j, and the former file runs no step", async (command, keys) => {
      const { output } = await site.fail(command, { edit: { keys } });
      expect(output).toContain("this run leaves the cluster out; nothing was changed");
      expect(await site.records()).toEqual(site.firstRecords);
      expect((await site.succeed("up --expect-no-changes")).ran).toEqual([]);
    });

    it("does not end without a host that --exclude has left out", async () => {
      const edit = { keys: { replace: { phase: "trust" } } };
      const { ran } = await site.fail("up --exclude **::cluster-w2-certificates", { edit });
      expect(ran).not.toContain("cp1 end-key-change");
      expect((await site.goOn(edit)).ran).toEqual(
        expect.arrayContaining(["w2 certificates-worker", "cp1 end-key-change"]),
      );
      expect((await site.succeed("up --expect-no-changes", { edit })).ran).toEqual([]);
    });
  });

  describe("a change that deletes nothing", () => {
    it.each(site.sample([refresh, "up --target **::cluster-settings"] as const))(
      "stays due after `%s`, which warns",
      async (command) => {
        const { ran, output } = await site.succeed(command, { edit: labeled() });
        expect(ran).toEqual([]);
        expect(output).toContain("this run has left out cluster-reconcile-members");
        expect(await site.records()).toEqual(site.firstRecords);
        const next = await site.goOn(labeled());
        expect(next.ran).toEqual(["cp1 reconcile-members"]);
      },
    );

    it("is made by a --target that names all its steps", async () => {
      const command = "up --target **::cluster-reconcile-members";
      expect((await site.succeed(command, { edit: labeled() })).ran).toEqual([
        "cp1 reconcile-members",
      ]);
      expect((await site.goOn(labeled())).ran).toEqual([]);
    });

    it("is still taken back after a failure, although a refresh has seen the former file", async () => {
      await site.fail("up", { edit: labeled(), failing: "cp1 reconcile-members" });
      await site.succeed(refresh);
      expect((await site.records()).ended).toEqual(site.firstRecords.ended);
      expect((await site.goOn()).ran).toContain("cp1 reconcile-members");
    });
  });

  it("a refresh with a new host keeps the pinned host keys", async () => {
    const trusting = (...names: ("w1" | "w2" | "w3")[]) => ({
      ssh: { ...site.settings()["ssh"], trustOnFirstUse: true },
      workers: names
        .map((name) => site.hosts.entry(name))
        .map((entry) => ({ ...entry, ssh: { ...entry["ssh"], hostKey: undefined } })),
    });
    await site.goOn(trusting("w1", "w2"));
    const { output } = await site.fail(refresh, { edit: trusting("w1", "w3") });
    expect(output).toContain("w3: its host key could not be read");
    expect((await site.goOn(trusting("w1", "w2"))).ran).toEqual([]);
  });
}
