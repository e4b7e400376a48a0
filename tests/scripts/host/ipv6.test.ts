import { warningsIn } from "../../../components/programs/warnings";
import { PreflightHost } from "../../support/preflightHost";
import { Sandbox } from "../../support/sandbox";

describe("forwarding", () => {
  const file = "/etc/sysctl.d/99-zz-kubeadm-ha-ipv6.conf";
  const forwarding = ["all", "default"].map((name) => `net.ipv6.conf.${name}.forwarding=1`);
  let host: Sandbox;

  /** A host that does not forward, and whose uplink eth0.7 has this value of accept_ra. */
  function hostWith(acceptRa: number): void {
    host = new Sandbox();
    host.write("/var/lib/kubeadm-ha/marker", "");
    host.write("/sysctl/net.ipv6.conf.eth0_7.accept_ra", `${acceptRa}\n`);
    host.stub("ip", '[[ $* != *" to "* ]] || echo "2: eth0.7 inet6 2001:db8::1/64"');
    host.stub(
      "sysctl",
      `for one in "\${@:2}"; do
        path=/sysctl/\${one//\\//_}
        if [[ $1 == -w ]]; then echo "\${one#*=}" >"\${path%=*}"; echo "$one" >>/written
        else cat "$path" 2>/dev/null || echo 0; fi
      done`,
    );
  }
  afterEach(() => host.remove());

  /** The settings that a function writes, in their order. */
  function written(name: string, address = "2001:db8::1"): string[] {
    host.write("/written", "");
    const outcome = host.bash(`STEP=prepare-node HOST_NAME=w1 IPV6_ADDRESS=${address}; ${name}`);
    expect(outcome).toMatchObject({ code: 0, stderr: "" });
    return host.read("/written")?.split("\n").filter(Boolean) ?? [];
  }

  it("begins after accept_ra=2, also at a boot, and ends before accept_ra is set back", () => {
    hostWith(1);
    const settings = ["net.ipv6.conf.eth0/7.accept_ra=2", ...forwarding];
    expect([
      written('forward_ipv6 "$IPV6_ADDRESS"'),
      written('forward_ipv6 "$IPV6_ADDRESS"'),
    ]).toEqual([settings, settings]);
    expect(host.read(file)).toBe(["# Written by kubeadm-ha.", ...settings, ""].join("\n"));
    expect(written("restore_ipv6")).toEqual([
      ...["all", "default", "eth0/7"].map((name) => `net.ipv6.conf.${name}.forwarding=0`),
      "net.ipv6.conf.eth0/7.accept_ra=1",
    ]);
    expect(host.has(file)).toBe(false);
  });

  it("leaves accept_ra alone where the kernel does not read advertisements", () => {
    hostWith(0);
    expect(written('forward_ipv6 "$IPV6_ADDRESS"')).toEqual(forwarding);
  });

  it("is not touched without dual stack, or on a node that was taken over", () => {
    hostWith(1);
    expect(written('forward_ipv6 "$IPV6_ADDRESS"; restore_ipv6', "")).toEqual([]);
    host.write("/var/lib/kubeadm-ha/before-adoption/configuration.tar", "");
    expect(written('forward_ipv6 "$IPV6_ADDRESS"; restore_ipv6')).toEqual([]);
  });
});

describe("the preflight", () => {
  const dual = {
    IPV6_ADDRESS: "2001:db8::1",
    IPV6_POD_SUBNET: "fd00:244::/56",
    IPV6_SERVICE_SUBNET: "fd00:96::/112",
  };
  let host: PreflightHost;

  /** A host on which `ip` finds the address in this line, and that has no route to the Services. */
  function hostWith(line: string): void {
    host = new PreflightHost();
    host.stub(
      "ip",
      `case $* in
        '-6 -oneline address show to '*) printf '${line}' ;;
        '-6 -oneline route show table all root fd00:244::/56') echo 'fd00:244:0:9::/64 dev wg0' ;;
        *) PATH=/usr/sbin:/usr/bin exec ip "$@" ;;
      esac`,
    );
  }
  afterEach(() => host.remove());

  it.each([
    ["", "has no interface with the address 2001:db8::1; it has no global IPv6 address"],
    ["1: lo inet6 2001:db8::1/64 dadfailed tentative", "another machine in its network has it"],
    ["1: lo inet6 2001:db8::1/64 temporary dynamic", "only as a temporary address"],
  ])("refuses the address in the line '%s'", (line, text) => {
    hostWith(line);
    expect(host.findings(dual)).toEqual([expect.stringContaining(text)]);
  });

  it("refuses addresses on two interfaces for flannel", () => {
    hostWith("2: eth1 inet6 2001:db8::1/64 scope global");
    expect(host.findings({ ...dual, NETWORK_CARD_FOR: "flannel" })).toContainEqual(
      expect.stringContaining("has 2001:db8::1 on eth1 and 127.0.0.1 on lo, but flannel needs"),
    );
  });

  it("warns of a hidden network, a missing route, and ifupdown's accept_ra", () => {
    hostWith("1: lo inet6 2001:db8::1/64 scope global");
    host.write(
      "/etc/network/interfaces",
      "iface eth0 inet6 dhcp\niface eth1 inet6 dhcp\n  accept_ra 2\niface eth2 inet6 auto\n",
    );
    expect(warningsIn(host.preflight(dual).stdout)).toEqual(
      [
        "fd00:244::/56 hides one that this host has a route to: fd00:244:0:9::/64",
        "has no IPv6 route to the Services",
        "ifupdown sets accept_ra to 1 on eth0, so",
      ].map((text) => expect.stringContaining(text)),
    );
  });
});
