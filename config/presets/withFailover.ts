import { listAt, valueAt, type Tree } from "../common/tree";
import { kubeadmApi } from "../constants/versions";
import { clientEnvironmentOf, fastTimers, hasFastFailover } from "../facts/failover";
import type { Spec } from "../schema/spec";
import { withArguments } from "./arguments";
import { hasUsersElectionTimes } from "./timers";

/** Applies `failover: fast`: adds its short timers to `kubernetes.cluster` and `kubernetes.kubelet`, wherever the user has set none. */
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

function electionArguments(spec: Spec): Record<string, string> {
  if (hasUsersElectionTimes(spec)) return {};
  return {
    "leader-elect-lease-duration": `${fastTimers.leaderLease}s`,
    "leader-elect-retry-period": "1s",
  };
}

/**
 * Adds the variables with which a component soon gives up a dead connection. kubeadm's v1beta3 has no `extraEnvs`: there, a controller
 * manager whose connection is dead exits, and another one takes over.
 */
function withEnvironment(spec: Spec, component: Tree): Tree {
  if (kubeadmApi(spec.kubernetes.version) === "v1beta3") return component;
  const usersVariables = listAt(component, "extraEnvs");
  const added = clientEnvironmentOf(spec).filter(
    ({ name }) => !usersVariables.some((variable) => valueAt(variable, "name") === name),
  );
  return { ...component, extraEnvs: [...added, ...usersVariables] };
}
