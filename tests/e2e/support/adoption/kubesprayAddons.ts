// Stand-ins for the pods that kubespray installs by default. The lab has no images of Calico, node-cache or nginx, so these pods run
// CoreDNS, or the host's own programs in a chroot. They have the originals' names, and reach the API and DNS in the same ways.
import yaml from "js-yaml";

import { versions } from "../../../../lab/build/versions";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";

/** The address of the Service `coredns`. */
export const dnsAddress = "10.233.0.3";

/** The address at which each node has its DNS cache. kubespray's is link-local; this one is in the lab's own range. */
export const nodeLocalAddress = "198.18.255.10";

/** Unlike kubespray's, it lies in the network of Services, and has no /24 for each node. `adopt` has to keep such a network. */
export const podSubnet = "10.233.32.0/24";

/** On each node, `calico-node` adds a line for each question: `answered SERVER`, or `lost SERVER` if all retries have failed. */
const answers = "/var/log/calico-answers";

const namespace = "kube-system";
const onHost = {
  securityContext: { privileged: true },
  volumeMounts: [{ name: "host", mountPath: "/host" }],
};
const hostVolume = { name: "host", hostPath: { path: "/" } };
const ofNode = { hostNetwork: true, priorityClassName: "system-node-critical" };

/** This image of the lab has a shell. */
const imageWithShell = (version: string): string => `registry.k8s.io/kube-proxy:v${version}`;

/** The manifest of the static pod that runs a worker's proxy on localhost. */
export function nginxProxy(version: string): string {
  const command = ["chroot", "/host", "nginx", "-g", "daemon off;"];
  const containers = [{ name: "nginx-proxy", image: imageWithShell(version), command, ...onHost }];
  const spec = { ...ofNode, containers, volumes: [hostVolume] };
  const metadata = { name: "nginx-proxy", namespace };
  return yaml.dump({ apiVersion: "v1", kind: "Pod", metadata, spec });
}

/** The objects of Calico, of the DNS Service and of nodelocaldns. @param addresses those of all nodes that the cluster will ever have. */
export function addons(version: string, addresses: readonly string[]): string {
  return [...calico(version, addresses), ...dns].map((one) => yaml.dump(one)).join("---\n");
}

function calico(version: string, addresses: readonly string[]): object[] {
  const name = "calico-node";
  const container = {
    ...{ name, image: imageWithShell(version), ...onHost },
    command: ["bash", "-c", calicoScript(addresses).replaceAll("$", () => "$$")],
    envFrom: [{ configMapRef: { name: "kubernetes-services-endpoint", optional: true } }],
    env: [{ name: "NODEIP", valueFrom: { fieldRef: { fieldPath: "status.hostIP" } } }],
    readinessProbe: { exec: { command: ["test", "-f", "/ready"] }, periodSeconds: 5 },
  };
  const rbac = "rbac.authorization.k8s.io";
  return [
    object("v1", "ConfigMap", "kubernetes-services-endpoint", {
      data: { KUBERNETES_SERVICE_HOST: "localhost", KUBERNETES_SERVICE_PORT: "6443" },
    }),
    object("v1", "ServiceAccount", name, {}),
    object(`${rbac}/v1`, "RoleBinding", name, {
      roleRef: { apiGroup: rbac, kind: "ClusterRole", name: "view" },
      subjects: [{ kind: "ServiceAccount", name, namespace }],
    }),
    daemonSet(name, { serviceAccountName: name, containers: [container], volumes: [hostVolume] }),
  ];
}

/** Like Calico, it copies its token to the host, and gives a node its pod network only when the API has answered. */
function calicoScript(addresses: readonly string[]): string {
  const blocks = addresses.map(
    (address, i) => `[${address}]=${podSubnet.replace("0/24", `${i * 32}/27`)}`,
  );
  const ipam = { type: "host-local", subnet: "%s", routes: [{ dst: "0.0.0.0/0" }] };
  const plugins = [{ type: "bridge", bridge: "pods0", isGateway: true, ipam }];
  return `trap exit TERM
declare -A blocks=(${blocks.join(" ")})
server=$KUBERNETES_SERVICE_HOST:$KUBERNETES_SERVICE_PORT account=/var/run/secrets/kubernetes.io/serviceaccount
install -d -m 0700 /host/run/calico /host/etc/cni/net.d
cp $account/ca.crt /host/run/calico/
echo "Authorization: Bearer $(<$account/token)" >/host/run/calico/token
set_up() {
  chroot /host ip address replace ${nodeLocalAddress}/32 dev lo
  for other in "\${!blocks[@]}"; do
    [[ $other == "$NODEIP" ]] || chroot /host ip route replace "\${blocks[$other]}" via "$other"
  done
  printf '${JSON.stringify({ cniVersion: "1.0.0", name: "pods", plugins })}' "\${blocks[$NODEIP]}" >/host/etc/cni/net.d/10-calico.conflist
  touch /ready
}
while :; do
  chroot /host curl -fsS -o /dev/null -m 5 --retry 20 --retry-delay 1 --retry-all-errors --cacert /run/calico/ca.crt -H @/run/calico/token \\
    "https://$server/api/v1/namespaces/${namespace}/serviceaccounts/calico-node" &
  if wait $!; then
    echo "answered $server" >>/host${answers}
    [[ -f /ready ]] || set_up
  else
    echo "lost $server" >>/host${answers}
  fi
  sleep 3 & wait $!
done`;
}

const dns = [
  object("v1", "Service", "coredns", {
    spec: {
      clusterIP: dnsAddress,
      selector: { "k8s-app": "kube-dns" },
      ports: ["UDP", "TCP"].map((protocol) => ({
        name: protocol.toLowerCase(),
        port: 53,
        protocol,
      })),
    },
  }),
  object("v1", "ConfigMap", "nodelocaldns", {
    data: { Corefile: `cluster.local:53 {\n  forward . ${dnsAddress} {\n    force_tcp\n  }\n}\n` },
  }),
  daemonSet("nodelocaldns", {
    dnsPolicy: "Default",
    containers: [
      {
        name: "node-cache",
        image: `registry.k8s.io/coredns/coredns:v${versions.coredns}`,
        args: ["-conf", "/etc/coredns/Corefile"],
        volumeMounts: [{ name: "config", mountPath: "/etc/coredns" }],
      },
    ],
    volumes: [{ name: "config", configMap: { name: "nodelocaldns" } }],
  }),
];

function object(apiVersion: string, kind: string, name: string, rest: object): object {
  return { apiVersion, kind, metadata: { name, namespace }, ...rest };
}

function daemonSet(name: string, pod: object): object {
  const labels = { "k8s-app": name };
  const spec = { ...ofNode, tolerations: [{ operator: "Exists" }], ...pod };
  return object("apps/v1", "DaemonSet", name, {
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  });
}

/** Expects that `calico-node` on these hosts gets a new answer from this `host:port`, and has never been left without one. */
export async function expectAnswers(
  suite: Suite,
  hosts: readonly string[],
  server: string,
): Promise<void> {
  const linesOn = async (host: string): Promise<string[]> =>
    (await suite.outputOf(host, `cat ${answers}`)).split("\n");
  const check = async (host: string): Promise<void> => {
    const { length } = await linesOn(host);
    await eventually(60, async () => {
      expect((await linesOn(host)).slice(length)).toContain(`answered ${server}`);
    });
    const lost = (await linesOn(host)).filter((line) => line.includes("lost"));
    expect({ host, lost }).toEqual({ host, lost: [] });
  };
  await Promise.all(hosts.map(check));
}
