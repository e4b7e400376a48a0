// Lets `kubeadm-ha repair` warn of lost files. A repair never touches a pod's volumes. But Kubernetes evicts the pods of a node that is
// down for five minutes, and as soon as the kubelet works again, it deletes their `emptyDir` volumes.
import { ignoreFailure } from "../../../config/common/failure";
import type { HostSpec } from "../../../config/schema/spec";
import type { Diagnosis } from "../../shared/health/diagnosis";
import { onFirstWorkingHost } from "../../shared/hosts/firstHost";
import { controlPlanesToAsk, type RepairContext } from "./context";

interface PodList {
  readonly items: readonly { metadata: { uid: string; deletionTimestamp?: string } }[];
}

/** Returns the pods that will lose files in an `emptyDir`, as `namespace/name`. Without the API, all pods with such files count. */
export async function lostEmptyDirs(
  context: RepairContext,
  { emptyDirs }: Diagnosis,
): Promise<readonly string[]> {
  if (emptyDirs.size === 0) return [];
  const { hosts, patient } = context;
  const API_PATH = `/api/v1/pods?fieldSelector=spec.nodeName%3D${patient.name}`;
  const read = ({ name }: HostSpec): Promise<string> =>
    hosts.run(name, "read-object", { API_PATH }, AbortSignal.timeout(15_000));
  const answer = await onFirstWorkingHost(controlPlanesToAsk(context), read).catch(ignoreFailure);
  const pods = answer?.printed ? (JSON.parse(answer.printed) as PodList).items : [];
  // A pod keeps its files if the API still has it, and it is not being deleted.
  const survivingUids = new Set(
    pods.flatMap(({ metadata }) => (metadata.deletionTimestamp === undefined ? metadata.uid : [])),
  );
  return [...emptyDirs].flatMap(([uid, pod]) => (survivingUids.has(uid) ? [] : [pod])).sort();
}
