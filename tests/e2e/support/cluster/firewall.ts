import { readFileSync } from "node:fs";

import { ipv6Of } from "../../../../lab/stack";
import { eventually } from "../eventually";
import { read, save } from "../suite/stackFile";
import type { Suite } from "../suite/suite";

/** A machine in the cluster's network that the stack file does not have. */
export const stranger = "stranger";

/** Creates the stranger's machine. It has an IPv6 address if the nodes have. */
export async function addStranger(suite: Suite): Promise<void> {
  const { stackFile } = suite.lab;
  const kept = read(stackFile);
  const file = read(stackFile);
  const entry = suite.hostEntry(stranger, 99);
  if (readFileSync(stackFile, "utf8").includes("ipv6Address"))
    entry["ipv6Address"] = ipv6Of(entry.address);
  (file.config["kubeadm-ha:workers"] ??= []).push(entry);
  save(stackFile, file);
  await suite.addHosts();
  save(stackFile, kept);
}

/** The TCP ports of an address that answer a host, also with a refusal. A firewall leaves the others without an answer. */
export async function answeringPorts(
  suite: Suite,
  from: string,
  address: string,
  ports: readonly number[],
): Promise<number[]> {
  const printed = await suite.outputOf(
    from,
    `for port in ${ports.join(" ")}; do
      { said=$(timeout 4 bash -c "exec 3<>/dev/tcp/${address}/$port" 2>&1) || [[ $said == *refused* ]]; } && echo $port &
    done; wait`,
  );
  return ports.filter((port) => printed.split("\n").includes(String(port)));
}

/** The TCP ports at which a host's programs listen for other machines, whatever the product believes. */
export async function listeningPorts(suite: Suite, host: string): Promise<number[]> {
  const printed = await suite.outputOf(
    host,
    "ss -Hltn | awk '$4 !~ /^(127\\.|\\[::1\\])/ { print $4 }'",
  );
  const ports = printed.split("\n").map((socket) => Number(socket.split(":").at(-1)));
  return [...new Set(ports)].sort((first, second) => first - second);
}

/** Whether a datagram of the stranger gets to the port of a node's VXLAN tunnel. */
export async function reachesTunnel(suite: Suite, node: string, address: string): Promise<boolean> {
  const own = suite.hostEntry(stranger, 99).address;
  const source = address.includes(":") ? "meta nfproto ipv6" : `ip saddr ${own}`;
  // No packet of a real tunnel is as short as this datagram.
  await suite.outputOf(
    node,
    "nft -f -",
    `table inet watch { chain input { type filter hook input priority 0; ${source} udp dport 8472 udp length 9 counter; }; }`,
  );
  await suite.outputOf(
    stranger,
    `for _ in 1 2 3; do echo >/dev/udp/${address}/8472; sleep 0.3; done`,
  );
  const listed = await suite.outputOf(
    node,
    "nft list table inet watch; nft delete table inet watch",
  );
  return !listed.includes("counter packets 0 ");
}

/**
 * Expects that the stranger reaches only these ports of a node, among all at which the node listens and the ingress's.
 *
 * @param address one of the node's addresses.
 */
export async function expectOnlyOpen(
  suite: Suite,
  node: string,
  address: string,
  open: readonly number[],
): Promise<void> {
  const ports = [...(await listeningPorts(suite, node)), 10080, 10081, 10443];
  expect(ports).toContain(10250);
  expect({
    node,
    address,
    ports: await answeringPorts(suite, stranger, address, ports),
    tunnel: await reachesTunnel(suite, node, address),
  }).toEqual({ node, address, ports: open, tunnel: false });
}

const target = `
apiVersion: v1
kind: Pod
metadata: {name: firewall-target, labels: {app: firewall-target}}
spec:
  tolerations: [{operator: Exists}]
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 65534, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: web
      image: registry.lab/lab/web:1
      args: [serve]
      readinessProbe: {httpGet: {port: 8080, path: /}, periodSeconds: 1}
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
---
apiVersion: v1
kind: Service
metadata: {name: firewall-target}
spec: {type: NodePort, ipFamilyPolicy: PreferDualStack, selector: {app: firewall-target}, ports: [{port: 8080}]}
`;

/** The first line with which a port answers the stranger's plain HTTP request; empty without an answer. */
async function answerTo(suite: Suite, address: string, port: number | string): Promise<string> {
  const ask = `exec 3<>/dev/tcp/${address}/${port} && printf "GET / HTTP/1.0\\r\\n\\r\\n" >&3 && head -n 1 <&3`;
  return (await suite.outputOf(stranger, `timeout 4 bash -c '${ask}' 2>/dev/null || true`)).trim();
}

/**
 * Expects that the stranger reaches SSH, the endpoint, a node port and the ingress if there is one, and no inner port of any node. With
 * a node as its router, it must reach no pod and no Service, until that node admits it.
 *
 * The caller has called {@link addStranger}. All nodes must be up, and the stack must have kube-proxy and no limits in `firewall`.
 */
export async function expectClosedToStranger(suite: Suite): Promise<void> {
  const settings = await suite.kubectl(
    "-n kube-system get configmap kubeadm-config -o jsonpath={.data.ClusterConfiguration}",
  );
  const [, name, apiPort = ""] = /^controlPlaneEndpoint: (\S+):(\d+)$/m.exec(settings) ?? [];
  const [endpoint = ""] = (await suite.outputOf("cp1", `getent ahostsv4 ${name}`)).split(" ");
  // An API server answers plain HTTP with a complaint.
  expect(await answerTo(suite, endpoint, apiPort)).toMatch(/^HTTP\/1\.0 400/);
  if ((await suite.kubectl("get ingressclasses -o name")) !== "") {
    await eventually(30, async () => expect(await answerTo(suite, endpoint, 80)).toMatch(/^HTTP/));
    expect(await answeringPorts(suite, stranger, endpoint, [443])).toEqual([443]);
  }

  const nodes = await suite.kubectl(
    `get nodes -o jsonpath='{range .items[*]}{.metadata.name} {.status.addresses[?(@.type=="InternalIP")].address}{"\\n"}{end}'`,
  );
  for (const [node = "", ...addresses] of nodes.split("\n").map((line) => line.split(" "))) {
    // A node that is a load balancer too has more ports for everybody.
    const published = [22, 80, 443, 6443, Number(apiPort)];
    const open = (await listeningPorts(suite, node)).filter((port) => published.includes(port));
    for (const address of addresses) await expectOnlyOpen(suite, node, address, open);
    expect(await answerTo(suite, addresses[0] ?? "", 22)).toMatch(/^SSH-/);
  }

  await suite.kubectl("apply -f -", { input: target });
  await suite.kubectl("wait --for=condition=Ready pod/firewall-target --timeout=100s");
  await expectNoRouteToTarget(suite);
  await suite.kubectl("delete -f -", { input: target });
}

async function expectNoRouteToTarget(suite: Suite): Promise<void> {
  const objectOf = async (kind: string) =>
    JSON.parse(await suite.kubectl(`get ${kind} firewall-target -o json`));
  const [pod, service] = [await objectOf("pod"), await objectOf("service")];
  const node: string = pod.spec.nodeName;
  const own = suite.hostEntry(stranger, 99).address;
  const answered = /^HTTP\/1\.\d 200/;
  // Each of these lists has IPv4 first, and with dual stack then IPv6.
  for (const [i, { ip: router }] of pod.status.hostIPs.entries()) {
    const reaches = (address: string, port: number) =>
      eventually(30, async () => expect(await answerTo(suite, address, port)).toMatch(answered));
    await reaches(router, service.spec.ports[0].nodePort);

    const inner: string[] = [pod.status.podIPs[i].ip, service.spec.clusterIPs[i]];
    for (const address of inner) {
      await suite.outputOf(stranger, `ip route replace ${address} via ${router}`);
      expect({ address, ports: await answeringPorts(suite, stranger, address, [8080]) }).toEqual({
        address,
        ports: [],
      });
    }
    // The same routes work once the node admits the stranger, so it is the firewall that has dropped the packets.
    const element = `element inet kubeadm-ha-firewall ${i === 0 ? `hosts_ip { ${own} }` : `hosts_ip6 { ${ipv6Of(own)} }`}`;
    await suite.outputOf(node, `nft 'add ${element}'`);
    for (const address of inner) await reaches(address, 8080);
    await suite.outputOf(node, `nft 'delete ${element}'`);
    for (const address of inner) await suite.outputOf(stranger, `ip route delete ${address}`);
  }
}
