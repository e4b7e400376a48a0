import type { SetupOptions } from "../../shared/setup/options";

/** The options of `kubeadm-ha init`. Its help describes them. */
export interface InitOptions extends SetupOptions {
  readonly from?: string;
  readonly kubernetesVersion?: string;
  readonly podNetwork?: "cilium" | "flannel";
  readonly production?: boolean;
  readonly dualStack?: boolean;
  readonly ingress?: boolean;
  readonly localStorage?: boolean;
  readonly controlPlanes?: number;
  readonly virtualIp?: string;
  readonly existingLoadBalancer?: string;
  readonly loadBalancerHost?: readonly string[];
  readonly ignoreRequirements?: boolean;
}
