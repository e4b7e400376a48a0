# The first part of the program that prepares a host (`preparationProgram` in components/programs/bundle.ts). The host's scripts follow,
# each as `script NAME <<…`, and are unpacked below /run. The step installs them later, once it knows that the host is ours
# (install_scripts).
set -euo pipefail
# The next line refuses a host that `kubeadm-ha release` has given up, whose marker file has `cluster=released-ID`. The host's installed
# `run` prints the refusal (hand-over.sh). Another stack may adopt the host, so with ADOPT only this stack's own id is refused.
! grep -qs "^cluster=released-${ADOPT:+$CLUSTER_ID\$}" /var/lib/kubeadm-ha/marker || exec /usr/local/lib/kubeadm-ha/scripts/run prepare
# The login user's umask may be stricter.
umask 022
NEW_SCRIPTS=/run/kubeadm-ha/scripts
rm -rf "$NEW_SCRIPTS"
install -d -m 0700 "${NEW_SCRIPTS%/*}"
mkdir -p "$NEW_SCRIPTS"/{shared,steps}

# script NAME < TEXT: writes one script into the new directory.
script() {
  cat >"$NEW_SCRIPTS/$1"
}
