import { listAt, valueAt, type Tree } from "../common/tree";
import { kubeadmApi } from "../constants/versions";
import { clientEnvironmentOf, fastTimers, hasFastFailover } from "../facts/failover";
import type { Spec } from "../schema/spec";
import { withArguments } from "./arguments";
import { hasUsersElectionTimes } from "./timers";

/**
 * Applies `failover: fast`, with which Kubernetes notices a dead node sooner, and replaces its pods sooner. This adds short timers to
 * `kubernetes.cluster` and `kubernetes.kubelet`, wherever the user has set none. They work in this order:
 *
 * 1. The kubelet renews its node's Lease four times in `lease` seconds.
 * 2. After `grace` seconds without a renewal, the controller manager marks the node as not Ready.
 * 3. After another `toleration` seconds, the node's pods are evicted.
 */
export function withFailover<S extends Spec>(spec: S): S {
  if (!hasFastFailover(spec)) return spec;
  const { kubernetes } = spec;
  const toleration = String(fastTimers.toleration);
  const apiServer = withArguments(spec, "apiServer", {
    "default-not-ready-toleration-seconds": toleration,
    "default-unreachable-toleration-seconds": toleration,
  });
  const controllerManager = withArguments(spec, "controllerManager", {
    "node-monitor-grace-period": `${fastTimers.grace}s`,
    "node-monitor-period": "2s",
    ...electionArguments(spec),
  });
  return {
    ...spec,
    kubernetes: {
      ...kubernetes,
      cluster: {
        ...kubernetes.cluster,
        apiServer,
        controllerManager: withEnvironment(spec, controllerManager),
      },
      kubelet: { nodeLeaseDurationSeconds: fastTimers.lease, ...kubernetes.kubelet },
    },
  };
}

/**
 * Returns the arguments that make another controller manager take over sooner when the leader has died. The times of the leader election
 * must fit each other, so none is added if the user has set any.
 */
function electionArguments(spec: Spec): Record<string, string> {
  if (hasUsersElectionTimes(spec)) return {};
  return {
    "leader-elect-lease-duration": `${fastTimers.leaderLease}s`,
    "leader-elect-retry-period": "1s",
  };
}

/**
 * Adds the environment variables that make the controller manager give up a dead connection to the API sooner. kubeadm's format v1beta3
 * has no `extraEnvs`, so nothing is added there. A controller manager with a dead connection then exits, and another one takes over.
 */
function withEnvironment(spec: Spec, component: Tree): Tree {
  if (kubeadmApi(spec.kubernetes.version) === "v1beta3") return component;
  const usersVariables = listAt(component, "extraEnvs");
  const added = clientEnvironmentOf(spec).filter(
    ({ name }) => !usersVariables.some((variable) => valueAt(variable, "name") === name),
  );
  return { ...component, extraEnvs: [...added, ...usersVariables] };
}
