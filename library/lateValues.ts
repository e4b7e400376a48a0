/** The kinds of settings that a preview need not know: those that a new machine or load balancer only gets when it is created. */
export type LateKind = "address" | "ipv6Address" | "hostKey" | "machineId";

const anyHost = String.raw`(controlPlanes|workers|etcd\.hosts|(l|formerL)oadBalancer\.hosts)\[\d*\]`;

const paths: readonly (readonly [LateKind, RegExp])[] = [
  ["address", new RegExp(String.raw`^${anyHost}\.(address|ssh\.host)$`)],
  ["address", /^(endpoint|(l|formerL)oadBalancer\.(endpoint|virtualIp)|ssh\.bastion\.host)$/],
  ["address", /^monitoring\.scrapers\[\d*\]$/],
  ["ipv6Address", /^(controlPlanes|workers)\[\d*\]\.ipv6Address$/],
  ["hostKey", new RegExp(String.raw`^(${anyHost}\.ssh|ssh\.bastion)\.hostKey$`)],
  ["machineId", new RegExp(String.raw`^${anyHost}\.machineId$`)],
];

/**
 * Which kind of late value a setting is; `undefined` if a preview must know it.
 *
 * @param path such as `controlPlanes[0].address`, or `controlPlanes[].address` for any entry.
 */
export function lateKindOf(path: string): LateKind | undefined {
  return paths.find(([, pattern]) => pattern.test(path))?.[0];
}
