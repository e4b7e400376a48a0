import type { StepParameters } from "../../components/steps/steps";
import { kubernetesRepository } from "../../components/render/hosts/apt";
import { configParameters, registryMirror } from "../../components/render/kubernetes/containerd";
import { imagesConfiguration } from "../../components/render/kubernetes/kubeadm";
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
  PACKAGES: "conntrack jq kubernetes-cni",
  SERVICES: "",
  CONTAINERD_PACKAGE: "containerd",
  ...configParameters({}),
  OPEN_FILES: "1048576",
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
} as const;

/** An image's index. The node has only the manifest of its own platform. */
const manifests = [
  { digest: "sha256:01", platform: { os: "windows", architecture: "amd64" } },
  { digest: "sha256:02", platform: { os: "linux", architecture: "s390x" } },
  ...["amd64", "arm64"].map((architecture) => ({
    digest: "sha256:bb",
    platform: { os: "linux", architecture },
  })),
];

/**
 * A machine to prepare. These files describe it:
 * - /tmp/installed: its packages, a line `name version` each; /tmp/unfinished: those whose installation was interrupted;
 * - /tmp/images: its images; /tmp/layer: the files of etcd's image, which are left as they are if /tmp/given-layer exists;
 * - /tmp/containerd-version: what containerd's program says;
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
        *"images ls name=="*)
          image=\${!#}
          grep -qxF "\${image#name==}" /tmp/images && echo "\${image#name==}" >/tmp/listed && echo "$image type sha256:aa 9MiB" ;;
        *"images ls"*) cat /tmp/images 2>/dev/null || true ;;
        *"content get sha256:aa") echo '${JSON.stringify({ manifests })}' ;;
        *"content get sha256:bb") echo '{"layers":[{"digest":"sha256:c1"},{"digest":"sha256:c2"}]}' ;;
        *"content get sha256:c1") tar -cz -C / etc/hosts ;;
        *"content get sha256:c2")
          if [[ ! -e /tmp/given-layer ]]; then
            mkdir -p /tmp/layer/usr/local/bin
            for name in etcd etcdctl etcdutl; do echo "$name of $(</tmp/listed)" >/tmp/layer/usr/local/bin/$name; done
          fi
          tar -cz -C /tmp/layer . ;;
        *"content get "*) echo "ctr: content digest \${!#}: not found" >&2; exit 1 ;;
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
    this.write("/tmp/containerd-version", "1.6.20~ds1");
    this.stub(
      "containerd",
      'echo "containerd github.com/containerd/containerd $(</tmp/containerd-version) 1234"',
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
