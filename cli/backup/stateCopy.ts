/** The part of `pulumi stack export` that says who has the key of its secrets. */
interface ExportedState {
  readonly deployment?: { readonly secrets_providers?: { readonly type?: string } };
}

/**
 * Why a copy of Pulumi's state may be useless on the day when it is needed.
 *
 * @param state what `pulumi stack export` prints.
 * @returns the warning with its fix; `undefined` if the key of the state's secrets outlives the stack.
 */
export function stateCopyWarning(state: string): string | undefined {
  const { deployment } = JSON.parse(state) as ExportedState;
  if (deployment?.secrets_providers?.type !== "service") return undefined;
  return (
    "Pulumi Cloud encrypts this stack's secrets with a key that belongs to the stack. Once the stack is deleted there, this copy of the state cannot be imported, and the keys of the cluster's CAs in it are lost.\n" +
    "  fix: run `pulumi stack change-secrets-provider passphrase`, keep the passphrase in a safe place, and run this command again"
  );
}
