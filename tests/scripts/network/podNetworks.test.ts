import { HostToTearDown } from "../../support/hostToTearDown";
import {
  around,
  calico,
  cilium,
  flannel,
  kubeProxy,
  listNetwork,
  ownNetwork,
  tcWithNames,
} from "../../support/nodeNetworks";
import { succeeded } from "../../support/sandbox";

let host: HostToTearDown;
beforeEach(() => {
  host = new HostToTearDown();
  host.delete("/stubs/ip", "/stubs/nft", "/stubs/umount");
  host.stub("tc", tcWithNames);
  // It would find the real machine's processes.
  host.stub("pgrep", "exit 1");
});
afterEach(() => host.remove());

/** Lets the next program find a pod network on top of what the host's owner has set up. */
function withNetwork(network: string, own = ""): void {
  const before = [ownNetwork, own, `${listNetwork} >/tmp/before`, network];
  const files = "find /run /sys /opt /etc /var | grep -E 'cilium|calico|flannel'";
  const after = [`${listNetwork} >/tmp/after`, `${files} >/tmp/files`];
  around(host, before.join("\n"), after.join("\n"));
}

const before = (): string => host.read("/tmp/before") ?? "";
const after = (): string => host.read("/tmp/after") ?? "";

describe("a teardown", () => {
  beforeEach(() => host.makeControlPlane());

  it.each([
    ["flannel", flannel + kubeProxy("iptables-nft")],
    ["Cilium", cilium + kubeProxy("iptables-nft")],
    ["Calico", calico + kubeProxy("iptables-legacy")],
  ])("leaves nothing of %s, and all that is the owner's", (_, network) => {
    withNetwork(network);
    expect(host.teardown()).toEqual(succeeded);
    expect(before()).toMatch(/lxcbr0[^]*lookup 200[^]*chain MINE[^]*-A MINE[^]*banned/);
    expect(after()).toBe(before());
    expect(host.read("/tmp/files")).toBe("");
    expect(host.read("/stubs/calls")).not.toContain("failed; continuing");
  });

  it("does not write the rules of other programs again", () => {
    // A rule that is written again gets another handle.
    const list = "nft --handle list chain ip filter MINE 2>/dev/null";
    const network = `${kubeProxy("iptables-nft")}\niptables-nft -A MINE -j DROP`;
    around(host, `${ownNetwork}${network}\n${list} >/tmp/mine`, `${list} >/tmp/mine-later`);
    expect(host.teardown()).toEqual(succeeded);
    expect(host.read("/tmp/mine")).toMatch(/drop # handle \d+/);
    expect(host.read("/tmp/mine-later")).toBe(host.read("/tmp/mine"));
  });

  it("keeps a table that has chains which iptables does not know", () => {
    withNetwork(
      "iptables-nft -t raw -N KUBE-A; iptables-nft -t raw -A OUTPUT -j KUBE-A\n" +
        "nft 'add chain ip raw mine { type filter hook input priority 5; }'",
    );
    expect(host.teardown()).toEqual(succeeded);
    expect(after()).toContain("chain mine {");
  });

  it("keeps other programs' filters and pins", () => {
    const filter = "tc filter add dev eth0 ingress pref 1 handle 2 bpf bytecode '1,6 0 0 2'";
    withNetwork(cilium, `tc qdisc add dev eth0 clsact; ${filter}`);
    host.write("/sys/fs/bpf/tc/globals/mine", "");
    expect(host.teardown()).toEqual(succeeded);
    expect(after()).toContain("handle 0x2");
    expect(after()).toBe(before());
    expect(host.list("/sys/fs/bpf/tc/globals")).toEqual(["mine"]);
  });

  it("keeps the maps of a filter that it cannot remove", () => {
    withNetwork(cilium);
    host.extendStub("tc", "[[ $2 != delete ]] || exit 2");
    expect(host.teardown()).toEqual(succeeded);
    expect(host.has("/sys/fs/bpf/tc/globals/cilium_lxc")).toBe(true);
    expect(after()).not.toContain("cilium_host");
  });

  it("keeps Cilium's rule for local addresses if it cannot add the kernel's", () => {
    withNetwork(cilium);
    host.stub("ip", '[[ $* != *"rule add priority 0"* ]] || exit 2\nexec /usr/sbin/ip "$@"');
    expect(host.teardown()).toEqual(succeeded);
    expect(after()).toContain("100:\tfrom all lookup local");
  });

  it("keeps the rule for local addresses where a host with VRFs has it", () => {
    const moved = "ip rule add priority 32765 table local; ip rule delete priority 0";
    withNetwork(cilium, moved);
    expect(host.teardown()).toEqual(succeeded);
    expect(after()).toBe(before());
  });

  it("deletes no cgroup through a mount that stays", () => {
    around(host, ownNetwork + cilium, "ls /run/cilium/cgroupv2 >/tmp/cgroups");
    host.stub("umount", "exit 32");
    expect(host.teardown()).toEqual(succeeded);
    expect(host.read("/tmp/cgroups")).toBe("system.slice\n");
  });

  it("keeps the routes of the host's own BIRD", () => {
    withNetwork(calico, "ip route add 198.51.101.0/24 via 192.0.2.2 protocol bird");
    host.stub("pgrep");
    expect(host.teardown()).toEqual(succeeded);
    expect(after()).toContain("198.51.101.0/24 via 192.0.2.2");
    expect(after()).not.toContain("proto 80");
  });

  it("keeps routes and rules like theirs on a host where Cilium and Calico have not run", () => {
    const own = ["bird", "80", "kernel"].map(
      (protocol, i) => `ip route add 198.51.10${i + 1}.0/24 via 192.0.2.2 protocol ${protocol}`,
    );
    withNetwork(flannel, [...own, "ip rule add priority 9 fwmark 1 table 2004"].join("\n"));
    expect(host.teardown()).toEqual(succeeded);
    expect(after()).toBe(before());
  });
});

describe("a container network that was there before", () => {
  const podman = "/etc/cni/net.d/87-podman-bridge.conflist";
  beforeEach(() => {
    host.write(podman, "{}\n");
    host.run(["touch", "-d", "yesterday", podman], "");
    host.makeControlPlane();
  });

  it("keeps the chains of the CNI plugins", () => {
    withNetwork(kubeProxy("iptables-nft"));
    expect(host.teardown()).toEqual(succeeded);
    expect(after()).toContain("jump CNI-HOSTPORT-DNAT");
    expect(after()).not.toContain("chain KUBE-");
  });

  it("gets back the name that Cilium has changed, even if the teardown is interrupted", () => {
    const rename = 'for file in /etc/cni/net.d/*; do mv "$file" "$file.cilium_bak"; done';
    host.run(["bash", "-c", `touch /etc/cni/net.d/10-*; ${rename}`], "");
    host.write("/etc/cni/net.d/05-cilium.conflist", "{}\n");
    host.bash("STEP=test; remove_cni_configuration");
    expect(host.teardown()).toEqual(succeeded);
    expect(host.list("/etc/cni/net.d")).toEqual(["87-podman-bridge.conflist"]);
  });
});

it.each([
  ["Cilium", cilium, "chain CILIUM_PRE_raw"],
  ["Calico", calico, "-N cali-FORWARD"],
])("a reset removes the addresses, routes and programs of %s", (_, network, chain) => {
  withNetwork(network);
  expect(host.bash("STEP=test; reset_kubeadm")).toEqual(succeeded);
  const withoutFirewall = (listed: string): string => listed.slice(0, listed.indexOf("\ntable "));
  expect(withoutFirewall(after())).toBe(withoutFirewall(before()));
  expect(host.read("/tmp/files")).not.toMatch(/^\/(run|sys)/m);
  // The network's next pod takes over its rules.
  expect(after()).toContain(chain);
});
