import { World } from "./world";

jest.mock("node:child_process", () => jest.requireActual("./processMocks").childProcess());
jest.mock("node:os", () => jest.requireActual("./processMocks").os());

const world = new World();

/** A host with these lines of `ip -6 -oneline address show`. */
const hostWith = (...lines: string[]): string =>
  world.host("192.168.1.11", { facts: lines.map((line) => `ipv6 2: ${line}`) });

it("--dual-stack takes a lasting address of the node's interface, and random networks", async () => {
  const host = hostWith(
    "eth1 inet6 2001:db8:1::1/64 scope global",
    "eth0 inet6 2001:db8::2/64 scope global temporary dynamic",
    "eth0 inet6 2001:db8::3/64 scope global dynamic mngtmpaddr",
    "eth0 inet6 2001:db8::4/64 scope global",
  );
  const { controlPlanes, network } = await world.settings(host, "--dual-stack");
  expect(controlPlanes).toMatchObject([{ ipv6Address: "2001:db8::4" }]);
  expect(network.ipv6).toEqual({
    podSubnet: expect.stringMatching(/^fd[0-9a-f:]+::\/52$/),
    serviceSubnet: expect.stringMatching(/^fd[0-9a-f:]+:ffff::\/112$/),
  });
  expect(world.read("hosts/192.168.1.11-22/script")).toContain("IPV6_ADDRESS='2001:db8::4'");
});

it("without the option it only names it", async () => {
  const printed = await world.init("--yes", hostWith("eth0 inet6 2001:db8::4/64 scope global"));
  expect(printed).toMatch(/All nodes have IPv6. With --dual-stack[^]*run `pulumi up`/);
  expect(world.read("project/Pulumi.prod.yaml")).not.toContain("ipv6");
});

it("--dual-stack names the hosts without IPv6, and writes nothing", async () => {
  expect(await world.init("--yes", hostWith(), "--dual-stack")).toMatch(
    /Failure: dual stack needs an IPv6 address .* have none: .*192.168.1.11\n {2}fix: /,
  );
  expect(world.files).toEqual([]);
});
