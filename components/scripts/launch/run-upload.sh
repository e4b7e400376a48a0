# Pulumi uploads the script that prepares a host (the "program") into the login user's home, as PROGRAM_FILE. This short script checks that
# file's digest and runs it as root. After a success, the file moves to /usr/local/lib/kubeadm-ha, where later preparations find it.
# PROGRAM_UPLOAD is the name of the upload's resource.
: "${HOST_NAME:?}" "${PROGRAM_FILE:?}" "${PROGRAM_DIGEST:?}" "${PROGRAM_UPLOAD:?}"
set -euo pipefail
# A host that `kubeadm-ha release` has given up must not be prepared. Its marker file has `cluster=released-ID`, and its installed `run`
# only prints a refusal (hand-over.sh). An adoption may take such a host, unless this very cluster has released it. So with ADOPT, the
# pattern only matches this cluster's id.
! grep -qs "^cluster=released-${ADOPT:+$CLUSTER_ID\$}" /var/lib/kubeadm-ha/marker || exec /usr/local/lib/kubeadm-ha/scripts/run prepare
export LC_ALL=C
UPLOADED_PROGRAM=$PWD/$PROGRAM_FILE
KEPT_PROGRAM=/usr/local/lib/kubeadm-ha/prepare.sh

# read_program FILE: prints the file, and fails unless it has the expected digest. The file is read once, so the checked text is what runs.
read_program() {
  local text
  text=$(cat -- "$1" 2>/dev/null) && [[ $(printf '%s\n' "$text" | sha256sum) == "$PROGRAM_DIGEST  -" ]] && printf %s "$text"
}

# This script arrives on standard input. bash reads the whole block before it runs it, and nothing in the block can read that input.
{
  if ! PROGRAM_TEXT=$(read_program "$UPLOADED_PROGRAM" || read_program "$KEPT_PROGRAM"); then
    printf '%s\n' "$HOST_NAME: prepare: its program, $UPLOADED_PROGRAM, is missing or damaged; nothing was changed" \
      "  fix: upload it again: pulumi up --replace '**CopyToRemote::$PROGRAM_UPLOAD'" >&2
    exit 1
  fi
  eval "$PROGRAM_TEXT"
  if [[ -e $UPLOADED_PROGRAM ]]; then
    printf '%s\n' "$PROGRAM_TEXT" >"$KEPT_PROGRAM.new"
    sync -d "$KEPT_PROGRAM.new"
    mv "$KEPT_PROGRAM"{.new,}
    sync -d "${KEPT_PROGRAM%/*}"
    rm "$UPLOADED_PROGRAM"
  fi
  exit
} </dev/null
