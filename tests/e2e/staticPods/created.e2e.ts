import {
  holders,
  keepalivedCommand,
  keepalivedFiles,
  keepalivedSettings,
  podManifest,
  virtualIp,
} from "../support/cluster/keepalived";
import { expectLogs } from "../support/cluster/logs";
import { nodes } from "../support/cluster/nodes";
import { eventually } from "../support/eventually";
import { wipe } from "../support/faults/machines";
import { driftOf, expectNoDrift, runRepair } from "../support/hosts/drift";
import { expectRestorableBackup, restoring } from "../support/restore/backup";
import { write, written } from "../support/restore/workload";
import type { Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { kubernetesVersion } from "../support/upgrade";

const cluster = suite("special");
const version = "1.34.3";
const [settingsFile, checkFile] = keepalivedFiles;

/** Like kube-vip, the pod only takes the address when admin.conf may read the Leases of this host's API server. */
const check = `#!/bin/bash
sed -nE 's/ *client-(certificate|key)-data: //p' /etc/kubernetes/admin.conf | while read -r line; do base64 -d <<<"$line"; done >/tmp/admin.pem
exec curl -sfk -o /dev/null --cert /tmp/admin.pem https://{{host.address}}:6443/apis/coordination.k8s.io/v1/namespaces/kube-system/leases
`;

/** One control plane. Its kubeadm gives admin.conf its rights through the endpoint. */
const withPod: Edit = (file) => {
  const { config } = file;
  kubernetesVersion(version)(file);
  config["kubeadm-ha:loadBalancer"] = { kind: "existing", endpoint: virtualIp };
  config["kubeadm-ha:controlPlanes"].splice(1);
  config["kubeadm-ha:workers"] = [];
  config["kubeadm-ha:staticPods"] = [
    {
      name: "keepalived",
      virtualIp,
      manifest: podManifest(keepalivedCommand, [...keepalivedFiles, "/etc/kubernetes/admin.conf"]),
      values: { priority: 100 },
      files: [
        { path: settingsFile, text: keepalivedSettings("  priority {{values.priority}}") },
        { path: checkFile, mode: "0755", text: check },
      ],
    },
  ];
};

afterAll(() => cluster.removeHosts());

describe("a cluster whose endpoint is the virtual IP of a static pod", () => {
  it("is created, although the pod needs the API first", async () => {
    cluster.writeStackFile(withPod);
    await cluster.freshHosts();
    console.log(`created in ${(await cluster.pulumiUp()).seconds.toFixed(1)} s`);
    expect(await holders(cluster, ["cp1"])).toEqual(["cp1"]);
    expect(await cluster.kubectl("get clusterrolebindings -o name")).not.toContain("early-admins");
    await expectNoDrift(cluster, ["cp1"]);
  });

  it("has a Ready node of its version, shows the logs of pods, and has a backup that can be restored", async () => {
    expect([...(await nodes(cluster)).values()]).toMatchObject([
      { name: "cp1", ready: true, version: `v${version}` },
    ]);
    await expectLogs(cluster, version);
    await expectRestorableBackup(cluster);
  });

  it("gets a deleted manifest back from the repair of `drift`, which needs no endpoint", async () => {
    const manifest = "/etc/kubernetes/manifests/keepalived.yaml";
    await cluster.outputOf("cp1", `rm ${manifest}; while pgrep -x keepalived; do sleep 1; done`);
    const { hosts, repair } = await driftOf(cluster);
    expect(hosts[0]?.differences).toMatchObject([{ name: manifest, found: "missing" }]);
    await runRepair(cluster, repair ?? "false");
    await eventually(60, () => cluster.kubectl("get --raw /readyz"));
    await write(cluster, "before");
  });

  it("is restored on a new machine", async () => {
    const snapshot = await cluster.outputOf(
      "cp1",
      "systemctl start kubeadm-ha-backup && gzip <$(ls /var/lib/kubeadm-ha/snapshots/*.db | tail -n 1) | base64 -w 0",
    );
    await wipe(cluster, "cp1");
    await cluster.outputOf("cp1", "base64 -d | gunzip >/root/snapshot.db", snapshot);
    cluster.writeStackFile((file) => {
      withPod(file);
      restoring({ from: "/root/snapshot.db", reason: "the machine is lost" })(file);
    });
    console.log(`restored in ${(await cluster.pulumiUp()).seconds.toFixed(1)} s`);
    expect(await written(cluster)).toEqual(["before"]);
    expect(await holders(cluster, ["cp1"])).toEqual(["cp1"]);
  });

  it("leaves neither the address nor the files when it is destroyed", async () => {
    await cluster.pulumiDestroy();
    expect(await holders(cluster, ["cp1"])).toEqual([]);
    expect(await cluster.outputOf("cp1", "ls -d /etc/keepalived 2>/dev/null; true")).toBe("");
  });
});
