/** Maps a resource's name in etcd's keys to its name in the API, where the two differ. */
export const apiNameByStoredName: ReadonlyMap<string, string> = new Map([
  ["minions", "nodes"],
  ["controllers", "replicationcontrollers"],
  ["ingress", "ingresses"],
  ["services/specs", "services"],
  ["services/endpoints", "endpoints"],
]);
