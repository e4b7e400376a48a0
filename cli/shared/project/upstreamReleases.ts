/**
 * Asks the Kubernetes project for the newest release of a minor version, such as 37. `kubeadm upgrade plan` asks the same server.
 * KUBEADM_HA_RELEASES_URL can name a mirror of that server.
 *
 * @returns `undefined` without a usable answer in time.
 */
export async function newestUpstreamRelease(
  minorVersion: number,
  timeoutMilliseconds: number,
): Promise<string | undefined> {
  const server = process.env["KUBEADM_HA_RELEASES_URL"] || "https://dl.k8s.io/release";
  try {
    const response = await fetch(`${server.replace(/\/$/, "")}/stable-1.${minorVersion}.txt`, {
      signal: AbortSignal.timeout(timeoutMilliseconds),
    });
    const release = new RegExp(String.raw`^v(1\.${minorVersion}\.(0|[1-9]\d{0,3}))$`);
    return release.exec((await response.text()).trim())?.[1];
  } catch {
    // Many sites have no internet access, and all callers can do without the answer.
    return undefined;
  }
}
