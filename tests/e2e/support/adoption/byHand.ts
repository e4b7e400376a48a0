// Builds a cluster as the guides to kubeadm do, without the product. Its programs and images come from the lab's stand-in for the internet.
import { readFileSync } from "node:fs";
import path from "node:path";

import yaml from "js-yaml";
import { minor, rsort } from "semver";

import { kubernetesRepository } from "../../../../components/render/hosts/apt";
import { kubeadmApi } from "../../../../config/constants/versions";
import { allReleases } from "../../../../lab/build/versions";
import { checkout } from "../../../../lab/lab";
import { readStack, type Role } from "../../../../lab/stack";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";

/** How a cluster differs from the guide's. */
export interface ByHand {
  /** Further keys of the ClusterConfiguration, such as `etcd`. */
  readonly cluster?: object;
  /** An endpoint that `beforeInit` provides, in place of HAProxy on a load balancer. */
  readonly endpoint?: { readonly host: string; readonly port: number };
  /** Further keys of flannel's `net-conf.json`. */
  readonly flannel?: object;
  /** Runs when the packages are installed, before `kubeadm init`. */
  readonly beforeInit?: () => Promise<void>;
}

/** The names of a suite's hosts with this role. */
export function namesOf(suite: Suite, role: Role): string[] {
  return readStack(suite.lab).hosts.flatMap((host) => (host.role === role ? [host.name] : []));
}

/** Runs a script as root, for up to five minutes. @returns its output. @throws if one of its commands fails. */
export async function runOn(suite: Suite, host: string, script: string): Promise<string> {
  const input = `set -euo pipefail\nexport DEBIAN_FRONTEND=noninteractive\n{\n${script}\n} </dev/null`;
  const { code, stdout, stderr } = await suite.onHost(host, "bash -s", { input, timeout: 300 });
  if (code !== 0)
    throw new Error(`${host} ended with ${code}:\n${`${stdout}${stderr}`.slice(-4000)}`);
  return stdout.trim();
}

/**
 * Creates the cluster on the fresh hosts of a suite's stack file, with its version: HAProxy on the first load balancer if there is one, `kubeadm init`,
 * flannel, and the joins with a token. It ends when all Nodes are Ready.
 */
export async function buildByHand(suite: Suite, how: ByHand = {}): Promise<void> {
  const version = readStack(suite.lab).kubernetes ?? "";
  const [balancer] = namesOf(suite, "balancer");
  const [first = "", ...others] = namesOf(suite, "controlPlane");
  const workers = namesOf(suite, "worker");
  const endpoint = how.endpoint?.host ?? suite.addressOf(balancer ?? first);
  await Promise.all([
    balancer && runOn(suite, balancer, haproxy(suite, [first, ...others])),
    ...[first, ...others, ...workers].map((name) => runOn(suite, name, node(version))),
  ]);
  await how.beforeInit?.();

  const flannel = readFileSync(path.join(checkout, "lab/bench/limit/flannel.yml"), "utf8");
  const printed = await runOn(
    suite,
    first,
    `cat >/root/kubeadm-config.yaml <<'END'\n${configuration(version, balancer && endpoint, how)}END
    kubeadm init --config=/root/kubeadm-config.yaml --upload-certs ${ignored}
    install -d -o admin -g admin /home/admin/.kube
    install -m 0600 -o admin -g admin /etc/kubernetes/admin.conf /home/admin/.kube/config`,
  );
  const further = Object.entries(how.flannel ?? {}).map(
    ([key, value]) => `"${key}": ${JSON.stringify(value)}, `,
  );
  const input = flannel
    .replace('"Backend":', (backend) => `${further.join("")}${backend}`)
    .replace("value: ENDPOINT", `value: ${endpoint}`)
    .replace('value: "6443"', `value: "${how.endpoint?.port ?? 6443}"`)
    .replace(/ +annotations:\n +kubeadm-ha.*\n/, "");
  await suite.kubectl("apply -f -", { on: first, input });

  const joins = printed.replaceAll("\\\n", "").match(/kubeadm join .*/g) ?? [];
  const [asControlPlane, asWorker] = [joins[0], joins.at(-1)];
  const joinControlPlanes = async (): Promise<void> => {
    for (const name of others) await runOn(suite, name, `${asControlPlane} ${ignored}`);
  };
  await Promise.all([
    joinControlPlanes(),
    ...workers.map((name) => runOn(suite, name, `${asWorker} ${ignored}`)),
  ]);
  await awaitApiServers(suite);
  await runOn(
    suite,
    first,
    `export KUBECONFIG=/etc/kubernetes/admin.conf
    kubectl wait --for=condition=Ready nodes --all --timeout=200s
    kubectl -n kube-system rollout status deployment/coredns --timeout=90s`,
  );
}

/** The guide's HAProxy also leads to an API server that is starting, which refuses everything. */
export async function awaitApiServers(suite: Suite): Promise<void> {
  const names = namesOf(suite, "controlPlane");
  await eventually(180, async () => {
    for (const on of names) {
      await suite.kubectl(`--server https://${suite.addressOf(on)}:6443 get --raw /readyz`, { on });
    }
  });
}

/** The lab's machines may use cgroup v1. */
export const ignored = "--ignore-preflight-errors=SystemVerification";

/** The commands that install HAProxy in front of these control planes. */
export function haproxy(suite: Suite, controlPlanes: readonly string[]): string {
  const servers = controlPlanes.map(
    (name) => `  server ${name} ${suite.addressOf(name)}:6443 check fall 3 rise 2\n`,
  );
  return `apt-get -qq update
apt-get -qq -y --no-install-recommends install haproxy
cat >>/etc/haproxy/haproxy.cfg <<'END'
frontend kubernetes-frontend
  bind *:6443
  mode tcp
  option tcplog
  default_backend kubernetes-backend
backend kubernetes-backend
  mode tcp
  option tcp-check
  balance roundrobin
${servers.join("")}END
systemctl restart haproxy
systemctl enable haproxy`;
}

/** The commands that prepare a node. Containers load no kernel modules, and nobody in them may lower an oom_score_adj. */
export function node(version: string): string {
  const repository = kubernetesRepository(version);
  // Only the newest repository has the renewed key.
  const newest = kubernetesRepository(rsort(allReleases.map((one) => one.version))[0] ?? version);
  const key = "/etc/apt/keyrings/kubernetes-apt-keyring.asc";
  const packages = ["kubelet", "kubeadm", "kubectl"].map((name) => `'${name}=${version}-*'`);
  return `printf '%s\\n' overlay br_netfilter >/etc/modules-load.d/k8s.conf
printf '%s = 1\\n' net.bridge.bridge-nf-call-ip{,6}tables net.ipv4.ip_forward >/etc/sysctl.d/k8s.conf
sysctl -q -p /etc/sysctl.d/k8s.conf
apt-get -qq update
apt-get -qq -y --no-install-recommends install ca-certificates curl conntrack iptables
install -d -m 0755 /etc/apt/keyrings
curl -fsSL ${newest}Release.key ${repository}Release.key >${key}
echo 'deb [signed-by=${key}] ${repository} /' >/etc/apt/sources.list.d/kubernetes.list
apt-get -qq update
apt-get -qq -y --no-install-recommends install containerd ${packages.join(" ")}
apt-mark hold kubelet kubeadm kubectl
pause=$(kubeadm config images list --kubernetes-version v${version} | grep /pause:)
containerd config default | sed -E "s/(SystemdCgroup|restrict_oom_score_adj) = false/\\1 = true/
  s|sandbox_image = .*|sandbox_image = \\"$pause\\"|" >/etc/containerd/config.toml
systemctl restart containerd
systemctl enable kubelet`;
}

/** The file for `kubeadm init`. */
export function configuration(
  version: string,
  endpoint: string | undefined,
  { cluster }: ByHand,
): string {
  const apiVersion = `kubeadm.k8s.io/${kubeadmApi(version)}`;
  const documents = [
    {
      apiVersion,
      kind: "ClusterConfiguration",
      kubernetesVersion: `v${version}`,
      ...(endpoint && { controlPlaneEndpoint: `${endpoint}:6443` }),
      networking: { podSubnet: "10.244.0.0/16" },
      ...cluster,
    },
    {
      apiVersion,
      kind: "InitConfiguration",
      nodeRegistration: { criSocket: "unix:///var/run/containerd/containerd.sock" },
    },
    // These two are for the lab: its machines may use cgroup v1 and share a full disk, and may not raise the kernel's limit of connections.
    {
      apiVersion: "kubelet.config.k8s.io/v1beta1",
      kind: "KubeletConfiguration",
      evictionHard: { "nodefs.available": "1Gi" },
      imageGCHighThresholdPercent: 100,
      ...(minor(version) >= 35 && { failCgroupV1: false }),
    },
    {
      apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
      kind: "KubeProxyConfiguration",
      conntrack: { maxPerCore: 0 },
    },
  ];
  return documents.map((one) => yaml.dump(one)).join("---\n");
}
