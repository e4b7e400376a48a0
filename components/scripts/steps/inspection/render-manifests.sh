# Prints kubeadm's version, and the static pod manifests that this host's kubeadm renders from KUBEADM_CONFIG and PATCHES. kubeadm's dry run
# contacts nothing, and only writes below a temporary directory in memory.
# Uses inspection/sections.sh (section).
: "${HOST_NAME:?}" "${KUBEADM_CONFIG:?}" "${PATCHES?}"

main() {
  local folder name patch file
  folder=$(mktemp -d /run/kubeadm-ha-render.XXXXXX) || return
  # shellcheck disable=SC2064 # The local variable is gone when the shell exits.
  trap "rm -rf ${folder@Q}" EXIT
  cd "$folder" && mkdir patches rendered && printf '%s' "$KUBEADM_CONFIG" >kubeadm.yaml || return
  # Each line of PATCHES has the name of a patch's file, and its text in JSON.
  while read -r name patch; do
    [[ -z $name ]] || printf '%s\n' "$patch" >"patches/$name" || return
  done <<<"$PATCHES"
  # With an external etcd the second phase does nothing.
  dry_run control-plane all && dry_run etcd local || return
  section version "kubeadm version -o short"
  # Up to 1.31, kubeadm writes the manifests into new directories below the directory that it is given.
  while read -r file; do section "${file##*/}" "cat $file"; done < <(find rendered -name '*.yaml')
}

# dry_run PHASE...: runs a phase of `kubeadm init` in the working directory. It gets none of this shell's environment, whose proxy
# variables would end up in the manifests.
dry_run() {
  env -i PATH="$PATH" KUBEADM_INIT_DRYRUN_DIR="$PWD/rendered" kubeadm init phase "$@" --dry-run \
    --config kubeadm.yaml </dev/null >/dev/null 2>errors && return
  printf '%s: kubeadm cannot render the manifests: %s\n' "$HOST_NAME" \
    "$(grep -v -e '^[IW][0-9]\{4\} ' -e '^To see the stack trace' errors | head -c 1000)" >&2
  return 1
}
