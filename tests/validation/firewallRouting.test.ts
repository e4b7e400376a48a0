// A stranger uses a node as its router, and meets the rendered rules. All of that happens in network namespaces of the test's own.
import { execFileSync } from "node:child_process";
import { join } from "node:path";

import { firewallRules } from "../../components/render/hosts/firewallRules";
import { specOf } from "../support/spec";
import { dualStack, stackFile } from "../support/stackFile";

/** Attempts as routePackets.sh takes them, by their names. */
type Attempts = Record<string, string>;

const toPods: Attempts = {
  pod: "lan 192.168.1.7 10.244.0.7 80",
  pod6: "lan 2001:db8::7 fd00:244::7 80",
};
const toServices: Attempts = {
  service: "lan 192.168.1.7 10.96.0.10 80",
  service6: "lan 2001:db8::7 fd00:96::10 80",
  serviceOfIpvs: "lan 192.168.1.7 10.96.0.53 80",
};
const published: Attempts = {
  nodePort: "lan 192.168.1.7 192.168.1.1 30080",
  nodePort6: "lan 2001:db8::7 2001:db8::1 30080",
  hostPort: "lan 192.168.1.7 192.168.1.1 8081",
  externalIp: "lan 192.168.1.7 10.0.240.1 80",
  externalIp6: "lan 2001:db8::7 2001:db8:240::1 80",
  sshInServiceSubnet: "public 10.100.0.7 10.100.0.1 22",
};
const ofPods: Attempts = {
  outward: "pod 10.244.0.7 192.168.1.7 80",
  outward6: "pod fd00:244::7 2001:db8::7 80",
  podToService: "pod 10.244.0.7 10.96.0.53 80",
};
const forgedInHostsNetwork: Attempts = {
  forged: "lan 10.244.5.5 10.244.0.7 80",
  forged6: "lan fd00:244:0:5::5 fd00:96::10 80",
};
const forgedElsewhere: Attempts = {
  onOtherCard: "public 10.244.5.5 10.244.0.7 80",
  onOtherCard6: "public fd00:244:0:5::5 fd00:244::7 80",
  asLocalPod: "lan 10.244.0.9 10.96.0.10 80",
  // The node would hide this packet behind its own address, which the other host admits.
  toOtherHost: "public 10.244.5.5 192.168.1.7 2379",
};

function rulesOf(cni: object, settings: object = {}): string {
  const file = dualStack(stackFile({}, { firewall: {}, network: { cni }, ...settings }));
  const member = "add element inet kubeadm-ha-firewall hosts_ip { 192.168.1.22 }\n";
  return firewallRules("worker", specOf(file), 22) + member;
}

function expectResults(
  rules: string,
  podInterface: string,
  expected: Record<string, Attempts>,
): void {
  const cases = Object.entries(expected).flatMap(([result, attempts]) =>
    Object.entries(attempts).map(([name, words]) => ({ name, words, result })),
  );
  const script = join(__dirname, "../support/routePackets.sh");
  const printed = execFileSync(
    "unshare",
    ["--net", "--mount", "bash", script, podInterface, ...cases.map(({ words }) => words)],
    { input: rules, encoding: "utf8" },
  ).split("\n");
  expect(cases.map(({ name }, i) => `${name} ${printed[i]}`)).toEqual(
    cases.map(({ name, result }) => `${name} ${result}`),
  );
}

it("without rules, a stranger reaches pods and Services, and forged packets pass", () => {
  expectResults("", "cni0", {
    answered: { ...toPods, ...toServices, ...forgedInHostsNetwork },
    passed: forgedElsewhere,
  });
});

it.each([
  [{ plugin: "flannel" }, "cni0"],
  [{ plugin: "cilium" }, "lxc0123456789ab"],
])("with the tunnel of %j, a stranger only reaches what is published", (cni, podInterface) => {
  expectResults(rulesOf(cni), podInterface, {
    answered: { ...published, ...ofPods, member: "lan 192.168.1.22 10.244.0.7 80" },
    dropped: { ...toPods, ...toServices, ...forgedInHostsNetwork, ...forgedElsewhere },
  });
});

it.each([
  [{ plugin: "flannel", backend: "host-gw" }, "cni0"],
  [{ plugin: "cilium", routing: "native" }, "lxc0123456789ab"],
])("with %j, a pod's address counts only on the way to that pod", (cni, podInterface) => {
  expectResults(rulesOf(cni), podInterface, {
    answered: { ...published, ...ofPods, ...forgedInHostsNetwork },
    dropped: { ...toPods, ...toServices, ...forgedElsewhere },
  });
});

it("trusted networks may route to pods and Services", () => {
  const firewall = { trustedNetworks: ["192.168.1.0/28", "2001:db8::/120"] };
  expectResults(rulesOf({ plugin: "flannel" }, { firewall }), "cni0", {
    answered: { ...toPods, ...toServices },
    dropped: { outside: "lan 192.168.1.200 10.244.0.7 80" },
  });
});

it("a pod network of the user's is closed, and its pods may have any address", () => {
  expectResults(rulesOf({ plugin: "none" }), "cali0123456789a", {
    answered: { ...published, ...ofPods },
    passed: { otherPool: "pod 172.20.0.7 10.96.0.53 80" },
    dropped: { ...toPods, ...toServices },
  });
});

// Cilium has then translated a node port before nftables sees the packet, which so equals those of `toPods`.
it.each([
  [{ plugin: "cilium", replaceKubeProxy: true }, "lxc0123456789ab"],
  [{ plugin: "none" }, "cilium_host"],
])("with %j on %s, packets for pods pass, and those for Services do not", (cni, podInterface) => {
  expectResults(rulesOf(cni), podInterface, { answered: toPods, dropped: toServices });
});
