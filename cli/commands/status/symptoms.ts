// Keeps `kubeadm-ha status` from blaming the wrong host. An etcd member or an API server that accepts connections and cannot work makes its
// clients fail on healthy hosts. Those hosts cannot know that, and report a fault of their own, which no repair there would fix.
import { factsOf, isUp } from "./cluster";
import { restartingKubelets } from "./kubernetesProblems";
import type { Cause, Observations } from "./observations";

/** Leaves out the causes that may only follow from such a server. A real cause shows again as soon as that server works, or is stopped. */
export function withoutSymptoms(seen: Observations, causes: readonly Cause[]): readonly Cause[] {
  const { spec, answers, cluster, readings } = seen;
  // A sick member still accepts connections: it has answered or was only slow (`unread`), and yet its host has named a cause.
  // For an etcd that the user manages, the code "existing-member" says the same.
  const hasSickMember =
    causes.some(({ code }) => code === "existing-member") ||
    cluster.etcd.some(
      (member) =>
        (member.unread === true || factsOf(answers, member.name).etcd !== undefined) &&
        causes.some(({ host, part }) => host === member.name && (part === "etcd" || !isUp(member))),
    );
  // A frozen API server has timed out, and its host blames that server, or could not be examined (the part "host").
  const hasFrozenApiServer = cluster.apiServers.some(
    ({ name, unread }) =>
      unread &&
      causes.some(
        ({ host, part }) => host === name && (part === "kube-apiserver" || part === "host"),
      ),
  );
  // A stacked member only serves the API server on its own node, which in turn only serves that node's scheduler and controller manager.
  const harmsControlPlanes = hasSickMember && spec.etcd.topology !== "stacked";
  const harmsKubelets = hasSickMember || hasFrozenApiServer;
  const restarting = restartingKubelets(seen);

  const isSymptom = ({ host, part, code }: Cause): boolean => {
    const { apiServerReady, readyApartFromEtcd, takenOut = [] } = factsOf(answers, host);
    switch (`${part} ${code}`) {
      case "kube-controller-manager down":
      case "kube-scheduler down":
        return harmsControlPlanes;
      case "kube-apiserver down":
      case "kube-apiserver lacks-etcd":
        // The API server must lack nothing but etcd. If its guard reaches no healthy member at all ("no-etcd"), the cause is real.
        return (
          harmsControlPlanes &&
          (code === "lacks-etcd" || apiServerReady === true || readyApartFromEtcd === true) &&
          !takenOut.some(({ reason }) => reason === "no-etcd")
        );
      case "network cut-off":
        // A node that does not reach the API may only have been sent to the sick server.
        return harmsKubelets;
      case "kubelet down":
        // A kubelet that runs and answers has only failed to report that its Node is Ready.
        return (
          harmsKubelets &&
          !restarting.has(host) &&
          [...readings.kubelets.values()].some((codes) => codes[host] === 200)
        );
      default:
        return false;
    }
  };
  return causes.filter((cause) => !isSymptom(cause));
}
