// Keeps `kubeadm-ha status` from blaming the wrong host. An etcd member or an API server is "sick" if it accepts connections but cannot
// work. Its clients on healthy hosts then fail, too. The causes that those hosts report are only symptoms, and a repair of those hosts
// would not help.
import { factsOf, isTooSlow, isUp } from "./cluster";
import { restartingKubelets } from "./kubernetesProblems";
import type { Cause, Observations } from "./observations";

/** Leaves out the causes that a sick server may explain. If one of them is real, it shows again once no server is sick. */
export function withoutSymptoms(seen: Observations, causes: readonly Cause[]): readonly Cause[] {
  const isMemberSick = hasSickEtcdMember(seen, causes);
  // With stacked etcd, each API server only uses the member on its own node. So a sick member cannot harm other control plane nodes.
  const harmsControlPlanes = isMemberSick && seen.spec.etcd.topology !== "stacked";
  const harmsKubelets = isMemberSick || hasSickApiServer(seen, causes);

  const isSymptom = (cause: Cause): boolean => {
    switch (`${cause.part} ${cause.code}`) {
      case "kube-controller-manager down":
      case "kube-scheduler down":
        return harmsControlPlanes;
      case "kube-apiserver down":
      case "kube-apiserver lacks-etcd":
        return harmsControlPlanes && couldUseHealthyMember(seen, cause);
      case "network cut-off":
        // A node that does not reach the API may only have been sent to the sick server.
        return harmsKubelets;
      case "kubelet down":
        // If the kubelet runs, "down" only means that it could not tell the sick server that its Node is Ready.
        return harmsKubelets && kubeletRuns(seen, cause.host);
      default:
        return false;
    }
  };
  return causes.filter((cause) => !isSymptom(cause));
}

function hasSickEtcdMember({ answers, cluster }: Observations, causes: readonly Cause[]): boolean {
  if (causes.some(({ code }) => code === "existing-member")) return true;
  return cluster.etcd.some((member) => {
    const hasAnswered = factsOf(answers, member.name).etcd !== undefined;
    const acceptsConnections = hasAnswered || isTooSlow(member);
    if (!acceptsConnections) return false;
    const blamedParts = partsBlamedBy(member.name, causes);
    // A member that seems to work is sick only if its host reports a cause in etcd itself. For a member that does not work, any cause on
    // its host counts, such as a full disk.
    return isUp(member) ? blamedParts.includes("etcd") : blamedParts.length > 0;
  });
}

function hasSickApiServer({ cluster }: Observations, causes: readonly Cause[]): boolean {
  const blamedParts = cluster.apiServers
    .filter(isTooSlow)
    .flatMap(({ name }) => partsBlamedBy(name, causes));
  // The part "host" means that the whole host could not be examined.
  return blamedParts.includes("kube-apiserver") || blamedParts.includes("host");
}

function partsBlamedBy(host: string, causes: readonly Cause[]): string[] {
  return causes.filter((cause) => cause.host === host).map(({ part }) => part);
}

/** Whether an API server would work with a healthy etcd member: only etcd fails it, and its host is not cut off from healthy members. */
function couldUseHealthyMember({ answers }: Observations, { host, code }: Cause): boolean {
  const { apiServerReady, readyApartFromEtcd, takenOut = [] } = factsOf(answers, host);
  const lacksOnlyEtcd =
    code === "lacks-etcd" || apiServerReady === true || readyApartFromEtcd === true;
  // With "no-etcd", this host's guard reaches no healthy member.
  const reachesNoHealthyMember = takenOut.some(({ reason }) => reason === "no-etcd");
  return lacksOnlyEtcd && !reachesNoHealthyMember;
}

/** Whether at least one API server reaches the host's kubelet, and that kubelet does not keep restarting. */
function kubeletRuns(seen: Observations, host: string): boolean {
  const httpStatuses = [...seen.readings.kubelets.values()].map((byNode) => byNode[host]);
  return httpStatuses.includes(200) && !restartingKubelets(seen).has(host);
}
