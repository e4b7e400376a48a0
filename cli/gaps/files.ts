// Whether a host can fetch a package's file or an archive of etcd.
import { unchecked, type Finding } from "./finding";
import type { HostProbe } from "./hostProbe";

/** @returns `undefined` if the server has the archive. */
export async function archiveFinding(host: HostProbe, url: string): Promise<Finding | undefined> {
  const { status, reason } = await host.get(url);
  if (status === 200 || status === 206) return undefined;
  if (reason.startsWith("openssl ")) return unchecked(`etcd's archives, because ${reason}`);
  return status === 0 || status >= 500
    ? { kind: "source", problem: `${new URL(url).origin} cannot be used: ${reason}` }
    : { kind: "archive", problem: `the archive ${url} is missing (${reason})` };
}

/**
 * Compares a package's file with its entry in the index. apt may have a proxy or a login of its own, so a refusal proves nothing.
 *
 * @param entry the URL and the size.
 */
export async function packageFileFinding(
  host: HostProbe,
  entry: string,
): Promise<Finding | undefined> {
  const [url = "", size] = entry.split(" ");
  if (!/^https?:/.test(url)) return unchecked("the files of packages that do not come by HTTP");
  const answer = await host.get(url);
  if (answer.status === 404)
    return { kind: "package", problem: `${url} is in the index, but the file is missing` };
  if (answer.status !== 200 && answer.status !== 206)
    return unchecked(`the packages' files at ${new URL(url).origin}: ${answer.reason}`);
  const found = answer.header("content-range")?.split("/")[1] ?? answer.header("content-length");
  if (found === undefined || found === size) return undefined;
  return { kind: "package", problem: `${url} has ${found} bytes, and the index says ${size}` };
}
