// The read-only view of a running cluster that all checks of `kubeadm-ha adopt` work with.
import type { InspectionStep, Values } from "../../../components/steps/steps";
import type { Tree } from "../../../config/common/tree";
import type { Role } from "../../../config/facts/topology";

/** A host of a running cluster. None of these methods changes the host. */
export interface FoundHost {
  /** Its name in the stack file, which is that of its Node or of its etcd member. */
  readonly name: string;
  /** The address that the other hosts use. */
  readonly address: string;
  readonly role: Role;
  /**
   * Reads files as root, with one login.
   *
   * @param patterns absolute paths, in which `*` stands for any part of a name.
   * @returns the text of each matching file, by its path.
   */
  readFiles(patterns: readonly string[]): Promise<ReadonlyMap<string, string>>;
  /**
   * Runs a read-only step on the host, as root.
   *
   * @returns the step's output.
   * @throws Failure if the step fails.
   */
  inspect<S extends InspectionStep>(step: S, parameters: Values<S>): Promise<string>;
}

/** A control plane node or a worker. */
export interface FoundNode extends FoundHost {
  /** The host's Node object, as the API returns it. */
  readonly node: Tree;
}

/** A running cluster that kubeadm has created. */
export interface FoundCluster {
  /** The Kubernetes version in the ConfigMap kube-system/kubeadm-config, without a leading v. */
  readonly version: string;
  /** The ClusterConfiguration in the same ConfigMap. */
  readonly configuration: Tree;
  /** The control plane nodes, beginning with the one that the user has named. */
  readonly controlPlanes: readonly FoundNode[];
  readonly workers: readonly FoundNode[];
  /** Asks the API for a path such as `/api/v1/nodes`. @returns `undefined` if it has no such object. */
  get(path: string): Promise<Tree | undefined>;
  /** Logs in to further hosts, such as those of an external etcd. @throws Failure if one cannot be reached. */
  reach(
    hosts: readonly Pick<FoundHost, "name" | "address" | "role">[],
  ): Promise<readonly FoundHost[]>;
}
