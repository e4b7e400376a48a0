import { setSecretCommand } from "../common/setSecret";
import {
  registryEntryFor,
  isDockerHubAlias,
  shortLivedLoginReason,
  useCredentialProvider,
  type ImageSources,
} from "../facts/registries";
import type { RegistrySpec } from "../schema/registries";

/** Warns of entries of `registries` that are valid, and do not do what they seem to. */
export function registryAdvice(sources: ImageSources): readonly string[] {
  return sources.registries.flatMap((entry, i) => [
    ...aliasAdvice(entry, `registries[${i}]`, sources),
    ...expiryAdvice(entry, `registries[${i}]`),
  ]);
}

/** Warns of an entry for another name of Docker Hub, such as `index.docker.io`, which containerd does not use for its images. */
function aliasAdvice(
  entry: RegistrySpec,
  path: string,
  { registries, mirror }: ImageSources,
): string[] {
  const { host, username, mirrors } = entry;
  const mirrorUrls = [...registries.flatMap((other) => other.mirrors ?? []), mirror.images ?? ""];
  // An entry with such a name is right if it only supplies the CA and the login of a mirror, which finds its entry by the name in its URL.
  const isForMirror =
    mirrors === undefined && mirrorUrls.some((url) => registryEntryFor(url, registries) === entry);
  if (!isDockerHubAlias(host) || isForMirror) return [];
  const change = registries.some((other) => other.host === "docker.io")
    ? "merge this entry into that of docker.io"
    : `set ${path}.host to docker.io`;
  const passwordFix = `; then run ${setSecretCommand("registryPasswords docker.io")} and \`${removePasswordCommand(host)}\``;
  return [
    `${path}.host is ${host}, but Docker Hub's images, such as nginx, belong to docker.io. They use neither the mirrors nor the login of this entry.\n  fix: ${change}${username === undefined ? "" : passwordFix}`,
  ];
}

function expiryAdvice(entry: RegistrySpec, path: string): string[] {
  const expiry = shortLivedLoginReason(entry);
  if (expiry === undefined) return [];
  return [
    `${path} has a login that will stop working: ${expiry}, and kubeadm-ha does not renew it. Nodes then cannot pull images from ${entry.host}.\n  fix: ${useCredentialProvider}; then run \`${removePasswordCommand(entry.host)}\``,
  ];
}

function removePasswordCommand(host: string): string {
  return `pulumi config rm --path 'registryPasswords["${host}"]'`;
}
