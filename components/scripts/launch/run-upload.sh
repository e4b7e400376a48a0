# Runs the preparation's program that Pulumi has uploaded into the login user's home. After a successful run the program is moved
# to a folder of ours, where later preparations find it.
: "${HOST_NAME:?}" "${PROGRAM_FILE:?}" "${PROGRAM_DIGEST:?}" "${PROGRAM_UPLOAD:?}"
set -euo pipefail
# On a released host, `run` only says why it refuses (hand-over.sh). Only a takeover with another id gets past it.
! grep -qs "^cluster=released-${ADOPT:+$CLUSTER_ID\$}" /var/lib/kubeadm-ha/marker || exec /usr/local/lib/kubeadm-ha/scripts/run prepare
export LC_ALL=C
UPLOADED_PROGRAM=$PWD/$PROGRAM_FILE
KEPT_PROGRAM=/usr/local/lib/kubeadm-ha/prepare.sh

# read_program FILE: the file is read once, so the text that was checked is the text that runs.
read_program() {
  PROGRAM_TEXT=$(cat -- "$1" 2>/dev/null) && [[ $(printf '%s\n' "$PROGRAM_TEXT" | sha256sum) == "$PROGRAM_DIGEST  -" ]]
}

{
  if ! read_program "$UPLOADED_PROGRAM" && ! read_program "$KEPT_PROGRAM"; then
    printf '%s\n' "$HOST_NAME: prepare: its program, $UPLOADED_PROGRAM, is missing or damaged; nothing was changed" \
      "  fix: upload it again: pulumi up --replace '**CopyToRemote::$PROGRAM_UPLOAD'" >&2
    exit 1
  fi
  eval "$PROGRAM_TEXT"
  if [[ -e $UPLOADED_PROGRAM ]]; then
    printf '%s\n' "$PROGRAM_TEXT" >"$KEPT_PROGRAM.new"
    sync "$KEPT_PROGRAM.new"
    mv "$KEPT_PROGRAM"{.new,}
    sync "${KEPT_PROGRAM%/*}"
    rm "$UPLOADED_PROGRAM"
  fi
  exit
} </dev/null
