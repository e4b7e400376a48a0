import { World } from "./world";

jest.mock("node:child_process", () => jest.requireActual("./processMocks").childProcess());
jest.mock("node:os", () => jest.requireActual("./processMocks").os());

const world = new World();
const balancer = ["--existing-load-balancer", "api.example.com"];

/** Three hosts that SSH reaches at `login`. In all texts, # stands for the host's number. Each card gets its network's route. */
function three(login: string, cards: string[], facts: string[] = []): string[] {
  return ["1", "2", "3"].map((n) => {
    const own = (text: string): string => text.replaceAll("#", n);
    const routes = cards.map((card) =>
      card.replace(/^(.*)(\/\d+) (.*)/, "route $1$2 dev $3 src $1"),
    );
    return world.host(own(login), {
      addresses: cards.map(own),
      facts: [...routes, ...facts].map(own),
    });
  });
}

async function chosen(...args: string[]): Promise<string[]> {
  const { controlPlanes } = await world.settings(...args, ...balancer);
  return controlPlanes.map(({ address }: { address: string }) => address);
}

const all = (pattern: string): string[] => ["1", "2", "3"].map((n) => pattern.replaceAll("#", n));
const lan = "192.168.1.1#/24 eth1";
const mesh = ["tunnel tailscale0", ...all("route 100.70.0.# dev tailscale0 table 52")];

it.each([
  ["a mesh VPN", "100.70.0.#", ["100.70.0.#/32 tailscale0", lan], mesh],
  ["a VPN that has a network", "10.8.0.#", ["10.8.0.#/24 wg0", lan], ["tunnel wg0"]],
  [
    "a VPN that hides the LAN",
    "100.70.0.#",
    ["100.70.0.#/32 tailscale0", lan],
    [...mesh, "route 192.168.1.0/25 dev tailscale0 table 52"],
  ],
  [
    "a NAT",
    "vm#.example.com",
    ["10.0.2.15/24 eth0", "172.17.0.1/16 docker0", lan],
    ["connection 10.0.2.2 5000 10.0.2.15 22", "route default via 10.0.2.2 dev eth0"],
  ],
  [
    "a second card in the LAN, from which they do not send",
    "192.168.1.2#",
    [lan, "192.168.1.2#/24 wlan0"],
    [],
  ],
])("hosts use their LAN if SSH comes through %s", async (_, login, cards, facts) => {
  expect(await chosen(...three(login, cards, facts))).toEqual(all("192.168.1.1#"));
});

it("hosts in routed networks take the addresses from which they send", async () => {
  const hosts = three(
    "10.9.#.5",
    ["10.9.#.5/24 eth0", "10.1.#.5/24 eth1"],
    ["route default via 10.1.#.1 dev eth1"],
  );
  expect(await chosen(...hosts)).toEqual(all("10.1.#.5"));
});

it("sites that only number their LANs alike keep the VPN, and hear of the other addresses", async () => {
  const router = "router 192.168.1.1 dev eth1 lladdr 02:00:00:00:00:0# REACHABLE";
  const hosts = three("100.70.0.#", ["100.70.0.#/32 tailscale0", lan], [...mesh, router]);
  expect(await world.init("--yes", ...hosts, ...balancer)).toContain(
    "gets the address of a VPN, 100.70.0.1 on tailscale0; it also has 192.168.1.11 on eth1",
  );
  expect(world.read("project/Pulumi.prod.yaml")).not.toContain("192.168.1.1");
});

describe("with two LANs that nothing tells apart", () => {
  const hosts = (): string[] =>
    three("203.0.113.#", ["203.0.113.#/32 eth0", lan, "10.5.0.#/24 eth2"]);

  it("init lists the candidates, and writes nothing", async () => {
    expect(await world.init("--yes", ...hosts(), ...balancer)).toMatch(
      /192.168.1.11 on eth1, 10.5.0.1 on eth2\n {2}fix: .*--set 'controlPlanes\[0\].address=ADDRESS'/,
    );
    expect(world.files).toEqual([]);
  });

  it("one host's address decides for all", async () => {
    expect(await chosen(...hosts(), "--set=controlPlanes[1].address=10.5.0.2")).toEqual(
      all("10.5.0.#"),
    );
  });
});

it("no network is taken from the range of a mesh VPN", async () => {
  const facts = [...mesh, "route 10.0.0.0/8 dev eth0", "route 172.16.0.0/12 dev eth0"];
  expect(await world.init("--yes", world.host("192.168.1.11", { facts }))).toContain(
    "choose one with --set network.podSubnet",
  );
});
