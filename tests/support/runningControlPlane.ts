import { initConfiguration } from "../../components/render/kubernetes/kubeadm";
import {
  apiServerNames,
  type KubeadmCluster,
} from "../../components/render/kubernetes/kubeadmCluster";
import type { StepParameters } from "../../components/steps/steps";
import type { Tree } from "../../config/common/tree";
import { kubeadmCluster } from "./kubeadmCluster";
import { addressOf, RunningNode } from "./runningNode";
import type { Outcome } from "./sandbox";

/** The settings of a stack file that a test changes. */
export interface Changes extends Partial<
  Pick<KubeadmCluster, "kubernetesVersion" | "etcdEndpoints">
> {
  readonly cluster?: Tree;
  readonly kubelet?: Tree;
}

/** An argument for a component, such as `argument("scheduler", "v", "4")`. */
export function argument(component: string, name: string, value: string): Changes {
  const extraArgs = [{ name, value }];
  return {
    cluster: { [component]: component === "etcd" ? { local: { extraArgs } } : { extraArgs } },
  };
}

/** A control plane of a running cluster: cp1, unless another name is given. Its static pods have the default settings. */
export class RunningControlPlane extends RunningNode {
  constructor(name = "cp1") {
    super(name, addressOf(name));
    this.write("/var/lib/kubeadm-ha/pki/ca.crt", "our ca.crt\n");
    const authority = Buffer.from("our ca.crt\n").toString("base64");
    this.write("/etc/kubernetes/admin.conf", `certificate-authority-data: ${authority}\n`);
    this.write(
      "/etc/systemd/system/containerd.service.d/kubeadm-ha-limits.conf",
      "# Written by kubeadm-ha.\n[Service]\nLimitNOFILE=1048576\n",
    );
    this.write("/tmp/kubeadm.yaml", this.configuration({}));
    this.setCertificates({ apiserver: "2099-01-01", "admin.conf": "2099-01-01" });
    const begin = `mkdir -p /etc/kubernetes/{manifests,files} /var/lib/kubeadm-ha/files
      export KUBEADM_INIT_DRYRUN_DIR=/etc/kubernetes/manifests
      for phase in "control-plane all --dry-run" "etcd local --dry-run" "certs apiserver" "upload-config kubeadm" "upload-config kubelet"; do
        kubeadm init phase $phase --config /tmp/kubeadm.yaml
      done
      kubeadm upgrade node phase kubelet-config
      systemctl start kubelet`;
    expect(this.run(["bash", "-euc", begin], "")).toMatchObject({ code: 0, stderr: "" });
    // It shows the certificate that it has read last.
    this.stub(
      "openssl",
      `if [[ $1 == s_client ]]; then cat /etc/kubernetes/pki/apiserver.crt; else exec /usr/bin/openssl "$@"; fi`,
    );
    this.forget();
  }

  /** Brings the control plane to a stack file with these changes. */
  update(
    changes: Changes = {},
    more: Partial<StepParameters["update-control-plane"]> = {},
  ): Outcome {
    const cluster = this.clusterWith(changes);
    return this.step("update-control-plane", {
      HOST_NAME: this.name,
      ADDRESS: addressOf(this.name),
      CLUSTER_ID: "c1",
      KUBERNETES_VERSION: cluster.kubernetesVersion,
      KUBEADM_CONFIG: this.configuration(changes),
      CERTIFICATE_NAMES: apiServerNames(cluster).join(" "),
      CERTIFICATES_UNTIL: "2027-04-17T08:00:00.000Z",
      KUBECONFIG_USER: "",
      ETCD_TOPOLOGY: "stacked",
      KUBELET_ARGUMENTS: "",
      DRAIN_SECONDS: "300",
      CONTAINERD_PACKAGE: "containerd",
      OPEN_FILES: "1048576",
      ...more,
    });
  }

  /** Sets when kubeadm's certificates expire, by name. */
  setCertificates(expiry: Readonly<Record<string, string>>, kind = "local"): void {
    const lines = Object.entries(expiry).map(([name, day]) => `${name} ${day}T00:00:00Z ${kind}\n`);
    this.write("/cluster/certificates", lines.join(""));
  }

  /** The static pods whose containers were started since calls were forgotten, in this order. */
  started(): string[] {
    return (this.read("/host/started") ?? "").split("\n").filter(Boolean);
  }

  override forget(): void {
    super.forget();
    this.write("/host/started", "");
  }

  /** The manifest of a static pod. */
  manifest(name: string): string {
    return this.read(`/etc/kubernetes/manifests/${name}.yaml`) ?? "";
  }

  private clusterWith({ cluster = {}, kubelet = {}, ...more }: Changes): KubeadmCluster {
    return kubeadmCluster({ ...more, fragments: { cluster, kubelet, kubeProxy: {} } });
  }

  private configuration(changes: Changes): string {
    const node = { name: this.name, address: addressOf(this.name) };
    return initConfiguration(this.clusterWith(changes), node);
  }
}
