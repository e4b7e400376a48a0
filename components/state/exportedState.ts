// Reads what `pulumi stack export` prints: a copy of the state, in which the stack's secrets provider has encrypted all secrets.
import { failureText } from "../../config/common/failure";

interface ExportedState {
  readonly deployment?: {
    readonly secrets_providers?: { readonly type?: string };
    readonly resources?: readonly { readonly outputs?: { readonly stdout?: unknown } }[];
  } | null;
}

/** Whether a step in the copy has printed this text. */
export function hasPrinted(state: string, printed: string): boolean {
  const { deployment } = JSON.parse(state) as ExportedState;
  return deployment?.resources?.some(({ outputs }) => outputs?.stdout === printed) ?? false;
}

/**
 * Warns if Pulumi Cloud holds the key of the state's secrets. A copy of the state is then useless once the stack is deleted there.
 *
 * @returns the warning with its fix; `undefined` if the key of the state's secrets outlives the stack.
 */
export function stateCopyWarning(state: string): string | undefined {
  const { deployment } = JSON.parse(state) as ExportedState;
  // The provider `service` is Pulumi Cloud.
  if (deployment?.secrets_providers?.type !== "service") return undefined;
  return failureText(
    "Pulumi Cloud encrypts this stack's secrets with a key that belongs to the stack. Once the stack is deleted there, this copy of the state cannot be imported, and the keys of the cluster's CAs in it are lost.",
    "run `pulumi stack change-secrets-provider passphrase`, keep the passphrase in a safe place, and run `kubeadm-ha backup`",
  );
}
