// Keeps `kubeadm-ha status` from blaming the wrong host. Each failing host names a `Cause`: one of its parts, and what is wrong with it.
// But an etcd member or an API server that accepts connections and cannot work is "sick": it makes its clients fail on healthy hosts.
// The causes that those hosts name are only symptoms, which no repair there would fix.
import { factsOf, isTooSlow, isUp } from "./cluster";
import { restartingKubelets } from "./kubernetesProblems";
import type { Cause, Observations } from "./observations";

/** Leaves out the causes that a sick server may explain. If one of them is real, it shows again once no server is sick. */
export function withoutSymptoms(seen: Observations, causes: readonly Cause[]): readonly Cause[] {
  const isMemberSick = hasSickEtcdMember(seen, causes);
  // A stacked member only serves its own node, so it cannot harm the control plane on other nodes.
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
        // A kubelet that runs has only failed to report that its Node is Ready.
        return harmsKubelets && kubeletRuns(seen, cause.host);
      default:
        return false;
    }
  };
  return causes.filter((cause) => !isSymptom(cause));
}

function hasSickEtcdMember({ answers, cluster }: Observations, causes: readonly Cause[]): boolean {
  // This code stands for a sick member of an etcd that the user manages.
  if (causes.some(({ code }) => code === "existing-member")) return true;
  return cluster.etcd.some((member) => {
    const hasAnswered = factsOf(answers, member.name).etcd !== undefined;
    const acceptsConnections = hasAnswered || isTooSlow(member);
    if (!acceptsConnections) return false;
    const blamedParts = partsBlamedBy(member.name, causes);
    // A member that seems to work is only sick if its host blames etcd itself. Otherwise any fault counts, such as a full disk.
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

/** Whether an API server lacks nothing but etcd, and its host is not known to be cut off from all healthy members. */
function couldUseHealthyMember({ answers }: Observations, { host, code }: Cause): boolean {
  const { apiServerReady, readyApartFromEtcd, takenOut = [] } = factsOf(answers, host);
  const lacksOnlyEtcd =
    code === "lacks-etcd" || apiServerReady === true || readyApartFromEtcd === true;
  const reachesNoHealthyMember = takenOut.some(({ reason }) => reason === "no-etcd");
  return lacksOnlyEtcd && !reachesNoHealthyMember;
}

function kubeletRuns(seen: Observations, host: string): boolean {
  const httpStatuses = [...seen.readings.kubelets.values()].map((byNode) => byNode[host]);
  return httpStatuses.includes(200) && !restartingKubelets(seen).has(host);
}
