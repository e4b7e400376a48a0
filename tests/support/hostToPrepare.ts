import type { StepParameters } from "../../components/steps/steps";
import { kubernetesKey, kubernetesRepository } from "../../components/hosts/render/apt";
import { containerdConfig, registryMirror } from "../../components/kubernetes/render/containerd";
import { imagesConfiguration } from "../../components/kubernetes/render/kubeadm";
import { FakeCluster } from "./fakeCluster";
import { Sandbox, type Outcome } from "./sandbox";

const mirrored = {
  CLUSTER_ID: "c1",
  APT_SOURCE: "deb [signed-by=/etc/apt/keyrings/kubeadm-ha.asc] http://10.0.0.9/apt ./\n",
  APT_KEY: "the mirror's key",
  HOSTS_ENTRIES: "",
  PROXY_EXCEPTIONS: "localhost,10.96.0.0/12",
} as const;

/** A worker that downloads everything from a mirror. */
const worker: StepParameters["prepare-node"] = {
  ...mirrored,
  HOST_NAME: "w1",
  ROLE: "worker",
  KUBERNETES_VERSION: "1.37.2",
  KUBERNETES_REPOSITORY: "",
  KUBERNETES_KEY: "",
  PACKAGES: "conntrack jq",
  SERVICES: "",
  CONTAINERD_PACKAGE: "containerd",
  CONTAINERD_CONFIG: containerdConfig({}),
  REGISTRY_MIRROR: registryMirror("http://10.0.0.9:5000"),
  IMAGES: "ghcr.io/flannel:v1",
  KUBEADM_IMAGES: "coredns|kube-proxy|pause",
  KUBEADM_CONFIG: imagesConfiguration("1.37.2", {}),
  KUBELET_ARGUMENTS: "",
  HAS_ETCD: "no",
  HAS_LOAD_BALANCER: "no",
};

const loadBalancer: StepParameters["prepare-load-balancer"] = {
  ...mirrored,
  HOST_NAME: "lb1",
  ROLE: "load-balancer",
  PACKAGES: "haproxy socat",
  SERVICES: "haproxy",
};

/** The parameters of a node that downloads Kubernetes from its own repository. */
export const upstream = {
  APT_SOURCE: "",
  APT_KEY: "",
  KUBERNETES_REPOSITORY: kubernetesRepository("1.37.2"),
  KUBERNETES_KEY: kubernetesKey,
} as const;

/**
 * A machine to prepare. These files describe it:
 * - /tmp/installed: its packages, a line `name version` each; /tmp/unfinished: those whose installation was interrupted;
 * - /tmp/images: its images;
 * - /tmp/sources: apt's sources at the last installation; /tmp/sources-fixing: those when an interrupted one was finished.
 */
export class HostToPrepare extends Sandbox {
  constructor() {
    super();
    new FakeCluster(this);
    for (const name of ["apt-mark", "modprobe", "sysctl", "swapoff", "journalctl"]) this.stub(name);
    this.stub(
      "apt-get",
      `all=$*
      wanted=$(printf "%s\\n" \${all#* install } | grep -v "^-" || true)
      case $all in
        *--simulate*)
          printf "Inst %s (1.0 Debian:12 [amd64])\\n" libdep
          for name in $wanted; do
            if grep -q "^\${name%%=*} " /tmp/installed; then old="[0.9] "; else old=""; fi
            echo "Inst \${name%%=*} $old(1.0 Debian:12 [amd64])"
          done
          echo 'Inst base-files [1.0] (1.1)' ;;
        *--fix-broken*)
          cat /var/lib/kubeadm-ha/sources.list.d/* >/tmp/sources-fixing
          rm -f /tmp/unfinished ;;
        *--download-only*)
          folder=\${all#*Dir::Cache::archives=}
          for name in $wanted; do
            version=\${name#*=}
            touch "\${folder%% *}/\${name%%=*}_\${version/\\*/1.1}_amd64.deb"
          done ;;
        *" install "*)
          cat /var/lib/kubeadm-ha/sources.list.d/* >/tmp/sources
          for name in libdep $wanted; do
            sed -i "/^\${name%%=*} /d" /tmp/installed
            version=1.0
            if [[ $name == *=* ]]; then version=\${name#*=}; fi
            echo "\${name%%=*} \${version/\\*/1.1}" >>/tmp/installed
          done ;;
      esac`,
    );
    this.stub("dpkg", "rm -f /var/lib/dpkg/updates/*");
    this.stub(
      "dpkg-query",
      `if [[ $* == *Abbrev* ]]; then
        sed 's/^/ii |/; s/ [^ ]*$//' /tmp/installed
        cat /tmp/unfinished 2>/dev/null || true
      else
        while read -r name version; do
          [[ $name != "\${*: -1}" ]] || { echo "installed $version"; exit; }
        done </tmp/installed
        exit 1
      fi`,
    );
    this.write("/tmp/installed", "");
    this.stub(
      "ctr",
      `case $* in
        *"images pull"*) echo "\${*: -1}" >>/tmp/images ;;
        *"images ls"*) cat /tmp/images 2>/dev/null || true ;;
        *"images mount "*)
          grep -qx "\${*: -2:1}" /tmp/images
          mkdir -p "\${*: -1}/usr/local/bin"
          for name in etcd etcdctl etcdutl; do
            echo "$name of \${*: -2:1}" >"\${*: -1}/usr/local/bin/$name"
          done ;;
        *"images unmount --rm"*) rm -r "\${*: -1}/usr" ;;
        *"plugins ls") echo "io.containerd.grpc.v1    cri    linux/amd64    $(cat /tmp/cri 2>/dev/null || echo ok)    " ;;
      esac`,
    );
    this.stub(
      "systemctl",
      `case $* in
        "is-enabled swap.target") if [[ -e /tmp/masked ]]; then echo masked; exit 1; else echo static; fi ;;
        "mask swap.target") touch /tmp/masked ;;
      esac`,
    );
    this.proc("swaps", "Filename Type Size Used Priority\n");
    this.proc("filesystems", "nodev\tproc\nnodev\toverlay\n");
    this.write("/sys/module/br_netfilter/version", "");
  }

  /** Prepares the machine as a node: the worker w1, unless the parameters differ. */
  prepare(more: Partial<StepParameters["prepare-node"]> = {}, shell?: string): Outcome {
    return this.runPreparation("prepare-node", { ...worker, ...more }, shell);
  }

  /** Prepares the machine as the load balancer lb1. */
  prepareLoadBalancer(more: Partial<StepParameters["prepare-load-balancer"]> = {}): Outcome {
    return this.runPreparation("prepare-load-balancer", { ...loadBalancer, ...more });
  }

  /** apt's installations, without simulated ones. */
  installations(): string[] {
    const calls = this.calls("apt-get");
    return calls.filter((call) => / install /.test(call) && !/--simulate/.test(call));
  }
}
