// Checks the hosts of a stack file that is not written yet, so that the user learns now what would stop the first `pulumi up`.
import { preflightProgram } from "../../../components/programs/bundle";
import { stepInput, withSudo } from "../../../components/programs/stepCommand";
import { warningsIn } from "../../../components/programs/warnings";
import { firewallAdvice } from "../../../components/render/hosts/firewallAdvice";
import { preflightParameters } from "../../../components/render/hosts/requirements";
import {
  suspectedConflicts,
  type CheckedHost,
} from "../../../components/resources/hosts/conflicts";
import { failureText } from "../../../config/common/failure";
import { ipv6AddressOf } from "../../../config/facts/dualStack";
import { specWithOverrides } from "../../../config/facts/ownSettings";
import { adoptionDigestOf, hostEntriesOf, hostsOf } from "../../../config/facts/topology";
import type { StackSettings } from "../../../config/settings/stackSettings";
import { loginOf } from "../../../config/sources/logins";
import { forAllHosts } from "../hosts/pool";
import { cannotConnect, type SshRoute, type Connections } from "./connections";

/** What the preflight checks have found. Each text names its host. */
export interface PreflightFindings {
  /** The problems at which `pulumi up` would stop. */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}

/**
 * Runs the preflight checks of the first `pulumi up` on all hosts. The checks change nothing.
 *
 * @param route the key and the jump host for the logins.
 * @param names the hosts to check. Default: all.
 * @throws Failure if a host cannot be reached.
 */
export async function preflight(
  settings: StackSettings,
  route: SshRoute,
  connections: Connections,
  names?: readonly string[],
): Promise<PreflightFindings> {
  const { adopt } = settings.spec;
  // `suspectedConflictLines` is empty in the first round of checks. The second round, below, names conflicts that the host must confirm.
  const checkHost = async (
    host: Omit<CheckedHost, "printed">,
    suspectedConflictLines: string,
  ): Promise<PreflightResult> => {
    const { name, address, role } = host;
    const login = loginOf(settings, name);
    const entry = hostsOf(settings.spec).find((candidate) => candidate.name === name) ?? host;
    const roleParameters = preflightParameters(role, specWithOverrides(settings.spec, entry));
    const parameters = {
      HOST_NAME: name,
      ADDRESS: address,
      ROLE: role,
      // A new cluster has no id yet. No host's marker has the id "new", so a host that belongs to any cluster is refused.
      CLUSTER_ID: adopt?.clusterId ?? "new",
      ...roleParameters,
      SUSPECTED: roleParameters.SUSPECTED + suspectedConflictLines,
      IPV6_ADDRESS: ipv6AddressOf(entry),
      // `ADOPT` is only set for an adoptee. With this digest, steps check that the host is still as `kubeadm-ha adopt` has read it.
      ADOPT: adoptionDigestOf(settings.spec, name),
    };
    // The script's first line starts sudo. Root's bash then reads the parameters and the checks.
    const script =
      withSudo(name, login.user) +
      stepInput("preflight", parameters) +
      preflightProgram(parameters);
    const { code, stdout, stderr } = await connections.run(route, login, script);
    if (code === 255) throw cannotConnect(route, login, stderr);
    const problem =
      code === 0 ? undefined : stderr.trim() || `${name}: preflight ended with ${code}`;
    return { name, address, role, printed: stdout, problem };
  };
  const entries = hostEntriesOf(settings.spec).filter(
    ({ host }) => names?.includes(host.name) ?? true,
  );
  const firstResults = await forAllHosts(entries, ({ host, role }) =>
    checkHost({ ...host, role }, ""),
  );
  // Some conflicts, such as two hosts with one hostname, only show when the hosts' answers are compared. A host that may have a conflict
  // is checked again, and told what to look for.
  const conflicts = suspectedConflicts(firstResults);
  const results = await forAllHosts(firstResults, async (result) => {
    const suspected = conflicts.get(result.name);
    return suspected === undefined ? result : checkHost(result, suspected);
  });
  return {
    problems: results.flatMap(({ problem }) => problem ?? []),
    warnings: results
      .flatMap((host) => warningsIn(host.printed).concat(firewallAdvice(host, settings.spec) ?? []))
      .concat(
        sharedHostKeyWarnings(
          settings,
          entries.map(({ host }) => host.name),
        ),
      ),
  };
}

/** Warns of each checked host that has the SSH host key of another host, as clones do. Of such hosts, an unchecked one keeps its key. */
function sharedHostKeyWarnings(settings: StackSettings, checked: readonly string[]): string[] {
  const unchecked = hostsOf(settings.spec).flatMap(({ name }) =>
    checked.includes(name) ? [] : name,
  );
  const firstHostByKey = new Map<string | undefined, string>();
  return [...unchecked, ...checked].flatMap((name) => {
    const { hostKey } = loginOf(settings, name);
    const first = firstHostByKey.getOrInsert(hostKey, name);
    if (hostKey === undefined || first === name || !checked.includes(name)) return [];
    return failureText(
      `${name}: has the same SSH host key as ${first}, so each can pose as the other`,
      `run there as root: rm /etc/ssh/ssh_host_*; ssh-keygen -A; systemctl restart ssh. Then replace the key of ${name} in its ssh.hostKey and in your known_hosts`,
    );
  });
}

interface PreflightResult extends CheckedHost {
  /** Why the host has failed its checks; `undefined` if it has passed. */
  readonly problem: string | undefined;
}
