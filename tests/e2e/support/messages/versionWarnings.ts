/** An output without the warnings about the lab's release of Kubernetes, which depend on today's date. */
export function withoutVersionWarnings(output: string): string {
  return output.replace(/^ *warning: Kubernetes 1\.\d+.*\n *fix: .*\n?/gm, "");
}
