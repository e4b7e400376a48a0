/** The folders of components/scripts, from the lowest floor upward. docs/develop/architecture.md says what each is for. */
export const floors: readonly (readonly string[])[] = [
  ["lib"],
  ["os", "inspection"],
  ["host"],
  ["api", "containerd", "guard"],
  ["etcd", "network", "load-balancer", "turns", "volumes", "preflight", "roster"],
  ["node", "addons", "backup"],
  ["smoke-test"],
  ["control-plane"],
  ["keys"],
  ["cluster", "repair", "conversion"],
  ["steps", "launch"],
];

export function folderOf(path: string): string {
  return path.split("/")[0] ?? "";
}

/** A script in a folder without a floor gets NaN, which is neither above nor below any other. */
export function floorOf(path: string): number {
  const floor = floors.findIndex((folders) => folders.includes(folderOf(path)));
  return floor < 0 ? NaN : floor;
}
