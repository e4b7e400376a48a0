import type { Role } from "../../../config/facts/topology";
import { DamagedHost } from "../../support/damagedHost";
import { addressOf } from "../../support/runningNode";
import { succeeded, type Outcome } from "../../support/sandbox";

let host: DamagedHost;
/** @param down the numbers of the etcd members that do not run. The host's own member has the number 1. */
function use(role: Role, memberCount = 3, down: readonly number[] = []): void {
  host = new DamagedHost(role, memberCount);
  for (const number of down) host.etcd.stop(addressOf(String(number)));
}
afterEach(() => host.remove());

const marker = "/var/lib/kubeadm-ha/repair";
const etcdLog = "member/wal/0.wal";
const database = "io.containerd.metadata.v1.bolt/meta.db";

/** The directory that a successful repair has put files into. */
function asideOf(outcome: Outcome): string {
  expect(outcome).toMatchObject({ code: 0, stderr: "" });
  return /^aside\t(.*)$/m.exec(outcome.stdout)?.[1] ?? "";
}

/** Expects that a remedy fails with this message before it has stopped or moved anything. */
function expectRefusal(remedy: string, message: string, more = {}): void {
  const { code, stdout, stderr } = host.repair(remedy, more);
  expect(stderr).toContain(message);
  expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
  expect(host.disturbances()).toEqual([]);
  expect(host.read(`/var/lib/etcd/${etcdLog}`)).toBe("own data");
}

it("the restart of the ingress deletes Traefik's pod on this node only", () => {
  use("worker");
  host.extendStub("kubectl", `[[ $* != *' delete '* ]] || { echo "$*" >/host/deleted; exit; }`);
  expect(host.repair("restart:ingress")).toEqual(succeeded);
  expect(host.read("/host/deleted")).toContain(
    `-n kube-system delete pod -l k8s-app=traefik --field-selector spec.nodeName=${host.name} `,
  );
});

describe("an etcd member's data stay", () => {
  it.each([
    [1, [], "no other etcd member has quorum"],
    [2, [], "it needs 2 of 2 members, and only 1 others work"],
    [3, [1, 2], "no other etcd member has quorum"],
    [3, [2], "it needs 2 of 3 members, and only 1 others work"],
    [5, [2, 3], "it needs 3 of 5 members, and only 2 others work"],
  ])("among %i members, of which %j are down", (count, down, message) => {
    use("control-plane", count, down);
    expectRefusal("etcd", message);
    expect(host.has(marker)).toBe(false);
  });

  it("if the others disagree, because they may be the last good copy", () => {
    use("control-plane");
    host.write("/etcd/hash/192.168.1.23", "222\n");
    expectRefusal(
      "etcd",
      `may have the last good copy; no data were put aside:
    cp2 has the hash 111 at revision 7
    cp3 has the hash 222 at revision 7`,
    );
  });

  it("if none of the others tells its hash", () => {
    use("etcd");
    host.extendStub("etcdctl", "[[ $* != *hashkv* ]] || exit 1");
    expectRefusal("etcd", "etcd3 has the hash (no answer)");
  });

  it("in a check, which three of five members pass without regard to this member's hash", () => {
    use("control-plane", 5, [2]);
    host.write("/etcd/hash/192.168.1.21", "222\n");
    expect(host.repair("containerd etcd", { ONLY_CHECK: "yes" })).toEqual(succeeded);
    expect(host.disturbances()).toEqual([]);
    expect(host.list("/var/lib/etcd")).toEqual(["member"]);
    expect(host.has(marker)).toBe(false);
  });
});

describe("an etcd member's data are put aside", () => {
  it("on an etcd host, which hands over first, disarms its alarm, and leaves the join to its step", () => {
    use("etcd");
    // An alarm has the id in decimal digits. This one is too large for a signed number.
    const id = "ffffffffffffff01";
    host.write("/etcd/members", host.read("/etcd/members")?.replace("id-etcd1", id) ?? "");
    host.write("/etcd/leader", `${id}\n`);
    host.write("/etcd/alarms", "memberID:18446744073709551361  alarm:CORRUPT\n");
    host.write("/etc/systemd/system/etcd.service", "# Written by kubeadm-ha.\n");
    expect(host.diagnose()).toEqual([expect.stringMatching(/^etcd \| damaged .*alarm CORRUPT/)]);
    const aside = asideOf(host.repair("etcd"));
    expect(host.disturbances()).toEqual([
      "move-leader id-etcd2",
      "systemctl stop etcd",
      "alarm disarm",
    ]);
    expect(host.list("/var/lib/etcd")).toEqual(["kubeadm-ha-aside"]);
    expect(host.mode("/var/lib/etcd/kubeadm-ha-aside")).toBe("700");
    expect(host.read(`${aside}/${etcdLog}`)).toBe("own data");
  });

  it("on a control plane only once, if the repair is killed while the new member learns", () => {
    use("control-plane");
    host.etcdFails("fails");
    host.write("/etcd/behind", "1\n");
    host.killAfter("etcdctl", "member promote");
    expect(host.repair("etcd").code).not.toBe(0);
    expect(host.read(marker)).toBe("etcd\n");
    host.forget();
    expect(host.repair("etcd")).toMatchObject({ code: 0, stdout: "" });
    expect(host.etcd.changes()).toEqual(["member promote new1"]);
    expect(host.etcd.voters()).toEqual(["cp1", "cp2", "cp3"]);
    expect(host.has("/var/lib/etcd/member/complete")).toBe(true);
    // The end names what the killed repair has put aside.
    expect(host.read(`${asideOf(host.repair("end"))}/${etcdLog}`)).toBe("own data");
    expect(host.has(marker)).toBe(false);
  });
});

describe("the repair of containerd", () => {
  it("does not end a control plane's etcd member while another member is down", () => {
    use("control-plane", 3, [2]);
    expectRefusal("containerd", "etcd would lose its quorum: it needs 2 of 3 members");
  });

  it.each([
    ["is down already", 3, [1, 2]],
    ["is the only one", 1, []],
  ])("is allowed if that member %s", (_, count, down) => {
    use("control-plane", count, down);
    expect(host.repair("containerd", { ONLY_CHECK: "yes" })).toEqual(succeeded);
  });

  it("is finished after an interruption, in containerd's own root, and keeps other files", () => {
    use("worker");
    host.write("/etc/containerd/config.toml", 'root = "/data/containerd"\n');
    const store = [database, "io.containerd.snapshotter.v1.overlayfs/metadata.db"];
    for (const file of store) host.write(`/data/containerd/${file}`, "own data");
    const others = [
      "/data/containerd/notes.txt",
      "/var/lib/kubelet/pods/u-1/volumes/file",
      "/run/containerd/io.containerd.runtime.v2.task/moby/docker-container",
    ];
    for (const file of others) host.write(file, "");
    host.killAfter("mv", "-T /data/containerd/io.containerd.metadata");
    expect(host.repair("containerd").code).not.toBe(0);
    expect(host.diagnose()).toEqual(["unfinished | containerd"]);

    expect(host.repair("containerd").code).toBe(0);
    expect(host.read(marker)?.trim()).toBe("");
    expect(host.disturbances().at(-1)).toBe("systemctl start kubelet");
    expect(host.list("/data/containerd")).toEqual(["kubeadm-ha-aside", "notes.txt"]);
    const aside = host.run(["bash", "-c", "cat /data/containerd/kubeadm-ha-aside/*/*/*.db"], "");
    expect(aside.stdout).toBe("own data".repeat(2));
    expect(others.filter((file) => !host.has(file))).toEqual([]);
  });
});

it.each<[string, Role, string]>([
  ["etcd", "etcd", "/var/lib/etcd/member/snap"],
  ["containerd", "worker", "/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs"],
  ["credential", "worker", "/var/lib/kubelet/pki"],
])("the remedy %s refuses a mount point before it stops anything", (remedy, role, path) => {
  use(role);
  host.mountAt(path);
  host.cluster.answers("api:6443");
  expectRefusal(remedy, `because ${path} is a mount point`, {
    JOIN_KUBECONFIG: "server: https://api:6443\n",
  });
});

it.each([
  ["its own API server", undefined],
  ["the server that failover: fast has chosen", "192.168.1.9:8443"],
])("a control plane's new kubeconfigs name %s", (_, chosen) => {
  use("control-plane");
  const own = "192.168.1.21:6443";
  if (chosen !== undefined) host.write("/var/lib/kubeadm-ha/failover-server", `${chosen}\n`);
  host.write(
    "/tmp/issued",
    `    server: https://${own}\n${host.read("/etc/kubernetes/admin.conf")}`,
  );
  host.extendStub(
    "kubeadm",
    '[[ $* != "init phase kubeconfig "* ]] || exec cp /tmp/issued "/etc/kubernetes/$4.conf"',
  );
  const names = ["kubelet", "controller-manager", "scheduler"];
  for (const name of names) host.write(`/etc/kubernetes/${name}.conf`, "damaged\n");
  asideOf(host.repair("credential certificates", { KUBEADM_CONFIG: "-" }));
  expect(
    names.map((name) => /https:..(.*)/.exec(host.read(`/etc/kubernetes/${name}.conf`) ?? "")?.[1]),
  ).toEqual([chosen ?? own, chosen ?? own, own]);
});

it("a kubelet keeps its credential while the API does not answer", () => {
  use("worker");
  expectRefusal("credential", "the Kubernetes API does not answer this host", {
    JOIN_KUBECONFIG: "server: https://api:6443\n",
  });
  expect(host.has("/etc/kubernetes/kubelet.conf")).toBe(true);
  expect(host.repair("end")).toEqual(succeeded);
  expect(host.has("/var/lib/kubeadm-ha/join.conf")).toBe(false);
});
