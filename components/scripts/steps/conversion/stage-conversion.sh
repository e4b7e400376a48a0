# The step of `kubeadm-ha convert` that prepares a node without touching its services. The conversion replaces programs that another
# installer has copied there ("loose" programs) with packages, and copies the cluster's keys from KEYS_FOLDER to /etc/kubernetes/pki.
# This step installs missing tools, and fills the directory STAGED, from which the step convert-node later works:
#   packages/  the downloaded packages
#   new/       the files to install, under their full paths
#   former/    copies of the files that will be replaced or removed, for a rollback
# Uses containerd/containerd-version.sh (CONTAINERD_TOML), conversion/conversion.sh (BEGUN, HAD_RENEWAL_TIMER, STAGED).
# Uses conversion/layout.sh (arguments_of, containerd_too_old, files_with_keys_folder, kubelet_argument, loose_programs, loose_units).
# Uses conversion/layout.sh (missing_programs, parts_to_convert, running_containerd_version, with_usual_keys).
# Uses inspection/services.sh (has_renewal_timer, property), lib/commands.sh (RUN_AGAIN), lib/files.sh (write_if_changed).
# Uses lib/lib.sh (STATE, die), lib/proxy.sh (use_proxy), lib/versions.sh (older), node/node-packages.sh (CNI_PACKAGE, KUBERNETES_PACKAGES).
# Uses os/debian-repositories.sh (add_repositories, has_our_repositories, with_temporary_repositories).
# Uses os/debian.sh (KUBELET_ARGUMENTS_FILE, download_packages, downloaded_version, install_packages, installed_version, is_mirrored).
# Uses os/debian.sh (unhold_packages), os/packages.sh (without_owning_packages).
: "${HOST_NAME:?}" "${KEYS_FOLDER?}" "${CONTAINERD_PACKAGE:?}" "${KUBERNETES_VERSION:?}" "${KUBERNETES_REPOSITORY:?}"

main() {
  # The file BEGUN exists once convert-node has begun to change the node. former/ must then stay: it has the only copies of the old files.
  [[ ! -f $BEGUN ]] || return 0
  install -d -m 0700 "$STATE"
  use_proxy
  # The packages take the place of the user's programs, so no teardown may remove them.
  without_owning_packages stage_node
}

stage_node() {
  local parts
  with_temporary_repositories install_missing_programs
  rm -rf "$STAGED"
  parts=$(parts_to_convert)
  [[ -n $parts ]] || return 0
  install -d -m 0700 "$STAGED"{,/new,/former,/packages}
  if [[ $parts == *containerd* ]]; then stage_containerd; fi
  if [[ $parts == *kubernetes* ]]; then stage_kubernetes; fi
  if [[ $parts == *keys* ]]; then stage_keys; fi
}

# install_missing_programs: installs the tools that the node lacks, such as jq. They stay after a rollback, which needs them too.
install_missing_programs() {
  local missing
  mapfile -t missing < <(missing_programs)
  ((${#missing[@]} > 0)) || return 0
  if [[ " ${missing[*]} " == *" kubectl "* ]]; then
    is_mirrored kubectl || add_repositories
    unhold_packages kubectl
  fi
  # kubectl is installed in the cluster's version, and the other tools in any version.
  install_packages "${missing[@]/#kubectl/kubectl=$KUBERNETES_VERSION}"
  [[ -z $(missing_programs) ]] ||
    die "these programs are not in root's PATH, although their packages are installed: $(missing_programs | xargs)" \
      "reinstall these packages, then $RUN_AGAIN; no node was drained"
}

# stage_removal FILE...: copies the files to former/. convert-node removes what is in former/ and not in new/.
stage_removal() {
  local file
  for file; do
    [[ -e $file ]] || continue
    if ! { mkdir -p "$STAGED/former${file%/*}" && cp -a "$file" "$STAGED/former$file"; }; then die "cannot copy $file"; fi
  done
}

# stage_file FILE TEXT: saves the present file in former/, and writes the text to new/. Paths below KEYS_FOLDER in the text are changed to
# /etc/kubernetes/pki. The new file keeps the mode of the present one.
stage_file() {
  local text=$2
  stage_removal "$1"
  [[ -z $KEYS_FOLDER ]] || text=$(with_usual_keys <<<"$text")
  write_if_changed "$STAGED/new$1" "$(stat -Lc %a "$1" 2>/dev/null || echo 600)" "$text"
}

# stage_service SERVICE [PROGRAM...]: stages the removal of the service's programs and systemd units that no package owns. The package's
# unit will provide ExecStart. The old unit's other settings, such as an HTTP proxy or limits, go into a drop-in.
stage_service() {
  local programs units settings
  mapfile -t programs < <(loose_programs "$@")
  mapfile -t units < <(loose_units "$1")
  stage_removal "${programs[@]}" "${units[@]}"
  ((${#units[@]} > 0)) || return 0
  # The two seds drop comments and join continued lines. awk then drops the section [Install], the command, the conditions, and the lines
  # that give the kubelet its arguments.
  settings=$(sed -E '/^\s*[#;]/d' "${units[@]}" | sed -z 's/\\\n/ /g' | awk '
    /^\[/ { section = $1 }
    !NF || section == "[Install]" { next }
    /^[ \t]*(ExecStart|(Condition|Assert)[A-Za-z]+)[ \t]*=/ { next }
    /^Environment="?KUBELET_|\/kubernetes\/kubelet\.env/ { next }
    { print }')
  stage_file "/etc/systemd/system/$1.service.d/00-former-unit.conf" "# The settings of ${units[*]}, which kubeadm-ha convert has replaced.
$settings"
}

stage_containerd() {
  local present offered settings='version = 2'
  [[ $CONTAINERD_PACKAGE == containerd ]] || is_mirrored "$CONTAINERD_PACKAGE" || add_repositories "$CONTAINERD_PACKAGE"
  download_packages "$STAGED/packages" "$CONTAINERD_PACKAGE"
  present=$(running_containerd_version)
  # Only one of the two prints a version, because an installed package is not downloaded.
  offered=$(installed_version "$CONTAINERD_PACKAGE")$(downloaded_version "$STAGED/packages" "$CONTAINERD_PACKAGE")
  # `${present%.*}` drops the patch number, so only a package of an older minor version is refused.
  if older "$offered" "${present%.*}"; then
    die "$(containerd_too_old "$CONTAINERD_PACKAGE" "$offered" "$present")" \
      "use a newer package, such as Docker's with --containerd-package containerd.io; no node was drained"
  fi
  stage_service containerd containerd-shim{,-runc-v1,-runc-v2} ctr runc
  # A config.toml is always staged, because the package's default file turns CRI off or looks for the CNI plugins elsewhere.
  # If BinaryName has a path to runc, sed empties that setting, so that containerd finds the package's runc.
  [[ ! -f $CONTAINERD_TOML ]] || settings=$(sed -E "s#^(\s*BinaryName\s*=\s*)[\"']/[^\"']*/runc[\"']#\1\"\"#" "$CONTAINERD_TOML")
  stage_file "$CONTAINERD_TOML" "$settings"
}

stage_kubernetes() {
  local argument arguments=() of_default_file settings
  # stage_containerd may have added the repositories already.
  has_our_repositories || is_mirrored kubelet || add_repositories
  download_packages "$STAGED/packages" "${KUBERNETES_PACKAGES[@]/%/=$KUBERNETES_VERSION}" "$CNI_PACKAGE"
  stage_service kubelet kubeadm kubectl
  # This file tells convert-node to disable kubespray's timer that renews certificates, and a rollback to enable it again.
  if has_renewal_timer; then touch "$HAD_RENEWAL_TIMER"; fi
  # kubespray keeps the kubelet's arguments in this file.
  stage_removal /etc/kubernetes/kubelet.env
  # The running kubelet's arguments go into kubeadm-flags.env, except those that the package's unit passes anyway: --config, the
  # kubeconfigs, and the arguments in /etc/default/kubelet (KUBELET_ARGUMENTS_FILE). of_default_file gets the latter, one a line.
  of_default_file=$(grep -sv '^\s*#' "$KUBELET_ARGUMENTS_FILE" | sed -E "s/^\w+=//; s/[\"' ]/\n/g") || true
  while read -r argument; do
    if [[ $argument =~ ^--(config|(bootstrap-)?kubeconfig)= ]] || grep -qxF -- "$argument" <<<"$of_default_file"; then continue; fi
    arguments+=("$argument")
  done < <(arguments_of kubelet)
  stage_file /var/lib/kubelet/kubeadm-flags.env "KUBELET_KUBEADM_ARGS=\"${arguments[*]}\""
  # The file that the running kubelet's --config names is copied to kubeadm's usual path.
  settings=$(<"$(kubelet_argument config)")
  stage_file /var/lib/kubelet/config.yaml "$settings"
  # A rollback restores former/, but leaves the packages installed. Their drop-in 10-kubeadm.conf would then override the old unit's
  # ExecStart. So former/ gets an empty drop-in of the same name, which hides the package's. A node that has such a drop-in needs none.
  [[ $(property kubelet DropInPaths) == */10-kubeadm.conf* ]] ||
    write_if_changed "$STAGED/former/etc/systemd/system/kubelet.service.d/10-kubeadm.conf" 0644 "# Hides the drop-in of the package kubeadm."
}

# stage_keys: leaves a link that tells convert-node where the keys are, and stages the new text of each file that mentions KEYS_FOLDER.
stage_keys() {
  local file
  ln -s "$KEYS_FOLDER" "$STAGED/keys"
  for file in $(files_with_keys_folder); do stage_file "$file" "$(<"$file")"; done
}
