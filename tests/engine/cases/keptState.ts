import yaml from "js-yaml";

import type { Settings, Site } from "../support/site";

/** The cases in which a run sends its state to the backup repository. */
export function keptState(site: Site): void {
  describe("a backup repository", () => {
    let edit: Settings;
    beforeEach(async () => {
      site.write();
      site.hosts.keptState = undefined;
      const input = "RESTIC_PASSWORD=of-the-repository\n";
      await site.project.output("pulumi", ["config", "set", "--secret", "backupCredentials"], {
        input,
      });
      const { config } = yaml.load(site.project.read("Pulumi.test.yaml")) as Settings;
      const backupCredentials = config["kubeadm-ha:backupCredentials"];
      edit = { backup: { repository: "/mnt/backups" }, backupCredentials };
    });

    it("gets an encrypted state from the first run, which restores the cluster with its keys on new machines", async () => {
      site.returnTo(site.empty);
      await site.succeed("up", { edit });
      const { pki } = await site.records();
      const kept = site.hosts.keptState ?? "";
      expect(kept).toContain('"ciphertext"');
      expect(kept).not.toMatch(/PRIVATE KEY|client-key-data|of-the-repository/);
      expect((await site.succeed("up", { edit })).ran).toEqual([]);

      site.returnTo(site.empty);
      site.project.write("state.json", kept);
      await site.project.pulumi(["stack", "import", "--file", "state.json"]);
      const renewed = (name: "lb" | "cp1" | "w1" | "w2"): Settings => ({
        ...site.hosts.entry(name),
        generation: 2,
      });
      const { ran } = await site.succeed("up", {
        // A restore needs no more than read-only credentials.
        failing: "cp1 keep-stack",
        edit: {
          ...edit,
          loadBalancer: { kind: "haproxy", hosts: [renewed("lb")] },
          controlPlanes: [renewed("cp1")],
          workers: [renewed("w1"), renewed("w2")],
          restore: { reason: "all is lost" },
        },
      });
      expect(ran).toEqual(expect.arrayContaining(["cp1 restore-control-plane", "w2 join"]));
      expect(ran).not.toContain("cp1 init");
      expect((await site.records()).pki).toEqual(pki);
    });

    it("fails a run only as long as it lacks the cluster's keys", async () => {
      const failing = "cp1 keep-stack";
      const lacksKeys = "the backup repository lacks its keys";
      expect((await site.fail("up", { edit, failing })).output).toContain(lacksKeys);
      await site.succeed("up", { edit });
      expect(site.hosts.keptState).toBeDefined();

      const smaller = { ...edit, ...site.workers("w1") };
      const { output } = await site.succeed("up", { edit: smaller, failing });
      expect(output).toContain("the backup repository has not got this run's state");

      const env = { PULUMI_SKIP_CHECKPOINTS: "true" };
      const refused = await site.fail("up", {
        edit: { ...smaller, keys: { credentials: 2 } },
        env,
      });
      expect(refused.output).toContain(lacksKeys);
      expect(refused.output).toContain("unset PULUMI_SKIP_CHECKPOINTS");
    });

    it("gets the state of a user's program too", async () => {
      const args = JSON.stringify({ ...site.settings(), backup: edit["backup"] });
      site.project.write(
        "index.js",
        `const { HighlyAvailableCluster } = require("kubeadm-ha");
        new HighlyAvailableCluster("cluster", { ...${args}, backupCredentials: "RESTIC_PASSWORD=of-the-repository" });`,
      );
      await site.succeed("up").finally(() => site.writeProgram());
      expect(site.hosts.keptState).toContain("::cluster-pki");
      expect(site.hosts.keptState).not.toMatch(/PRIVATE KEY|of-the-repository/);
    });
  });
}
