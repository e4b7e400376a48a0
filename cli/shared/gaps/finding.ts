// The result of checking one download before a run, as `kubeadm-ha plan --live` and `kubeadm-ha upgrade` do.

/** Why a host cannot get a package, an image or an archive, or why that could not be checked. */
export interface DownloadFinding {
  /** `source` is a server that fails as a whole, and `conflict` an installation that apt refuses. */
  readonly kind: "source" | "package" | "conflict" | "image" | "archive" | "unchecked";
  /** What is wrong, in equal words for all hosts and downloads that have this cause. */
  readonly problem: string;
  /** Whether the server works, and only says that it has no such image or archive. */
  readonly isAbsent?: boolean;
}

/** The words that begin a line about something that could not be checked. */
export const uncheckedLabel = "not checked: ";

/** The finding about something that could not be checked. */
export function unchecked(problem: string): DownloadFinding {
  return { kind: "unchecked", problem };
}
