import { isIPv6 } from "node:net";

import { ipv6Of } from "../../../../lab/stack";
import { eventually } from "../eventually";
import { allowedDifferences } from "../hosts/allowedDifferences";
import { differences, notAllowed } from "../hosts/hostDifferences";
import { takeSnapshots, type Snapshots } from "../hosts/hostSnapshot";
import { expectClean, podNetworkTraces } from "../hosts/leftovers";
import type { Edit } from "../suite/stackFile";
import type { Suite } from "../suite/suite";

/** The IPv6 networks of the scenarios. */
export const ipv6Networks = { podSubnet: "fd00:10:244::/56", serviceSubnet: "fd00:10:96::/112" };

/** Gives a stack dual stack with this pod network. The lab then makes its load balancer a router that announces itself. */
export function dualStack(plugin: "flannel" | "cilium"): Edit {
  return ({ config }) => {
    config["kubeadm-ha:network"] = { ipv6: ipv6Networks, cni: { plugin } };
    for (const node of [...config["kubeadm-ha:controlPlanes"], ...config["kubeadm-ha:workers"]]) {
      node["ipv6Address"] = ipv6Of(node.address);
    }
  };
}

const manifest = `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: dual}
spec:
  selector: {matchLabels: {app: dual}}
  template:
    metadata: {labels: {app: dual}}
    spec:
      tolerations: [{operator: Exists}]
      containers:
        - name: web
          image: registry.lab/lab/web:1
          args: [serve]
          readinessProbe: {httpGet: {port: 8080, path: /}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {name: dual}
spec:
  type: NodePort
  ipFamilyPolicy: RequireDualStack
  selector: {app: dual}
  ports: [{port: 80, targetPort: 8080, nodePort: 30080}]
`;

const url = (address: string, port: number): string =>
  `http://${isIPv6(address) ? `[${address}]` : address}:${port}/`;

/**
 * Starts a pod on each node, unless it runs. In both families, each pod must reach every pod and a Service, and each node must reach
 * that Service at its own address and at the other nodes' port.
 */
export async function expectBothFamilies(suite: Suite, nodes: readonly string[]): Promise<void> {
  await eventually(180, () => suite.kubectl("apply -f -", { input: manifest }));
  const ofService = (
    await suite.kubectl("get service dual -o jsonpath={.spec.clusterIPs[*]}")
  ).split(" ");
  expect(ofService.map(isIPv6)).toEqual([false, true]);
  // After a restart the API has the pods' former addresses for a while, so each attempt reads them again.
  await eventually(300, async () => {
    const list = await suite.kubectl(
      `get pods -l app=dual -o jsonpath='{range .items[*]}{.metadata.name} {.status.podIPs[*].ip}{"\\n"}{end}'`,
    );
    const pods = list.split("\n").map((line) => line.split(" "));
    expect(pods.map(([, ...own]) => own.map(isIPv6))).toEqual(nodes.map(() => [false, true]));
    for (const [from] of pods) {
      const ask = (address: string, port: number): Promise<string> =>
        suite.kubectl(`exec ${from} -- /web get '${url(address, port)}'`);
      for (const [name, ...addresses] of pods) {
        for (const address of addresses) expect(await ask(address, 8080)).toContain(`${name} `);
      }
      // The answer has the client's address, which is in brackets if it is one of IPv6.
      const answers = await Promise.all(ofService.map((address) => ask(address, 80)));
      expect(answers).toEqual([
        expect.stringMatching(/^dual-\w+ [\d.]+:/),
        expect.stringMatching(/^dual-\w+ \[fd00:/),
      ]);
    }
  });
  for (const node of nodes) {
    const others = nodes.filter((one) => one !== node).map((one) => suite.addressOf(one));
    const urls = [
      ...ofService.map((address) => url(address, 80)),
      ...others.flatMap((address) => [url(address, 30080), url(ipv6Of(address), 30080)]),
    ];
    for (const one of urls) {
      const answer = await eventually(30, () => suite.outputOf(node, `curl -gsSf -m 5 '${one}'`));
      expect(answer).toMatch(/^dual-/);
    }
  }
}

/** Expects that the hosts have a router's default route, and that they still accept its advertisements, which renew the route. */
export async function expectAnnouncedRoute(suite: Suite, hosts: readonly string[]): Promise<void> {
  const secondsLeft = async (host: string): Promise<number> => {
    const route = await suite.outputOf(host, "ip -6 route show default");
    expect(`${host}: ${route}`).toMatch(/via fe80:\S+ dev eth0 proto ra .*expires \d+sec/);
    return Number(/expires (\d+)sec/.exec(route)?.[1]);
  };
  await Promise.all(
    hosts.map(async (host) => {
      let before = await secondsLeft(host);
      await eventually(20, async () => {
        const [earlier, now] = [before, await secondsLeft(host)];
        before = now;
        expect(now).toBeGreaterThan(earlier);
      });
    }),
  );
}

/** The sysctls of IPv6 that a node needs, on each host: forwarding for all and for new interfaces, and `accept_ra` of its uplink. */
export function ipv6Sysctls(suite: Suite, hosts: readonly string[]): Promise<string[]> {
  const command = "sysctl -n net.ipv6.conf.{{all,default}.forwarding,eth0.accept_ra} | xargs";
  return Promise.all(hosts.map((host) => suite.outputOf(host, command)));
}

/** Expects that the hosts have nothing of a cluster, and the network that they had in these snapshots. */
export async function expectNothingLeft(suite: Suite, before: Snapshots): Promise<void> {
  const hosts = [...before.keys()];
  const ofNetwork = /^\S+ (address|interface|route|rule|ip6?tables|nft|file \/etc\/sysctl)/;
  const changes = [...(await takeSnapshots(suite, hosts))]
    .flatMap(([host, now]) => differences(host, before.get(host) ?? new Map(), now))
    .filter((line) => ofNetwork.test(line));
  const traces = await Promise.all(hosts.map((host) => podNetworkTraces(suite, host)));
  expect([...notAllowed(changes, allowedDifferences), ...traces.filter(Boolean)]).toEqual([]);
  await expectClean(suite, ["lb", ...hosts]);
}

/** If the work fails, this also prints the pods, the nodes' IPv6 routes, and what the pod network has logged. */
export async function explained<T>(suite: Suite, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout=10s";
    const pods = `${kubectl} get pods -A -o wide; ${kubectl} get events -A --field-selector type=Warning | tail -n 20`;
    const network = `ip -6 -brief address; ip -6 route
      tail -n 15 /var/log/pods/*_{cilium,kube-flannel,kube-proxy}-*/{cilium-agent,kube-*}/*.log 2>/dev/null`;
    for (const [host, command] of [
      ["cp1", `${pods}; ${network}`],
      ["w1", network],
    ] as const) {
      const { stdout, stderr } = await suite.onHost(host, `{ ${command}; } | cut -c 1-300`);
      console.log(`${host}:\n${stdout}${stderr}`);
    }
    throw error;
  }
}
