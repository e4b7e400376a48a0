import { expectLogs } from "../support/cluster/logs";
import { nodes } from "../support/cluster/nodes";
import { expectRestorableBackup } from "../support/restore/backup";
import { suite } from "../support/suite/suites";
import { kubernetesVersion } from "../support/upgrade";

const cluster = suite("pair");

afterAll(() => cluster.removeHosts());

// staticPods/created has the same tests for 1.34.
describe.each(["1.32.3", "1.33.4", "1.35.12"])("Kubernetes %s", (version) => {
  beforeAll(async () => {
    cluster.writeStackFile((stack) => {
      kubernetesVersion(version)(stack);
      stack.config["kubeadm-ha:workers"] = [];
    });
    await cluster.freshHosts();
    await cluster.pulumiUp();
  });

  it("has a Ready node of this version", async () => {
    expect([...(await nodes(cluster)).values()]).toMatchObject([
      { name: "cp1", ready: true, version: `v${version}` },
    ]);
  });

  it("shows the logs of pods", () => expectLogs(cluster, version));

  it("has a backup that can be restored", () => expectRestorableBackup(cluster));
});
