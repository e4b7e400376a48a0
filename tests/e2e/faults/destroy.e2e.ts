import { stateResources } from "../../../lab/state";
import { stepTimes } from "../support/cluster/journal";
import { allowedDifferences } from "../support/hosts/allowedDifferences";
import { differences, notAllowed } from "../support/hosts/hostDifferences";
import { inNetworkOf, takeSnapshots, type Snapshots } from "../support/hosts/hostSnapshot";
import { expectClean } from "../support/hosts/leftovers";
import { networkSettings, type Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const cluster = suite("specialExternal");
const hosts = ["lb1", "lb2", "etcd1", "cp1", "w1"];

/** Every role, with nginx and a virtual IP. All nodes are in every host's /etc/hosts, which the product then also has to clean. */
const everyRole: Edit = (stack) => {
  const { config } = stack;
  networkSettings({ hostsEntries: true })(stack);
  config["kubeadm-ha:loadBalancer"].kind = "nginx";
  config["kubeadm-ha:etcd"].hosts?.splice(1);
  config["kubeadm-ha:etcd"]["allowSingle"] = true;
  config["kubeadm-ha:controlPlanes"].splice(1);
};

/** Configures hosts as their owner may have done before: all of it must remain. */
async function addOwnConfiguration(names: readonly string[]): Promise<void> {
  const files =
    "mkdir -p -m 700 /home/admin/.kube && echo 'clusters: []' > /home/admin/.kube/config && chown -R admin: /home/admin/.kube" +
    " && echo 'net.ipv4.ip_forward = 0' > /etc/sysctl.d/10-own.conf && sysctl --quiet --load /etc/sysctl.d/10-own.conf" +
    " && mkdir -p /etc/systemd/system/nginx.service.d && echo '[Service]' > /etc/systemd/system/nginx.service.d/own.conf";
  for (const host of names) {
    await cluster.outputOf(host, files);
    const rules = ["-N OWN", "-A OWN -p tcp --dport 9 -j DROP", "-A INPUT -j OWN"];
    await inNetworkOf(cluster, host, rules.map((rule) => `iptables ${rule}`).join(" && "));
  }
}

/** The differences on all hosts. */
function changes(before: Snapshots, after: Snapshots): readonly string[] {
  return [...after].flatMap(([host, now]) => {
    const was = before.get(host);
    if (was === undefined) throw new Error(`there is no earlier snapshot of ${host}`);
    return differences(host, was, now);
  });
}

/** Left behind by a pod that was being created when the kubelet ended: a shim whose container containerd does not know. */
const orphanedShim = `mkdir -p /run/containerd/scenario && cd /run/containerd/scenario &&
  echo '{}' > config.json && mkfifo log && exec 3<>log &&
  containerd-shim-runc-v2 -namespace k8s.io -id scenario -address /run/containerd/containerd.sock start > address &&
  timeout 10 bash -c "until pgrep -f '^/usr/bin/containerd-shim.* -id scenario '; do sleep 0.1; done"`;

const volume = "/var/lib/kubelet/scenario-volume";

/** A volume in which a process has its working directory, so that `kubeadm reset` cannot unmount it. It prints the process's id. */
const busyVolume = `mkdir ${volume} && mount -t tmpfs tmpfs ${volume} && cd ${volume} && echo kept > data &&
  { nohup sleep 1800 </dev/null >/dev/null 2>&1 & echo $!; }`;

/** Prints the file in that volume, which is detached by now, and ends the process. */
const releaseVolume = (process: string): string =>
  `cat /proc/${process}/cwd/data && kill ${process} && timeout 10 tail --pid ${process} -f /dev/null`;

/** As at a file server that is dead. */
const hangingUmount = `printf '#!/bin/sh\\nexec sleep 600\\n' > /usr/local/sbin/umount && chmod +x /usr/local/sbin/umount`;

afterAll(() => cluster.removeHosts());

it("after pulumi destroy the hosts are as they were before, with their owner's configuration, although a volume is in use", async () => {
  cluster.writeStackFile(everyRole);
  await cluster.freshHosts();
  await addOwnConfiguration(["lb1", "cp1", "w1"]);
  const before = await takeSnapshots(cluster, hosts);
  await cluster.pulumiUp();
  // Positive control: on hosts that are in use everything that is compared has changed.
  const inUse = changes(before, await takeSnapshots(cluster, hosts)).join("\n");
  for (const line of [
    "cp1 file /etc/kubernetes appeared, with ",
    "cp1 file /etc/hosts changed: ",
    "w1 interface flannel.1 appeared",
    "w1 iptables nat :KUBE-SERVICES - appeared",
    "w1 package kubelet appeared",
    "cp1 mount /var/lib/kubelet/pods/",
    "cp1 unit kubelet.service appeared",
    "cp1 process kube-apiserver appeared",
    "etcd1 user etcd appeared",
    "etcd1 unit-file etcd.service appeared",
    "lb1 nft table ip kubeadm-ha-vrrp appeared",
  ]) {
    expect(inUse).toContain(line);
  }
  await cluster.outputOf("cp1", orphanedShim);
  const process = (await cluster.outputOf("w1", busyVolume)).trim();
  const destroyedAt = Date.now();
  await cluster.pulumiDestroy();
  const { begin, end } = await stepTimes(cluster, "w1", "teardown", destroyedAt);
  expect(end - begin).toBeLessThan(120_000);
  expect((await cluster.outputOf("w1", releaseVolume(process))).trim()).toBe("kept");
  expect(
    notAllowed(changes(before, await takeSnapshots(cluster, hosts)), allowedDifferences),
  ).toEqual([]);
});

it("pulumi destroy names a mount that hangs and keeps its data, and the next one removes the rest", async () => {
  cluster.writeStackFile(everyRole);
  await cluster.freshHosts();
  await cluster.pulumiUp();
  const process = (await cluster.outputOf("w1", busyVolume)).trim();
  await cluster.outputOf("w1", hangingUmount);
  const begin = Date.now();
  const output = await cluster.failingDestroy();
  // A minute is for the normal work.
  expect(Date.now() - begin).toBeLessThan(180_000);
  expect(output).toContain("w1: teardown: this had to stay on the host:");
  expect(output).toContain(`the mount ${volume}`);
  await cluster.outputOf("w1", "rm /usr/local/sbin/umount");
  await cluster.pulumiDestroy();
  expect((await cluster.outputOf("w1", releaseVolume(process))).trim()).toBe("kept");
  await expectClean(cluster, hosts);
  expect(stateResources(cluster.lab)).toBe(0);
});
