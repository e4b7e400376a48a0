// Checks, before a run, whether a host can fetch a package's file or an archive of etcd. The requests are sent from the host itself.
// `kubeadm-ha plan --live` and `kubeadm-ha upgrade` report the findings.
import type { Spec } from "../../../config/schema/spec";
import { unchecked, type DownloadFinding } from "./finding";
import type { HostProbe } from "./hostProbe";

/** Asks for an archive of etcd. @returns `undefined` if the server has it. */
export async function archiveFinding(
  host: HostProbe,
  url: string,
): Promise<DownloadFinding | undefined> {
  // The host asks only for the file's first byte, so success may be 206.
  const { status, reason, isDoubtful } = await host.get(url);
  if (status === 200 || status === 206) return undefined;
  if (isDoubtful) return unchecked(`etcd's archives at ${new URL(url).origin}: ${reason}`);
  return status === 0
    ? { kind: "source", problem: `${new URL(url).origin} cannot be used: ${reason}` }
    : {
        kind: "archive",
        problem: `the archive ${url} is missing (${reason})`,
        isAbsent: status === 404,
      };
}

/**
 * Checks that a package's file exists, and has the size that apt's index gives. apt may have a proxy or a login that our request lacks,
 * so a bad answer may be our fault. It is therefore only reported as a problem if our requests can read the mirror's index.
 *
 * @param entry the file's URL and its size in bytes, separated by a space.
 * @returns `undefined` if the file is there.
 */
export async function packageFileFinding(
  host: HostProbe,
  entry: string,
  { mirror: { apt } }: Spec,
): Promise<DownloadFinding | undefined> {
  const [url = "", size] = entry.split(" ");
  if (!/^https?:/.test(url) || !URL.canParse(url))
    return unchecked("the files of packages that do not come by HTTP");
  const { origin, username, password } = new URL(url);
  const uncheckedBecause = (why: string): DownloadFinding =>
    unchecked(`the packages' files at ${origin}: ${why}`);
  if (username || password) return uncheckedBecause("their address has a login");
  const answer = await host.get(url);
  const isThere = answer.status === 200 || answer.status === 206;
  if (!isThere && answer.status !== 404) return uncheckedBecause(answer.reason);
  // The answer for the first byte has the whole size in its header, as in `Content-Range: bytes 0-0/4711`.
  const actualSize =
    answer.header("content-range")?.split("/")[1] ?? answer.header("content-length");
  if (isThere && (actualSize === undefined || actualSize === size)) return undefined;
  // The file is missing, or has another size. A redirect may have led to a login page, whose size proves nothing.
  const mayBeLoginPage = isThere && answer.url !== url;
  const isConclusive = !mayBeLoginPage && apt !== undefined && (await canReadIndex(host, apt));
  if (!isConclusive) return uncheckedBecause("the server may want a login that only apt has");
  const problem = isThere
    ? `${url} has ${actualSize} bytes, and the index says ${size}`
    : `${url} is in the index, but the file is missing`;
  return { kind: "package", problem };
}

/** Whether the apt mirror gives its index to a request without apt's proxy and login. A real index has a list of checksums. */
async function canReadIndex(
  host: HostProbe,
  { url, suite }: NonNullable<Spec["mirror"]["apt"]>,
): Promise<boolean> {
  // A suite that ends with `/` is a flat repository, which has no directory `dists`.
  const path = `/${suite.endsWith("/") ? "" : "dists/"}${suite}/`.replaceAll(/\/+/g, "/");
  const answers = await Promise.all(
    ["InRelease", "Release"].map((name) => host.get(url.replace(/\/$/, "") + path + name)),
  );
  return answers.some(({ status, body }) => status === 200 && /(MD5Sum|SHA\d+):/.test(body));
}
