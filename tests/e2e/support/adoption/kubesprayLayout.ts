// Builds a cluster of three control planes and a worker as kubespray 2.30 does by default, without kubespray or the product. kube-proxy
// uses iptables, because the lab's kernel has no IPVS.
import yaml from "js-yaml";

import { versions } from "../../../../lab/build/versions";
import { readStack } from "../../../../lab/stack";
import { issue, type Issued } from "../../../support/companyPki";
import type { Suite } from "../suite/suite";
import { asArchives, withoutKubectl } from "./archives";
import { awaitApiServers, configuration, haproxy, ignored, node, runOn } from "./byHand";
import { downloadEtcd, file, unit } from "./etcdByHand";
import { addons, nginxProxy, nodeLocalAddress, podSubnet } from "./kubesprayAddons";

/** The hosts that run an API server and a member of etcd. */
export const controlPlanes = ["cp1", "cp2", "cp3"] as const;

/** A name that /etc/hosts leads to each node itself. */
export const localName = "api.example.test";

/** The limit in `cri-base.json`. kubespray's is 65535, which a host of the lab may not allow. */
export const openFiles = 16_384;

/** The node ports, which kubespray keeps outgoing connections away from. */
export const reservedPorts = "30000-32767";

/** The timer that kubespray installs with `auto_renew_certificates`. */
export const renewalTimer = "k8s-certs-renew.timer";

const serviceSubnet = "10.233.0.0/18";
const etcdFolder = "/etc/ssl/etcd/ssl";

/** The name of a host's Node. */
export const nodeName = (host: string): string => `${host}.example.test`;

/**
 * Creates the cluster on the fresh hosts cp1 to cp3 and w1. The host lb gets a load balancer, which the cluster does not use.
 *
 * @param later the addresses of the nodes that the scenario adds.
 */
export async function buildInKubespraysLayout(
  suite: Suite,
  later: readonly string[],
): Promise<void> {
  const version = readStack(suite.lab).kubernetes ?? "";
  const hosts = [...controlPlanes, "w1"];
  const prepare = (host: string, own: string): Promise<string> =>
    runOn(
      suite,
      host,
      [node(version), asArchives, containerd, foldersAndName, sysctls, own].join("\n"),
    );
  const by = issue("/CN=etcd-ca");
  await Promise.all([
    runOn(suite, "lb", haproxy(suite, controlPlanes)),
    ...controlPlanes.map((host) =>
      prepare(host, [etcdService(suite, host, by), schedulerFile, renewal].join("\n")),
    ),
    prepare("w1", `${withoutKubectl}\n${localProxy(suite, version)}`),
  ]);
  const named = (host: string): string => `--node-name=${nodeName(host)} ${ignored}`;
  const printed = await runOn(
    suite,
    "cp1",
    `${file("/root/kubeadm-config.yaml", kubeadmFile(suite, version))}
kubeadm init --config=/root/kubeadm-config.yaml --upload-certs ${named("cp1")}`,
  );
  const joins = printed.replaceAll("\\\n", "").match(/kubeadm join .*/g) ?? [];
  await Promise.all(
    hosts.slice(1).map((host) => {
      const join = host === "w1" ? joins.at(-1) : joins[0];
      return runOn(suite, host, `${join} ${named(host)},DirAvailable--etc-kubernetes-manifests`);
    }),
  );
  await awaitApiServers(suite);
  await Promise.all(hosts.map((host) => runOn(suite, host, kubeletOfKubespray(suite, host))));
  const addresses = [...hosts.map((host) => suite.addressOf(host)), ...later];
  await runOn(
    suite,
    "cp1",
    `export KUBECONFIG=/etc/kubernetes/admin.conf
kubectl -n kube-system get configmap kube-proxy -o yaml | sed 's|server: .*|server: https://127.0.0.1:6443|' | kubectl replace -f -
kubectl -n kube-system delete pods -l k8s-app=kube-proxy --wait=false
kubeadm init phase addon coredns --kubernetes-version v${version} --service-cidr ${serviceSubnet}
kubectl -n kube-system delete service kube-dns
kubectl apply -f - <<'END'\n${addons(version, addresses)}END
kubectl wait --for=condition=Ready nodes --all --timeout=120s
kubectl -n kube-system rollout status deployment/coredns --timeout=90s`,
  );
}

const foldersAndName = `mkdir /etc/kubernetes/ssl
ln -s /etc/kubernetes/ssl /etc/kubernetes/pki
echo '127.0.0.1 ${localName}' >>/etc/hosts`;

const sysctls = `echo 'net.ipv4.ip_local_reserved_ports=${reservedPorts}' >/etc/sysctl.d/99-kubespray.conf
sysctl -q -p /etc/sysctl.d/99-kubespray.conf`;

/** The timer does not fire during a scenario. */
const renewal = `${file(
  "/usr/local/bin/k8s-certs-renew.sh",
  "/usr/local/bin/kubeadm certs renew all",
)}
${file(
  "/etc/systemd/system/k8s-certs-renew.service",
  "[Service]\nType=oneshot\nExecStart=/bin/bash /usr/local/bin/k8s-certs-renew.sh",
)}
${file(
  `/etc/systemd/system/${renewalTimer}`,
  "[Timer]\nOnActiveSec=30d\n[Install]\nWantedBy=multi-user.target",
)}
systemctl enable --now ${renewalTimer}`;

const containerd = `ctr oci spec | sed -E 's/"(hard|soft)": 1024/"\\1": ${openFiles}/' >/etc/containerd/cri-base.json
sed -i -e 's|^  level = ""|  level = "info"|' -e 's|config_path = ""|config_path = "/etc/containerd/certs.d"|' \\
  -e '/runtimes\\.runc\\]/,/base_runtime_spec/s|base_runtime_spec = ""|base_runtime_spec = "/etc/containerd/cri-base.json"|' /etc/containerd/config.toml
[[ $(grep -c -e 'level = "info"' -e cri-base.json /etc/containerd/config.toml) == 2 ]]
${file(
  "/etc/containerd/certs.d/docker.io/hosts.toml",
  `server = "https://docker.io"
[host."https://registry-1.docker.io"]
  capabilities = ["pull", "resolve"]
  skip_verify = false`,
)}
systemctl restart containerd`;

const schedulerPath = "/etc/kubernetes/kubescheduler-config.yaml";
const schedulerFile = file(
  schedulerPath,
  yaml.dump({
    apiVersion: "kubescheduler.config.k8s.io/v1",
    kind: "KubeSchedulerConfiguration",
    clientConnection: { kubeconfig: "/etc/kubernetes/scheduler.conf" },
  }),
);

/** The endpoint is the first control plane, and all of kube-proxy's pods get that node's name. */
function kubeadmFile(suite: Suite, version: string): string {
  const component = (args: Readonly<Record<string, string>>): object => ({
    extraArgs: Object.entries({ "bind-address": "::", profiling: "False", ...args }).map(
      ([name, value]) => ({ name, value }),
    ),
  });
  const addresses = controlPlanes.map((host) => suite.addressOf(host));
  const external = {
    endpoints: addresses.map((address) => `https://${address}:2379`),
    caFile: `${etcdFolder}/ca.pem`,
    certFile: `${etcdFolder}/node.pem`,
    keyFile: `${etcdFolder}/node-key.pem`,
  };
  const cluster = {
    clusterName: "cluster.local",
    certificatesDir: "/etc/kubernetes/ssl",
    networking: { podSubnet, serviceSubnet },
    etcd: { external },
    dns: { disabled: true },
    apiServer: {
      ...component({ "anonymous-auth": "True", "apiserver-count": "3" }),
      certSANs: ["localhost", "127.0.0.1", "::1", ...controlPlanes.map(nodeName), ...addresses],
    },
    controllerManager: component({ "allocate-node-cidrs": "false" }),
    scheduler: {
      ...component({ config: schedulerPath }),
      extraVolumes: [
        { name: "config", hostPath: schedulerPath, mountPath: schedulerPath, readOnly: true },
      ],
    },
  };
  return configuration(version, suite.addressOf("cp1"), { cluster })
    .replace("kind: KubeletConfiguration", `$&\nclusterDNS: [${nodeLocalAddress}]`)
    .replace("kind: KubeProxyConfiguration", `$&\nhostnameOverride: ${nodeName("cp1")}`);
}

/** The member does not wait for its start, which needs the other members. */
function etcdService(suite: Suite, host: string, by: Issued): string {
  const url = (name: string, port: number): string => `https://${suite.addressOf(name)}:${port}`;
  const extensions = `subjectAltName=IP:${suite.addressOf(host)},IP:127.0.0.1\nextendedKeyUsage=serverAuth,clientAuth`;
  const pairs = ["member", "node"].flatMap((name) => {
    const { certificate, key } = issue(`/CN=etcd-${name}-${host}`, { by, extensions });
    return [
      file(`${etcdFolder}/${name}.pem`, certificate),
      file(`${etcdFolder}/${name}-key.pem`, key),
    ];
  });
  const tls = ["ETCD", "ETCD_PEER"].map(
    (prefix) => `${prefix}_TRUSTED_CA_FILE=${etcdFolder}/ca.pem
${prefix}_CERT_FILE=${etcdFolder}/member.pem
${prefix}_KEY_FILE=${etcdFolder}/member-key.pem
${prefix}_CLIENT_CERT_AUTH=true`,
  );
  const variables = `ETCD_NAME=etcd-${host}
ETCD_DATA_DIR=/var/lib/etcd
ETCD_ELECTION_TIMEOUT=5000
ETCD_HEARTBEAT_INTERVAL=250
ETCD_ADVERTISE_CLIENT_URLS=${url(host, 2379)}
ETCD_LISTEN_CLIENT_URLS=${url(host, 2379)},https://127.0.0.1:2379
ETCD_INITIAL_ADVERTISE_PEER_URLS=${url(host, 2380)}
ETCD_LISTEN_PEER_URLS=${url(host, 2380)}
ETCD_INITIAL_CLUSTER=${controlPlanes.map((name) => `etcd-${name}=${url(name, 2380)}`).join(",")}
${tls.join("\n")}`;
  const service = unit("EnvironmentFile=-/etc/etcd.env\nExecStart=/usr/local/bin/etcd");
  return `${downloadEtcd(versions.etcd)}
${[file(`${etcdFolder}/ca.pem`, by.certificate), ...pairs].join("\n")}
${file("/etc/etcd.env", variables)}
${file("/etc/systemd/system/etcd.service", service)}
systemctl enable --now --no-block etcd
`;
}

function localProxy(suite: Suite, version: string): string {
  const servers = controlPlanes.map((host) => `server ${suite.addressOf(host)}:6443;`);
  const settings = `load_module /usr/lib/nginx/modules/ngx_stream_module.so;
error_log stderr notice;
events {}
stream {
  upstream kube_apiserver { least_conn; ${servers.join(" ")} }
  server { listen 127.0.0.1:6443; proxy_pass kube_apiserver; proxy_connect_timeout 1s; }
}`;
  return `apt-get -qq -y --no-install-recommends install nginx libnginx-mod-stream
systemctl disable --now nginx
${file("/etc/nginx/nginx.conf", settings)}
${file("/etc/kubernetes/manifests/nginx-proxy.yml", nginxProxy(version))}`;
}

/** The kubelet gets a unit that reads none of kubeadm's files. Only these files have its address, maxPods and --v. */
function kubeletOfKubespray(suite: Suite, host: string): string {
  const variables = `KUBE_LOG_LEVEL="--v=2"
KUBELET_ADDRESS="--node-ip=${suite.addressOf(host)}"
KUBELET_HOSTNAME="--hostname-override=${nodeName(host)}"
KUBELET_ARGS="--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \\
--config=/etc/kubernetes/kubelet-config.yaml \\
--kubeconfig=/etc/kubernetes/kubelet.conf"`;
  const service = `[Unit]
After=containerd.service
[Service]
EnvironmentFile=-/etc/kubernetes/kubelet.env
ExecStart=/usr/local/bin/kubelet $KUBE_LOG_LEVEL $KUBELET_ADDRESS $KUBELET_HOSTNAME $KUBELET_ARGS
Restart=always
RestartSec=10s
[Install]
WantedBy=multi-user.target`;
  const server = host === "w1" ? "localhost" : "127.0.0.1";
  return `${file("/etc/kubernetes/kubelet.env", variables)}
${file("/etc/systemd/system/kubelet.service", service)}
cat /var/lib/kubelet/config.yaml - >/etc/kubernetes/kubelet-config.yaml <<'END'
${yaml.dump({ address: suite.addressOf(host), maxPods: 77 })}END
sed -i 's|server: .*|server: https://${server}:6443|' /etc/kubernetes/*.conf
rm -r /etc/systemd/system/kubelet.service.d
systemctl daemon-reload
systemctl restart kubelet`;
}
