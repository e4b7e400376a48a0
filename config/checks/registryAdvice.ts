import type { Objection } from "../common/failure";
import { setSecretCommand } from "../common/setSecret";
import {
  registryEntryFor,
  isDockerHubAlias,
  shortLivedLoginReason,
  useCredentialProvider,
  type ImageSources,
} from "../facts/registries";
import type { RegistrySpec } from "../schema/registries";

/** Warns of entries in the setting `registries` that are valid, but do not do what they seem to. */
export function registryAdvice(sources: ImageSources): readonly Objection[] {
  return sources.registries.flatMap((entry, i) => [
    ...aliasAdvice(entry, `registries[${i}]`, sources),
    ...expiryAdvice(entry, `registries[${i}]`),
  ]);
}

/**
 * Warns of an entry whose host is an alias of Docker Hub, such as `index.docker.io`. For Docker Hub's images, containerd only uses the
 * entry of `docker.io`.
 *
 * @param path the entry's place in the stack file, for the message.
 */
function aliasAdvice(
  entry: RegistrySpec,
  path: string,
  { registries, mirror }: ImageSources,
): Objection[] {
  const { host, username, mirrors } = entry;
  const mirrorUrls = [...registries.flatMap((other) => other.mirrors ?? []), mirror.images ?? ""];
  // A mirror gets its CA and its login from the entry for the host in its URL. An entry that only serves this purpose may have an alias.
  const isForMirror =
    mirrors === undefined && mirrorUrls.some((url) => registryEntryFor(url, registries) === entry);
  if (!isDockerHubAlias(host) || isForMirror) return [];
  const change = registries.some((other) => other.host === "docker.io")
    ? "merge this entry into that of docker.io"
    : `set ${path}.host to docker.io`;
  // Passwords are stored by the registry's host, so the password must move to the new name too.
  const passwordFix = `; then run ${setSecretCommand("registryPasswords docker.io")} and \`${removePasswordCommand(host)}\``;
  return [
    {
      problem: `${path}.host is ${host}, but Docker Hub's images, such as nginx, belong to docker.io. They use neither the mirrors nor the login of this entry.`,
      fix: `${change}${username === undefined ? "" : passwordFix}`,
    },
  ];
}

/** Warns of an entry whose password is a cloud's short-lived token. The fix is a credential provider for the kubelets. */
function expiryAdvice(entry: RegistrySpec, path: string): Objection[] {
  const expiry = shortLivedLoginReason(entry);
  if (expiry === undefined) return [];
  return [
    {
      problem: `${path} has a login that will stop working: ${expiry}, and kubeadm-ha does not renew it. Nodes then cannot pull images from ${entry.host}.`,
      fix: `${useCredentialProvider}; then run \`${removePasswordCommand(entry.host)}\``,
    },
  ];
}

function removePasswordCommand(host: string): string {
  return `pulumi config rm --path 'registryPasswords["${host}"]'`;
}
