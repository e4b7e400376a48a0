# Reads restic's list of snapshots. Each has one path, /NAME, and the tags KIND, bytes-SIZE and cluster-ID (send_file in repository.sh).

# Prints `NAME BYTES RESTIC-ID OWNER` for each copy that is not another cluster's. $own is this cluster's tag. OWNER is `own`, or `unknown`
# for copies from earlier releases of kubeadm-ha, which lack that tag.
# Others may write to the repository, so a copy is left out if its name or size has a form that we do not write.
def copy_lines($own):
  .[] | (.tags | map(select(startswith("cluster-")))[0]) as $cluster
  | select($cluster == null or $cluster == $own)
  | select(.paths[0] | test("\\A(/[\\w-][\\w.-]*)+\\z"))
  | "\(.paths[0][1:]) \(.tags[] | select(test("\\Abytes-[0-9]+\\z"))[6:]) \(.id) \(if $cluster then "own" else "unknown" end)";
