// Builds a cluster of one control plane and one worker with its files where kubespray puts them, without kubespray or the product.
import yaml from "js-yaml";

import { versions } from "../../../../lab/build/versions";
import { readStack } from "../../../../lab/stack";
import { issue } from "../../../support/companyPki";
import type { Suite } from "../suite/suite";
import { asArchives } from "./archives";
import { configuration, haproxy, ignored, node, runOn } from "./byHand";
import { downloadEtcd, file, unit } from "./etcdByHand";

const hosts = ["cp1", "w1"] as const;
type Host = (typeof hosts)[number];

/** The endpoint's name, which /etc/hosts leads to each node itself. */
export const localName = "api.example.test";

/** It lies in the default network of Services, and has room for one node's /24. The pod network gives each node a half. */
export const podSubnet = "10.100.0.0/24";
const halves = { cp1: "10.100.0.0/25", w1: "10.100.0.128/25" };

const etcdFiles = {
  caFile: "/etc/ssl/etcd/ssl/ca.pem",
  certFile: "/etc/ssl/etcd/ssl/node.pem",
  keyFile: "/etc/ssl/etcd/ssl/node-key.pem",
};

/** The name of a host's Node. */
export const nodeName = (host: string): string => `${host}.example.test`;

/** Creates the cluster on the fresh hosts cp1 and w1. The host lb gets a load balancer, which the cluster does not use. */
export async function buildInKubespraysLayout(suite: Suite): Promise<void> {
  const version = readStack(suite.lab).kubernetes ?? "";
  const etcd = `https://${suite.addressOf("cp1")}:2379`;
  const own = { cp1: etcdService(suite, etcd), w1: localProxy(suite) };
  await Promise.all([
    runOn(suite, "lb", haproxy(suite, ["cp1"])),
    ...hosts.map((host) =>
      runOn(
        suite,
        host,
        [node(version), asArchives, foldersAndName, podNetwork(suite, host), own[host]].join("\n"),
      ),
    ),
  ]);
  const cluster = {
    clusterName: "cluster.local",
    certificatesDir: "/etc/kubernetes/ssl",
    networking: { podSubnet },
    etcd: { external: { endpoints: [etcd], ...etcdFiles } },
  };
  const printed = await runOn(
    suite,
    "cp1",
    `${file("/root/kubeadm-config.yaml", configuration(version, localName, { cluster }))}
kubeadm init --config=/root/kubeadm-config.yaml --node-name=${nodeName("cp1")} ${ignored}
${kubeletOfKubespray(suite, "cp1")}`,
  );
  const join = printed
    .replaceAll("\\\n", "")
    .match(/kubeadm join .*/g)
    ?.at(-1);
  await runOn(
    suite,
    "w1",
    `${join} --node-name=${nodeName("w1")} ${ignored}\n${kubeletOfKubespray(suite, "w1")}`,
  );
  await suite.kubectl("wait --for=condition=Ready nodes --all --timeout=100s");
}

const foldersAndName = `mkdir /etc/kubernetes/ssl
ln -s /etc/kubernetes/ssl /etc/kubernetes/pki
echo '127.0.0.1 ${localName}' >>/etc/hosts`;

/** A bridge, and a route to the other node's pods. Like Calico, it does not use the Nodes' podCIDR. */
function podNetwork(suite: Suite, host: Host): string {
  const other = host === "cp1" ? "w1" : "cp1";
  const ipam = { type: "host-local", subnet: halves[host], routes: [{ dst: "0.0.0.0/0" }] };
  const plugins = [{ type: "bridge", bridge: "pods0", isGateway: true, ipam }];
  const route = `[Service]
Type=oneshot
Restart=on-failure
RestartSec=1
ExecStart=ip route replace ${halves[other]} via ${suite.addressOf(other)}
[Install]
WantedBy=multi-user.target`;
  return `${file("/etc/cni/net.d/10-own.conflist", JSON.stringify({ cniVersion: "1.0.0", name: "own", plugins }))}
${file("/etc/systemd/system/pod-route.service", route)}
systemctl enable --now pod-route`;
}

function etcdService(suite: Suite, url: string): string {
  const by = issue("/CN=etcd-ca");
  const extensions = `subjectAltName=IP:${suite.addressOf("cp1")}\nextendedKeyUsage=serverAuth,clientAuth`;
  const { certificate, key } = issue("/CN=etcd", { by, extensions });
  const { caFile, certFile, keyFile } = etcdFiles;
  const start = `ExecStart=/usr/local/bin/etcd --data-dir /var/lib/etcd --listen-client-urls ${url} --advertise-client-urls ${url} \\
  --cert-file ${certFile} --key-file ${keyFile} --client-cert-auth --trusted-ca-file ${caFile}`;
  return [
    downloadEtcd(versions.etcd),
    ...[file(caFile, by.certificate), file(certFile, certificate), file(keyFile, key)],
    file("/etc/systemd/system/etcd.service", unit(start)),
    "systemctl enable --now etcd",
  ].join("\n");
}

function localProxy(suite: Suite): string {
  return haproxy(suite, ["cp1"]).replace("*:6443", "127.0.0.1:6443");
}

/** The kubelet gets a unit that reads none of kubeadm's files. Only these files have maxPods and --v. */
function kubeletOfKubespray(suite: Suite, host: Host): string {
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
  return `${file("/etc/kubernetes/kubelet.env", variables)}
${file("/etc/systemd/system/kubelet.service", service)}
cat /var/lib/kubelet/config.yaml - >/etc/kubernetes/kubelet-config.yaml <<'END'
${yaml.dump({ maxPods: 77 })}END
rm -r /etc/systemd/system/kubelet.service.d
systemctl daemon-reload
systemctl restart kubelet`;
}
