/** The options of `kubeadm-ha init`. Its help describes them. */
export interface InitOptions {
  readonly from?: string;
  readonly stack?: string;
  readonly kubernetesVersion?: string;
  readonly podNetwork?: "cilium" | "flannel";
  readonly controlPlanes?: number;
  readonly virtualIp?: string;
  readonly existingLoadBalancer?: string;
  readonly loadBalancerHost?: readonly string[];
  readonly sshKey?: string;
  readonly sshAgent?: boolean;
  readonly jump?: string;
  readonly settings?: readonly string[];
  readonly set?: readonly string[];
  readonly secretsProvider: string;
  readonly ignoreRequirements?: boolean;
  readonly yes?: boolean;
}

/** The name of a new stack. */
export const proposedStack = "prod";

/** The newest Kubernetes version that is tested. */
export const proposedVersion = "1.37.2";
