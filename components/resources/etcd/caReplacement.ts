// Replaces the CA of an external etcd whose CA key is lost. The stack never copies that key to a host. So when Pulumi's state is lost, and
// a new stack takes the cluster over, the new stack has to generate another CA.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { HostEntry } from "../../../config/facts/topology";
import { runStep, type StepOptions } from "../../engine/command";
import { runError } from "../../engine/plainError";
import type { StackState } from "../../state/state";
import type { Host } from "../hosts/host";
import type { Authority } from "../pki/certificates";
import type { EtcdPki } from "./etcdPki";

/** What {@link replaceEtcdCa} needs. */
export interface CaReplacementArgs {
  /** Whether the stack has taken the cluster over, or is about to. */
  readonly isAdopted: boolean;
  /** The stack's CA for etcd. */
  readonly authority: Authority;
  /** The certificates that `authority` has issued for the members and the API servers. */
  readonly pki: EtcdPki;
  readonly state: StackState;
  /** etcd's members, followed by the control plane nodes. */
  readonly hosts: readonly Host[];
  /** The entries with `gone: true`. */
  readonly lostHosts: readonly HostEntry[];
  /** The resources after which the API's endpoint accepts connections. */
  readonly endpointReady: readonly pulumi.Resource[];
  readonly parent: pulumi.Resource;
}

/**
 * Gives a running external etcd the stack's new CA, in three rounds over all hosts, one host at a time:
 *
 * 1. Each host trusts both CAs.
 * 2. Each host gets certificates of the new CA.
 * 3. Each host drops the previous CA.
 *
 * etcd and the API server read their trusted CAs only at their start, so the first and the last round restart them. Afterwards the hosts
 * are as the ordinary steps expect them, so those steps need no special case.
 *
 * @returns the last Command; `undefined` for a stack that has never replaced a CA.
 * @throws RunError if a host in maintenance would be left with the previous CA.
 */
export function replaceEtcdCa(args: CaReplacementArgs): remote.Command | undefined {
  const { authority, pki, state, parent } = args;
  // A CA that the user has provided has no `resource`, and needs no replacement.
  const hasGeneratedCa = authority.resource !== undefined;
  // The step `etcd-check-members` runs after the replacement, so the state only has that step once the replacement is over.
  const hasFinished = state.has("etcd-check-members");
  const isDue = args.isAdopted && hasGeneratedCa && !hasFinished;
  // After the replacement, the steps are still declared for the hosts that ran them. Otherwise the next run would show their deletion.
  // They do nothing on a host that has the new CA.
  const hosts = args.hosts.filter((host) => isDue || state.has(`${host.name}-drop-etcd-ca`));
  if (isDue) refuseMaintenance(hosts);

  let last: remote.Command | undefined;
  const optionsOfNextStep = (): StepOptions => ({
    parent,
    // The first step waits for the preparation of all hosts, so that a failure there ends the run before any certificate has changed.
    dependsOn: last ? [last] : [...hosts.map(({ prepared }) => prepared), ...args.endpointReady],
    // After the replacement, new parameters (the Command's `stdin`) must not run these steps again.
    ...(!isDue && { options: { ignoreChanges: ["stdin"] } }),
  });
  const commonParameters = (host: Host) =>
    ({
      ROLE: host.role === "etcd" ? "etcd" : "control-plane",
      ETCD_CA_CERTIFICATE: authority.certificate,
    }) as const;
  // The first and the last round run the same script. `suffix` ends the resource's name, and so tells the two apart.
  const setTrustedCas = (
    host: Host,
    suffix: "trust-etcd-ca" | "drop-etcd-ca",
    previousCa: "keep" | "drop",
  ): remote.Command =>
    runStep(host, "trust-etcd-ca", {
      resource: suffix,
      parameters: {
        ...commonParameters(host),
        ADDRESS: host.address,
        FORMER: previousCa,
        GONE: args.lostHosts.map(({ host: { address } }) => address).join(" "),
      },
      ...optionsOfNextStep(),
    });
  const { certificate, key } = pki.apiServerClient;
  const reissueCertificates = (host: Host): remote.Command =>
    runStep(host, "certificates-reissued", {
      parameters: {
        ...(host.role === "etcd"
          ? pki.hostCertificates(host.name)
          : { CLIENT_CERTIFICATE: certificate, CLIENT_KEY: key }),
        ...commonParameters(host),
      },
      ...optionsOfNextStep(),
      secret: true,
    });

  for (const host of hosts) last = setTrustedCas(host, "trust-etcd-ca", "keep");
  for (const host of hosts) last = reissueCertificates(host);
  for (const host of hosts) last = setTrustedCas(host, "drop-etcd-ca", "drop");
  return last;
}

function refuseMaintenance(hosts: readonly Host[]): void {
  const unavailable = hosts.find(({ mode }) => mode === "maintenance");
  if (unavailable === undefined) return;
  throw runError(
    `etcd's CA cannot be rotated while ${unavailable.name} is in maintenance, because that host would be cut off from etcd`,
    `bring ${unavailable.name} back and remove \`maintenance: true\`, or switch it off for good and set \`gone: true\``,
  );
}
