// The advice for a PersistentVolumeClaim whose directory is gone from its node. A run, `plan`, `status` and `volumes list` all give it.

/** The fix once it is known that no other node has the data. */
export const lostVolumeFix: string =
  "restore the volume's backup, or delete the claim and its pods to start with an empty volume: kubeadm-ha/docs/operate/volume-backups.md#a-claim-without-its-directory";

/** The fix if only the claim's own node was asked. A restore of etcd may have undone the volume's move to another node. */
export const missingVolumeFix: string = `see with \`kubeadm-ha volumes list\` whether another node has the data; otherwise ${lostVolumeFix}`;
