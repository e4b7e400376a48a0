import type { Cause } from "../../../../cli/shared/health/causes";

/** Something that breaks on a host, which still answers by SSH. */
export interface Damage {
  /** In words, to be followed by `on HOST`. */
  readonly text: string;
  /** Runs as root on the host. */
  readonly script: string;
  /** What `kubeadm-ha status` must name. */
  readonly cause: Pick<Cause, "part" | "code">;
  /** What its text or the part's own error must have. */
  readonly says: RegExp;
  /** Default: any node. */
  readonly needs?: "control plane" | "load balancer";
}

/** Writes 1 MB of random bytes into a database, from its third page on, so that its program crashes. zeroedDatabases.ts damages the first two. */
const scramble = (file: string): string =>
  `dd if=/dev/urandom of=${file} bs=4096 seek=2 count=256 conv=notrunc status=none`;

/** Runs a command while a control plane's etcd member is stopped, as it is during a power cut. The API server must not outlive it. */
export const whileEtcdIsDown = (command: string): string =>
  `systemctl stop kubelet; pkill -KILL -x kube-apiserver; pkill -KILL -x etcd; sleep 1; ${command} && systemctl start kubelet`;

/** The kinds of damage that `kubeadm-ha repair` cures by itself. */
export const damages = {
  containerdDatabase: {
    text: "containerd's database is damaged",
    script: `systemctl stop containerd; ${scramble("/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db")}; systemctl start containerd; true`,
    cause: { part: "containerd", code: "damaged" },
    says: /panic|fault address|fatal error|invalid/,
  },
  kubeletCheckpoint: {
    text: "a checkpoint of the kubelet has only zeros",
    script: "head -c 80 /dev/zero >/var/lib/kubelet/cpu_manager_state; systemctl restart kubelet",
    cause: { part: "kubelet", code: "damaged" },
    says: /cpu_manager_state.*could not restore state/s,
  },
  kubeletCertificate: {
    text: "the kubelet's certificate is empty",
    script: ": >/var/lib/kubelet/pki/kubelet-client-current.pem; systemctl restart kubelet",
    cause: { part: "kubelet", code: "credential" },
    says: /kubelet-client-current\.pem is missing or damaged/,
  },
  kubeletDisk: {
    text: "the kubelet's settings and certificates are lost",
    script: "rm -r /var/lib/kubelet/{pki,*.yaml,*.env}; systemctl restart kubelet",
    cause: { part: "kubelet", code: "credential" },
    says: /files in \/var\/lib\/kubelet are missing/,
  },
  kubeletSettings: {
    text: "the kubelet's settings are cut off",
    script: "echo 'apiVersion: [' >/var/lib/kubelet/config.yaml; systemctl restart kubelet",
    cause: { part: "kubelet", code: "down" },
    says: /config\.yaml/,
  },
  kubeletBinary: {
    text: "the kubelet's binary is empty",
    script: 'install /dev/null "$(realpath /usr/bin/kubelet)"; systemctl restart kubelet; true',
    cause: { part: "kubelet", code: "binary" },
    says: /the binary \/usr\/\S+ is missing or corrupt/,
  },
  networkConfiguration: {
    text: "the pod network's configuration is deleted",
    script: "rm /etc/cni/net.d/*",
    cause: { part: "node", code: "pod-network" },
    says: /cni plugin not initialized/,
  },
  etcdDatabase: {
    text: "etcd's database is damaged",
    script: whileEtcdIsDown(scramble("/var/lib/etcd/member/snap/db")),
    cause: { part: "etcd", code: "damaged" },
    says: /panic|fault address|fatal error/,
    needs: "control plane",
  },
  etcdLog: {
    text: "etcd's write-ahead log is damaged",
    script: whileEtcdIsDown(
      "dd if=/dev/urandom of=$(ls /var/lib/etcd/member/wal/*.wal | tail -n 1) bs=512 seek=1 count=4 conv=notrunc status=none",
    ),
    cause: { part: "etcd", code: "damaged" },
    says: /wal|crc|proto/i,
    needs: "control plane",
  },
  apiServerCertificate: {
    text: "the API server's certificate is empty",
    script: ": >/etc/kubernetes/pki/apiserver.crt; pkill -KILL -x kube-apiserver",
    cause: { part: "certificates", code: "certificate" },
    says: /apiserver\.crt is missing or damaged/,
    needs: "control plane",
  },
  schedulerManifest: {
    text: "the scheduler's manifest is deleted",
    script: "rm /etc/kubernetes/manifests/kube-scheduler.yaml",
    cause: { part: "kube-scheduler", code: "down" },
    says: /kube-scheduler\.yaml is missing/,
    needs: "control plane",
  },
  haproxySettings: {
    text: "HAProxy's configuration is cut off",
    script: "printf 'frontend' >/etc/haproxy/haproxy.cfg; systemctl restart haproxy; true",
    cause: { part: "haproxy", code: "down" },
    says: /parsing \[\/etc\/haproxy\/haproxy\.cfg/,
    needs: "load balancer",
  },
  keepalivedFault: {
    text: "keepalived's check fails, although HAProxy answers",
    script: `sed -i '1a [ "$(id -u)" = 0 ] || exit 1' /usr/local/lib/kubeadm-ha/check-load-balancer`,
    cause: { part: "keepalived", code: "down" },
    says: /FAULT/,
    needs: "load balancer",
  },
} as const satisfies Record<string, Damage>;

/** The name of a kind of damage. */
export type DamageName = keyof typeof damages;

/** The kinds of damage on a host of an external etcd. */
export const externalEtcdDamages: readonly Damage[] = [
  {
    text: "a damaged database",
    script: `systemctl stop etcd; ${scramble("/var/lib/etcd/member/snap/db")}; systemctl start --no-block etcd`,
    cause: damages.etcdDatabase.cause,
    says: damages.etcdDatabase.says,
  },
  {
    text: "an empty binary",
    script: "install /dev/null /opt/etcd/v*/etcd; systemctl restart --no-block etcd",
    cause: { part: "etcd", code: "binary" },
    says: /the binary of etcd in \/opt\/etcd/,
  },
];
