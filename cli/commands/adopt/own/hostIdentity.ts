// Asks the hosts of a stack file which cluster they belong to, and the control plane nodes for their keys. `kubeadm-ha adopt` rebuilds a
// lost state from the answers.
import { asFailure, Failure } from "../../../../config/common/failure";
import { hostEntriesOf, type HostEntry } from "../../../../config/facts/topology";
import { pkiFileNamesOf, ownKeyNames } from "../../../../config/sources/ownKeys";
import { markerIn, type Marker } from "../../../shared/hosts/marker";
import { forAllHosts } from "../../../shared/hosts/pool";
import { sectionsIn } from "../../../shared/hosts/sections";
import { StackHosts } from "../../../shared/hosts/stackHosts";
import type { Stack } from "../../../shared/project/stack";

/** What a host of the stack file knows of its cluster. */
export interface HostIdentity extends HostEntry {
  /** `undefined` on a new or reinstalled machine. */
  readonly marker: Marker | undefined;
  /** The output of the step `read-identity`, which is divided into named sections, such as `marker`. Some sections are secret. */
  readonly sections: ReadonlyMap<string, string>;
}

/** The time that one host has to answer. */
const timeLimitMs = 120_000;

/**
 * Asks all hosts of the stack file, except those whose entry has `gone: true`.
 *
 * @throws Failure if a host does not answer.
 */
export function readIdentities(
  stack: Pick<Stack, "settings" | "sshPrivateKey">,
): Promise<readonly HostIdentity[]> {
  const hosts = new StackHosts(stack);
  return forAllHosts(hostEntriesOf(stack.settings.spec), async (entry) => {
    const { name, address } = entry.host;
    // The step prints these files of /etc/kubernetes/pki.
    const files =
      entry.role === "control-plane"
        ? [...ownKeyNames.flatMap(pkiFileNamesOf), "apiserver.crt"]
        : [];
    const parameters = { ADDRESS: address, FILES: files.join(" ") };
    const printed = await hosts
      .run(name, "read-identity", parameters, AbortSignal.timeout(timeLimitMs))
      .catch((error: unknown) => {
        if (!asFailure(error).isUnreachable) throw error;
        throw new Failure(asFailure(error).message, {
          fix: "start the host, or correct its entry; if it is lost for good, set `gone: true` there",
        });
      });
    const sections = sectionsIn(printed);
    return { ...entry, marker: markerIn(sections.get("marker")), sections };
  });
}
