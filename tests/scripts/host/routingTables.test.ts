// What the survey, the preflight and Cilium's agent make of a VPN, with the kernel's own interfaces, routes and rules.
import { factsScript, parseFacts } from "../../../cli/shared/setup/facts";
import { withNodeMtu } from "../../../components/network/ciliumMtu";
import { warningsIn } from "../../../components/programs/warnings";
import { around } from "../../support/nodeNetworks";
import { PreflightHost } from "../../support/preflightHost";

let host: PreflightHost;
beforeEach(() => (host = new PreflightHost()));
afterEach(() => host.remove());

const ADDRESS = "192.168.1.11";
const hidesLan = "ip route add 192.168.1.0/24 dev vpn0 table 52";

/** Gives the host a card, and a VPN whose routing table comes before the main one. */
function withVpn(commands = ""): void {
  around(
    host,
    `ip link add eth0 mtu 9000 up type veth peer name switch
    ip link add vpn0 mtu 1280 up type veth peer name relay
    for link in lo switch relay; do ip link set $link up; done
    ip address add ${ADDRESS}/24 dev eth0
    ip address add 100.70.0.11/32 dev vpn0
    ip route add default via 192.168.1.1
    ip rule add priority 5270 lookup 52
    ${commands}`,
  );
}

it("the survey sees all tables, rules and routers", () => {
  withVpn(`ip route add 10.244.0.0/16 dev vpn0 table 52
    ip route add default dev vpn0 table 52
    ip rule add to 10.100.0.0/16 prohibit
    ip neighbor add 192.168.1.1 lladdr 02:00:00:00:00:01 dev eth0`);
  const facts = parseFacts(host.run(["bash", "-s"], factsScript(undefined)).stdout, undefined);
  expect(facts.networks.map(String)).toEqual(
    expect.arrayContaining(["10.244.0.0/16", "10.100.0.0/16"]),
  );
  expect(facts.defaultAddress).toBe(ADDRESS);
  expect(facts.addresses[0]).toMatchObject({
    isTunnel: false,
    routers: new Map([["192.168.1.1", "02:00:00:00:00:01"]]),
  });
});

describe("a route that hides the LAN", () => {
  const named = [
    expect.stringMatching(
      /^has a route, probably a VPN's, that hides its own network 192.168.1.0\/24: .* dev vpn0 table 52/,
    ),
  ];
  const FIREWALL_PEERS = "192.168.1.11 192.168.1.12";

  it.each([{}, { FIREWALL_PEERS }, { FIREWALL_PEERS, TRUSTED_NETWORKS: "100.64.0.0/10" }])(
    "is named once, with %j",
    (firewall) => {
      withVpn(hidesLan);
      expect(host.findings({ ADDRESS, ...firewall })).toEqual(named);
    },
  );

  it("is named if it only leads to one peer", () => {
    withVpn("ip route add 192.168.1.12 dev vpn0 table 52");
    expect(host.findings({ ADDRESS, FIREWALL_PEERS })).toEqual(named);
  });

  it("is cured by the rule in the fix", () => {
    withVpn(hidesLan);
    const rule = /ip rule add .*/.exec(host.findings({ ADDRESS }).join())?.[0];
    withVpn(`${hidesLan}\n${rule}`);
    expect(host.preflight({ ADDRESS, FIREWALL_PEERS }).code).toBe(0);
  });

  it("does not stop the runs of a cluster that works with it", () => {
    withVpn(hidesLan);
    host.mark("c1", "cp1", "control-plane");
    expect(host.preflight({ ADDRESS }).code).toBe(0);
  });
});

it.each([
  ["10.244.7.0/24", 1],
  ["10.240.0.0/12", 1],
  ["10.7.0.0/16", 0],
])("the VPN's route to %s gives %d warnings about the cluster's networks", (network, count) => {
  withVpn(`ip route add ${network} dev vpn0 table 52`);
  const { code, stdout } = host.preflight({ ADDRESS });
  expect(code).toBe(0);
  expect(warningsIn(stdout).filter((text) => text.includes(network))).toHaveLength(count);
});

describe("a VPN's exit node", () => {
  const exitNode = `ip route add default dev vpn0 table 52
    ip route add throw 192.168.1.0/24 table 52`;
  const warnings = (): string[] =>
    warningsIn(host.preflight({ ADDRESS }).stdout).filter((text) => text.includes("for the pods"));

  it("gets a warning, whose rule cures it", () => {
    withVpn(exitNode);
    const [warning = ""] = warnings();
    expect(warning).toContain("default dev vpn0 table 52");
    withVpn(`${exitNode}\n${/ip rule add .*/.exec(warning)?.[0]}`);
    expect(warnings()).toEqual([]);
  });

  it("gets none behind wg-quick's rule", () => {
    withVpn(`${exitNode}\nip rule add priority 5000 lookup main suppress_prefixlength 0`);
    expect(warnings()).toEqual([]);
  });
});

it.each([
  [ADDRESS, " --mtu=9000"],
  ["100.70.0.11", " --mtu=1280"],
  ["127.0.0.1", ""],
  ["192.0.2.1", ""],
])("on a node with the address %s, Cilium's agent gets%j", (address, flag) => {
  withVpn();
  const { command } = withNodeMtu({ command: ["echo"] });
  expect(
    host.run(["env", `NODE_ADDRESS=${address}`, ...command, "--config-dir=x"], "").stdout,
  ).toBe(`--config-dir=x${flag}\n`);
});
