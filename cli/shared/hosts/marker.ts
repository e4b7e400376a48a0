/** The marker file that kubeadm-ha leaves on each host: the id of the host's cluster, and its name and role there. */
export interface Marker {
  readonly cluster: string;
  readonly name: string;
  readonly role: string;
}

/** Reads the section `marker` of the step `read-identity`. */
export function markerIn(text: string | undefined): Marker | undefined {
  if (text === undefined) return undefined;
  const field = (key: string): string =>
    new RegExp(`^${key}=([\\w.-]+)$`, "m").exec(text)?.[1] ?? "";
  return { cluster: field("cluster"), name: field("name"), role: field("role") };
}
