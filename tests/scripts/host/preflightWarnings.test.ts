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

it("warns of a network that the cluster's own would hide", () => {
  host.stub(
    "ip",
    `case "$*" in
      *"address show"*) echo "1: lo    inet 127.0.0.1/8 scope host lo" ;;
      *"route show table all root 10.96.0.0/12") printf '%s\\n' "10.96.0.0/12 dev eth1" "10.100.0.0/16 dev eth1 " ;;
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
        "-4 route show table all") printf '%s\\n' "default via 192.0.2.1 dev eth0" "default via 10.0.1.1 dev eth1 metric 200" "10.0.1.0/24 dev eth1" ;;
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
