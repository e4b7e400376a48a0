import { connectSecondCards, outsideAddress, turnSecondNetwork } from "../../../lab/hosts/network";
import { eventually } from "../support/eventually";
import { expectSurvival } from "../support/faults/trials";
import { suite } from "../support/suite/suites";

const cluster = suite("special");
const hosts = ["lb", "cp1", "cp2", "cp3"];

/** A host's own address, which belongs to none of its network cards. */
const routed = (address: string): string => address.replace(/^198\.18\.\d+\./, "10.77.0.");

/** Gives a host its own address, and two routes to each of the others. The kernel leaves out those whose link is down. */
async function configurePaths(name: string): Promise<void> {
  const own = routed(cluster.addressOf(name));
  const routes = hosts
    .filter((other) => other !== name)
    .map((other) => cluster.addressOf(other))
    .map(
      (address) =>
        `ip route add ${routed(address)} src ${own} nexthop via ${address} dev eth0 nexthop via ${outsideAddress(address)} dev eth1`,
    );
  const setting = "sysctl -qw net.ipv4.conf.all.ignore_routes_with_linkdown=1";
  await cluster.outputOf(
    name,
    [setting, `ip address add ${own}/32 dev lo`, ...routes].join(" && "),
  );
}

beforeAll(async () => {
  cluster.writeMachines({ default: { secondCard: true } });
  cluster.writeStackFile(({ config }) => void (config["kubeadm-ha:workers"] = []));
  await cluster.freshHosts();
  await connectSecondCards();
  await Promise.all(hosts.map(configurePaths));
  cluster.writeStackFile(({ config }) => {
    config["kubeadm-ha:workers"] = [];
    // flannel does not send from such an address.
    config["kubeadm-ha:network"] = { cni: { plugin: "none" } };
    const balancers = config["kubeadm-ha:loadBalancer"].hosts ?? [];
    for (const host of [...balancers, ...config["kubeadm-ha:controlPlanes"]])
      host.address = routed(host.address);
  });
});

afterAll(async () => {
  await cluster.removeHosts();
  cluster.writeMachines();
});

it("a cluster uses the routed addresses of its hosts", async () => {
  await cluster.pulumiUp();
  const address = '{.items[*].status.addresses[?(@.type=="InternalIP")].address}';
  expect(await cluster.kubectl(`get nodes -o 'jsonpath=${address}'`)).toBe(
    "10.77.0.11 10.77.0.12 10.77.0.13",
  );
});

it("one of two networks fails while a client writes", async () => {
  const ready = (): Promise<void> =>
    eventually(60, async () => void (await cluster.kubectl("get --raw /readyz")));
  const fault = {
    name: "one of two networks fails",
    inject: () => turnSecondNetwork("off"),
    repair: () => turnSecondNetwork("on"),
  };
  await expectSurvival(cluster, fault, ready, { writerOn: "cp3" });
});
