// Reads the secret `registryPasswords`, and checks it against the usernames in the stack file's `registries`.
import type { Problem } from "../common/problem";
import { setSecretCommand } from "../common/setSecret";
import { shortLivedLoginReason, useCredentialProvider } from "../facts/registries";
import type { RegistrySpec } from "../schema/registries";
import { namedTextsIn } from "./namedTexts";

/** The passwords of `registries`, by host. */
export type RegistryPasswords = Readonly<Record<string, string>>;

/** Reads the secret `registryPasswords`. Without it, or if it is invalid, there are no passwords. */
export function parseRegistryPasswords(text: string | undefined): RegistryPasswords {
  return namedTextsIn(text) ?? {};
}

/** Reports a user without a password, and a password without a user. No message contains a password. */
export function registryPasswordsProblems(
  registries: readonly RegistrySpec[],
  text: string | undefined,
): Problem[] {
  const setCommand = (host: string): string => setSecretCommand(`registryPasswords ${host}`);
  const secret = namedTextsIn(text);
  if (secret === undefined) {
    const message = `must have a password for each host; remove it, and add each password with ${setCommand("HOST")}`;
    return [{ path: "registryPasswords", message }];
  }
  const missing = registries.flatMap((entry, i) => {
    const { host, username } = entry;
    if (username === undefined || Object.hasOwn(secret, host)) return [];
    // Some registries only issue passwords that expire soon. The fix then advises a credential provider first.
    const whyShortLived = shortLivedLoginReason(entry);
    const fix =
      whyShortLived === undefined
        ? "run"
        : `${whyShortLived}, so ${useCredentialProvider}; or for a short trial, run`;
    const message = `has no password in the secret registryPasswords; ${fix} ${setCommand(host)}`;
    return [{ path: `registries[${i}].username`, message }];
  });
  const unused = Object.keys(secret)
    .filter((key) => !registries.some(({ host, username }) => host === key && username))
    .map((host) => ({
      path: "registryPasswords",
      message: `has a password for ${host}, but registries has no entry with this host and a username; add one, or remove the password`,
    }));
  return [...missing, ...unused];
}
