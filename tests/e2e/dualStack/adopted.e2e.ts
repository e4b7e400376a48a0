import { ipv6Of } from "../../../lab/stack";
import { Adoption } from "../support/adoption/adoption";
import { buildByHand, runOn } from "../support/adoption/byHand";
import {
  dualStack,
  expectAnnouncedRoute,
  expectBothFamilies,
  explained,
  ipv6Networks,
  ipv6Sysctls,
} from "../support/cluster/dualStack";
import { eventually } from "../support/eventually";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const adoption = new Adoption(pair);
const nodes = ["cp1", "w1"];

/** Only cp1 accepts the router's advertisements while it forwards. A takeover must not change that on either node. */
async function addIpv6(): Promise<void> {
  for (const node of nodes) {
    const address = pair.addressOf(node);
    const acceptRa = node === "cp1" ? 2 : 1;
    await runOn(
      pair,
      node,
      `printf '%s\\n' net.ipv6.conf.{eth0.accept_ra=${acceptRa},all.forwarding=1} >/etc/sysctl.d/k8s-ipv6.conf
      sysctl -q -p /etc/sysctl.d/k8s-ipv6.conf
      ${node === "cp1" ? "" : `ip -6 route replace default via ${ipv6Of(pair.addressOf("lb"))}`}
      echo KUBELET_EXTRA_ARGS=--node-ip=${address},${ipv6Of(address)} >/etc/default/kubelet`,
    );
  }
}

beforeAll(async () => {
  pair.writeStackFile(dualStack("flannel"));
  await pair.freshHosts();
  const networking = {
    podSubnet: `10.244.0.0/16,${ipv6Networks.podSubnet}`,
    serviceSubnet: `10.96.0.0/12,${ipv6Networks.serviceSubnet}`,
  };
  const flannel = { EnableIPv6: true, IPv6Network: ipv6Networks.podSubnet };
  await Promise.all([
    explained(pair, buildByHand(pair, { cluster: { networking }, flannel, beforeInit: addIpv6 })),
    adoption.project.install(),
  ]);
});

afterAll(() => adoption.remove());

it("adopt writes both families into the stack file", async () => {
  const { code, stdout, stderr } = await adoption.adopt();
  console.log(`${stdout}${stderr}`);
  expect(code).toBe(0);
  const addresses = nodes.map((node) => ipv6Of(pair.addressOf(node)));
  for (const part of [...Object.values(ipv6Networks), ...addresses]) {
    expect(adoption.stackFile()).toContain(part);
  }
});

it("after the takeover both families work, and the nodes have their own sysctls", async () => {
  await explained(pair, adoption.stack.pulumiUp());
  expect(await ipv6Sysctls(pair, nodes)).toEqual(["1 1 2", "1 1 1"]);
  await expectAnnouncedRoute(pair, ["cp1"]);
  await explained(pair, expectBothFamilies(pair, nodes));
  const addresses = "get nodes -o 'jsonpath={.items[*].status.addresses[*].address}'";
  expect(await pair.kubectl(addresses)).toBe(
    nodes
      .map((node) => `${pair.addressOf(node)} ${ipv6Of(pair.addressOf(node))} ${node}`)
      .join(" "),
  );
  await eventually(90, () => adoption.expectContent());
});
