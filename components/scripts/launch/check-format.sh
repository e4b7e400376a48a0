# Refuses a step of an older kubeadm-ha, which would misread or overwrite what this release has stored on the host. The script is installed
# with the line FORMAT=<number> in front, the version of the stored data. Older releases call this script, so its path, its arguments and
# its exit code 3 must never change. Callers hide its standard error, so the refusal goes to standard output.
# usage: bash check-format CALLERS_FORMAT [CLUSTER_ID]
: "${FORMAT:?}"
marker=/var/lib/kubeadm-ha/marker

# The check passes unless this host's format is newer than the caller's. Only digits may enter the arithmetic.
((FORMAT > ${1//[^0-9]/})) || exit 0
# A step of another cluster passes too. Such a step leaves this host alone anyway, and a refusal would keep Pulumi from deleting the step.
[[ -z ${2:-} ]] || grep -qxE "cluster=(released-)?$2" "$marker" || exit 0
# The rest of the caller's script is still arriving on standard input, and is read so that the sender can finish.
cat >/dev/null
name=$(sed -n 's/^name=//p' "$marker")
printf '%s\n' "${name:-$(uname -n)}: a newer kubeadm-ha has prepared this host (format $FORMAT, not $1); nothing was changed" \
  "  fix: use that version or a later one (kubeadm-ha/docs/operate/updating.md#older-versions)"
exit 3
