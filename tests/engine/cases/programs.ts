import type { Site } from "../support/site";

/** The cases in which a program drops or moves its cluster. */
export function editedPrograms(site: Site): void {
  /** Lets the program have the cluster below a new component, with these further options. */
  function giveParent(options: string): void {
    site.project.write(
      "index.js",
      `const pulumi = require("@pulumi/pulumi");
      const { HighlyAvailableCluster } = require("kubeadm-ha");
      const parent = new pulumi.ComponentResource("shop:index:Platform", "platform");
      new HighlyAvailableCluster("cluster", ${JSON.stringify(site.settings())}, { parent, ${options} });`,
    );
  }

  describe("`kubeadm-ha plan`", () => {
    beforeEach(() => site.write());
    afterEach(() => site.writeProgram());

    it("names the hosts of a cluster that has left the program", async () => {
      site.project.write("index.js", "");
      const { code, stdout } = await site.project.kubeadmHa(["plan"]);
      expect(stdout).not.toContain("erase nothing");
      const erased = /ERASE THE WHOLE CLUSTER.*/.exec(stdout)?.[0];
      for (const host of ["lb", "cp1", "w1", "w2"]) expect(erased).toContain(host);
      expect(code).toBe(0);
    });

    it("refuses another parent without an alias, and so does `up`", async () => {
      giveParent("");
      const { code, stdout } = await site.project.kubeadmHa(["plan"]);
      expect(stdout).toContain("aliases");
      expect(code).toBe(1);
      expect((await site.fail("up --continue-on-error")).ran).toEqual([]);
    });

    it("accepts another parent with an alias, and `up` keeps the hosts and the keys", async () => {
      giveParent("aliases: [{ parent: pulumi.rootStackResource }]");
      expect((await site.project.kubeadmHa(["plan"])).stdout).toContain("erase nothing");
      expect((await site.succeed("up")).ran).toEqual([]);
      expect((await site.records()).pki).toEqual(site.firstRecords.pki);
    });
  });
}
