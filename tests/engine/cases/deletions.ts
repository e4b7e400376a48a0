import type { Moment, Site } from "../support/site";

/** A destroy drains no node. */
const all = ["cp1 (undrained)", "lb", "w1 (undrained)", "w2 (undrained)"];

/** The cases of `pulumi destroy` and `pulumi state delete`, which do not need the program. */
export function deletions(site: Site): void {
  const erased = (): string[] => site.hosts.world.erased.toSorted();

  describe("a protected stack", () => {
    const edit = { protect: true };
    let isProtected: Moment | undefined;

    beforeEach(async () => {
      if (isProtected) return site.returnTo(isProtected);
      await site.goOn(edit);
      isProtected = site.now();
    });

    it.each([
      "destroy",
      "destroy --continue-on-error",
      "destroy --run-program",
      "destroy --exclude-protected",
      "destroy --target **::cluster-w2 --target-dependents",
    ])("loses nothing in `%s`", async (command) => {
      const urns = site.urns();
      const { code, ran } = await site.run(command, { edit });
      expect(code === 0).toBe(command.includes("--exclude-protected"));
      expect(ran).toEqual([]);
      expect(site.urns()).toEqual(urns);
    });

    it("can lose a worker, and be destroyed once the setting is gone", async () => {
      await site.goOn({ ...edit, ...site.workers("w1") });
      await site.goOn(site.workers("w1"));
      await site.succeed("destroy");
      expect(erased()).toEqual([...all.slice(0, 3), "w2"]);
    });
  });

  describe("without protection", () => {
    it("`destroy --run-program` erases all hosts", async () => {
      await site.succeed("destroy --run-program");
      expect(erased()).toEqual(all);
    });

    it("`destroy --run-program` erases the hosts of a first run that has failed", async () => {
      site.returnTo(site.empty);
      await site.fail("up", { failing: "cp1 init" });
      await site.succeed("destroy --run-program");
      expect(erased()).toEqual(["cp1", "lb", "w1", "w2"]);
    });

    it("`destroy --continue-on-error` keeps a host that fails for the next time", async () => {
      await site.fail("destroy --continue-on-error", { failing: "w1 release" });
      expect(erased()).toEqual(all.filter((host) => !host.startsWith("w1")));
      await site.succeed("destroy");
      expect(erased()).toEqual(all);
    });

    it("`destroy --target` of a host is refused without --target-dependents", async () => {
      const urns = site.urns();
      expect((await site.fail("destroy --target **::cluster-w2-teardown")).ran).toEqual([]);
      expect(site.urns()).toEqual(urns);
    });

    it("`destroy --target` with the dependents of a worker's teardown erases it undrained; `up` lets it join again", async () => {
      await site.succeed("destroy --target **::cluster-w2-teardown --target-dependents");
      expect(erased()).toEqual(["w2 (undrained)"]);
      await site.goOn();
      expect([...site.hosts.world.nodes].sort()).toEqual(["cp1", "w1", "w2"]);
    });

    it("`destroy --target` with the dependents of a whole worker erases all hosts", async () => {
      await site.succeed("destroy --target **::cluster-w2 --target-dependents");
      expect(erased()).toEqual(all);
    });

    it("after `state delete` of a worker with its dependents, `up` takes the hosts back with the same keys", async () => {
      const urn = site.urns().find((one) => one.endsWith("::cluster-w2-preflight")) ?? "";
      await site.project.pulumi(["state", "delete", urn, "--target-dependents", "--yes"]);
      await site.goOn();
      expect(erased()).toEqual([]);
      expect((await site.records()).pki).toEqual(site.firstRecords.pki);
    });
  });
}
