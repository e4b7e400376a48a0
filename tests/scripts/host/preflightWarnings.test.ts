import { warningsIn } from "../../../components/programs/warnings";
import { PreflightHost } from "../../support/preflightHost";

let host: PreflightHost;
beforeEach(() => (host = new PreflightHost()));
afterEach(() => host.remove());

/** The warnings that Pulumi shows for a host that is accepted. */
const warnings = (more?: Parameters<PreflightHost["preflight"]>[0]): string[] => {
  const { code, stdout, stderr } = host.preflight(more);
  expect([code, stderr]).toEqual([0, ""]);
  return warningsIn(stdout);
};

it("has no warnings for a host without problems", () => {
  expect(warnings()).toEqual([]);
});

it("warns of a clock that is not synchronized, except in a container", () => {
  host.stub("timedatectl", "echo no");
  expect(warnings()).toEqual([
    expect.stringMatching(
      /^cp1: preflight: nothing synchronizes this host's clock.*\n {2}fix: install chrony/,
    ),
  ]);
  host.stub("systemd-detect-virt", '[[ "$*" == "--container --quiet" ]]');
  expect(warnings()).toEqual([]);
  host.stub("systemd-detect-virt", "exit 1");
  host.stub("timedatectl", "exit 1");
  expect(warnings()).toEqual([expect.stringContaining("not checked: whether the clock is")]);
});

describe("a firewall", () => {
  const warning = (firewall: string, fix: string): string =>
    `cp1: preflight: ${firewall}; other hosts must reach this one at 6443/tcp 8472/udp\n` +
    `  fix: where that is not so yet: ${fix} (kubeadm-ha/docs/reference/support.md#ports says from which hosts)`;

  it("by ufw is reported with ufw's commands", () => {
    host.stub("ufw", "echo 'Status: active'");
    expect(warnings()).toEqual([
      warning(
        "the firewall ufw is active",
        "ufw allow 6443/tcp; ufw allow 8472/udp; ufw allow from 10.244.0.0/16; " +
          "ufw route allow from 10.244.0.0/16; ufw route allow to 10.244.0.0/16",
      ),
    ]);
    host.stub("ufw", "echo 'Status: inactive'");
    expect(warnings()).toEqual([]);
  });

  it("by ufw lets VRRP in with commands that ufw 0.36.1 has, and that can run twice", () => {
    host.stub("ufw", `[[ $* != *vrrp* ]] && echo 'Status: active'`);
    const required = "*filter\n:ufw-before-input - [0:0]\n:ufw-not-local - [0:0]\n";
    const others = "-A ufw-before-input -p tcp --dport 22 -j ACCEPT\nCOMMIT\n";
    host.write("/etc/ufw/before.rules", required + others);
    const OPEN_PORTS = "6443/tcp vrrp 9110/tcp";
    const [text = ""] = warnings({ ROLE: "load-balancer", OPEN_PORTS, POD_SUBNET: "" });
    const line = /not so yet: (.*) \(kubeadm-ha/.exec(text)?.[1] ?? "false";
    host.forget();
    expect(host.run(["bash", "-ec", `${line}; ${line}`], "").code).toBe(0);
    const calls = ["ufw allow 6443/tcp", "ufw allow 9110/tcp", "ufw reload"];
    expect(host.calls()).toEqual([...calls, ...calls]);
    expect(host.read("/etc/ufw/before.rules")).toBe(
      `${required}-A ufw-before-input -p 112 -j ACCEPT\n${others}`,
    );
  });

  it("by firewalld is reported with firewalld's commands", () => {
    host.stub("firewall-cmd", "echo running");
    expect(warnings()).toEqual([
      warning(
        "the firewall firewalld is active",
        "firewall-cmd --permanent --add-port=6443/tcp --add-port=8472/udp; " +
          "firewall-cmd --permanent --zone=trusted --add-source=10.244.0.0/16; firewall-cmd --reload",
      ),
    ]);
    expect(
      warnings({ ROLE: "load-balancer", OPEN_PORTS: "6443/tcp vrrp 9110/tcp", POD_SUBNET: "" }),
    ).toEqual([
      expect.stringContaining(
        "--add-port=6443/tcp --add-port=9110/tcp; firewall-cmd --permanent --add-protocol=vrrp; firewall-cmd --reload",
      ),
    ]);
    host.stub("firewall-cmd", "echo 'not running' >&2; exit 252");
    expect(warnings()).toEqual([]);
  });

  /** Lets `nft list ruleset` print a table whose chains have these lines. */
  const rules = (chains: string[][], table = "ip filter"): void => {
    const text = chains.map(
      (lines) => `\tchain x {\n${lines.map((l) => `\t\t${l}\n`).join("")}\t}\n`,
    );
    host.write("/ruleset", `table ${table} {\n${text.join("\n")}}\n`);
    host.stub("nft", "cat /ruleset");
  };
  const input = (policy: string): string =>
    `type filter hook input priority filter; policy ${policy};`;
  const forward = "type filter hook forward priority filter; policy drop;";

  it.each([
    // As iptables writes it, in Oracle's images.
    [[input("accept"), "counter packets 0 bytes 0 reject with icmp type host-prohibited"]],
    [[input("accept"), "tcp dport 22 accept", "drop"]],
    [[input("drop"), "tcp dport 22 accept"]],
  ])("by rules that refuse all other packets is reported: %j", (chain) => {
    rules([chain, [forward]]);
    expect(warnings()).toEqual([
      warning(
        "there are firewall rules that refuse whatever no other rule accepts (nft list ruleset)",
        "accept these ports, and forward what comes from and goes to the pods, 10.244.0.0/16",
      ),
    ]);
    host.mark("c1", "cp1", "control-plane");
    expect(warnings()).toEqual([]);
  });

  it("by rules for particular or forwarded packets is not reported", () => {
    rules([
      [input("accept"), "ip saddr 10.9.9.9 drop", "tcp dport 23 counter packets 0 bytes 0 reject"],
      [forward, "counter packets 0 bytes 0 reject"],
    ]);
    expect(warnings()).toEqual([]);
  });

  it("by rules for forwarded packets is reported in a table where flannel adds no exceptions", () => {
    rules([[input("accept")], [forward]], "inet filter");
    expect(warnings()).toEqual([expect.stringContaining("and forward what comes from")]);
  });
});

it("warns of a network that the cluster's own would hide", () => {
  host.stub(
    "ip",
    `case "$*" in
      *"address show"*) echo "1: lo    inet 127.0.0.1/8 scope host lo" ;;
      *"route show root 10.96.0.0/12") printf '%s\\n' "10.96.0.0/12 dev eth1" "10.100.0.0/16 dev eth1 " ;;
    esac`,
  );
  expect(warnings()).toEqual([
    "cp1: preflight: the cluster's network 10.96.0.0/12 hides one that this host has a route to: 10.100.0.0/16 dev eth1\n" +
      "  fix: choose another network.podSubnet or network.serviceSubnet before you use the cluster: they cannot change later",
  ]);
});

it("warns of a name server on the host itself, which pods cannot ask", () => {
  host.write("/etc/resolv.conf", "nameserver 127.0.0.1\n");
  expect(warnings()).toEqual([expect.stringContaining("kubernetes.kubelet.resolvConf")]);
  host.write("/run/systemd/resolve/resolv.conf", "nameserver 192.168.1.1\n");
  expect(warnings()).toEqual([]);
});

describe("a default route by another interface than that of the host's address", () => {
  const ADDRESS = "10.0.1.5";
  beforeEach(() =>
    host.stub(
      "ip",
      `case "$*" in
        "-4 -oneline address show"*) echo '3: eth1    inet 10.0.1.5/24 brd 10.0.1.255 scope global eth1' ;;
        "-4 route show") printf '%s\\n' "default via 192.0.2.1 dev eth0" "default via 10.0.1.1 dev eth1 metric 200" "10.0.1.0/24 dev eth1" ;;
        "-4 route get 10.0.1."*) echo "$4 dev eth1 src 10.0.1.5 uid 0 " ;;
        "-4 route get "*) echo "$4 via 192.0.2.1 dev eth0 src 192.0.2.5 uid 0 " ;;
      esac`,
    ),
  );

  it("does not count: the networks of the right interface are printed", () => {
    expect(host.preflight({ ADDRESS }).stdout).toContain("\nroute 10.0.1.0/24\n");
  });

  it("is reported with the peers that it leads to", () => {
    const SUSPECTED = "peer 10.0.1.7 cp2\npeer 10.0.2.7 w1\npeer 10.0.2.8 w2\n";
    expect(warnings({ ADDRESS, SUSPECTED })).toEqual([
      "cp1: preflight: does not send from its own address, 10.0.1.5, to w1 (10.0.2.7) w2 (10.0.2.8), but by another interface\n" +
        "  fix: if they do not answer, add routes to them by eth1",
    ]);
  });
});

it("warns of an address from DHCP, except on a worker", () => {
  host.stub("ip", `PATH=/usr/sbin:/usr/bin ip "$@" | sed 's/scope host/& dynamic/'`);
  expect(warnings()).toEqual([expect.stringContaining("the address 127.0.0.1 is from DHCP")]);
  expect(warnings({ ROLE: "worker" })).toEqual([]);
});

it("names the settings of containerd that a new node loses, unless they are its package's", () => {
  const file = "/etc/containerd/config.toml";
  host.write(file, 'version = 2\nroot = "/data"\n# a = 1\n[plugins.gpu]\n  password = "secret"\n');
  expect(warnings()).toEqual([
    expect.stringContaining("is replaced, and these settings end: [plugins.gpu] password\n"),
  ]);
  host.stub("dpkg-query", `echo " ${file} $(md5sum <${file})"`);
  expect(warnings()).toEqual([]);
});
