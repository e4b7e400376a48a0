// `kubeadm-ha kubeconfig --user NAME` issues a client certificate for a person. This file checks the options and prepares the request.
import { issuerConfiguration } from "../../../components/render/keys/issuedKubeconfigs";
import type { Values } from "../../../components/steps/steps";
import { shellQuote } from "../../../components/text/assignments";
import { Failure } from "../../../config/common/failure";
import { endpointText } from "../../../config/facts/topology";
import type { HostAddress, NamedSpec } from "../../../config/schema/spec";
import { secondsIn } from "../../shared/terminal/timeSpan";

/** Whom a certificate is for, and for how long. */
export interface Person {
  readonly user: string;
  readonly groups: readonly string[];
  readonly seconds: number;
}

/** The options that describe a {@link Person}. */
export interface PersonOptions {
  readonly user?: string | undefined;
  readonly group?: readonly string[] | undefined;
  readonly ttl?: string | undefined;
}

/** How long a person's certificate is valid without `--ttl`. */
export const defaultTtl = "24h";

/**
 * The users and groups of Kubernetes, kubeadm and kubeadm-ha, which no person may get. A certificate cannot be revoked, so access only
 * ends when the name loses its rights. For these names that is impossible, or would break the cluster.
 */
const reserved = /^(system:|kubeadm:|kubeadm-ha[:-]|kube-apiserver|kubernetes-(super-)?admin$)/;

/** Checks the options. @returns `undefined` if they ask for the administrator's kubeconfig. @throws Failure if they are wrong. */
export function personOf({ user, group = [], ttl }: PersonOptions): Person | undefined {
  if (user === undefined) {
    if (group.length === 0 && ttl === undefined) return undefined;
    throw new Failure("--group and --ttl are for a person's kubeconfig", "add --user NAME");
  }
  checkName("--user", user);
  group.forEach((name) => checkName("--group", name));
  const seconds = secondsIn(ttl ?? defaultTtl, "--ttl");
  if (seconds < 60 || seconds > 365 * 86_400) {
    throw new Failure(`--ttl ${ttl ?? ""}: must be from 1m to 365d`);
  }
  return { user, groups: [...new Set(group)], seconds };
}

function checkName(option: string, name: string): void {
  // kubeadm reads groups as CSV, so a comma would begin another group. X.509 allows 64 characters.
  if (!/^[^\p{C},"]{1,64}$/u.test(name) || name !== name.trim()) {
    throw new Failure(
      `${option} ${JSON.stringify(name)}: a name has 1 to 64 characters, without commas, double quotes, control characters, or spaces at its ends`,
    );
  }
  if (reserved.test(name)) {
    throw new Failure(
      `${option} ${name}: this name belongs to the cluster itself, and nobody could take its rights away from the certificate`,
      "choose a name of your own, and bind a role to it, such as cluster-admin",
    );
  }
}

/** Returns the parameters of the step `issue-kubeconfig`. The last argument is the control plane node on which the step runs. */
export function issueParameters(
  { user, groups, seconds }: Person,
  spec: NamedSpec,
  { address }: HostAddress,
): Values<"issue-kubeconfig"> {
  const { version } = spec.kubernetes;
  const issuer = { address, version, clusterName: spec.name, endpoint: endpointText(spec) };
  return {
    PERSON: user,
    PERSON_GROUPS: groups.join(","),
    VALID_SECONDS: String(seconds),
    KUBEADM_CONFIG: issuerConfiguration(issuer),
  };
}

/** Returns what the administrator must know when handing out the kubeconfig: its expiry, and how to grant rights. */
export function adviceFor({ user, groups }: Person, expires: Date): string {
  const [group] = groups;
  const subject = group === undefined ? `--user=${shellWord(user)}` : `--group=${shellWord(group)}`;
  const name = `${(group ?? user).toLowerCase().replace(/[^a-z0-9]+/g, "-")}-view`;
  const binding = `${name.replace(/^-+/, "")} --clusterrole=view ${subject}`;
  return `The certificate of ${user} is valid until ${expires.toISOString().replace(/\.\d+/, "")}, and cannot be revoked.
Its rights come from the bindings of ${group === undefined ? "this user" : "this user and its groups"}; delete these to end its access. To let it read one namespace:
  kubectl create rolebinding ${binding} --namespace=default
Or, to let it read the whole cluster:
  kubectl create clusterrolebinding ${binding}
`;
}

function shellWord(text: string): string {
  return /^[\w@:.-]+$/.test(text) ? text : shellQuote(text);
}
