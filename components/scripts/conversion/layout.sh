# `kubeadm-ha convert` gives a node of another installer, such as kubespray, apt packages and kubeadm's usual paths. These functions find
# out what has to be converted, and change nothing. A program or a systemd unit is called loose if no package has installed it.
# KEYS_FOLDER is the directory in which the other installer keeps the cluster's keys.
# Uses containerd/containerd-version.sh (containerd_version), inspection/services.sh (command_of, property), lib/paths.sh (MANIFESTS).
# Uses os/debian.sh (package_of).
# Reads the parameters KEYS_FOLDER.

# parts_to_convert: prints `containerd`, `kubernetes` and `keys`, each on a line if the node needs that conversion.
parts_to_convert() {
  [[ -z $(loose_programs containerd) ]] || echo containerd
  [[ -z $(loose_programs kubelet kubeadm kubectl) ]] || echo kubernetes
  if needs_keys_conversion; then echo keys; fi
}

# needs_keys_conversion: succeeds if /etc/kubernetes/pki is only a link to KEYS_FOLDER, or if a file still names that directory.
needs_keys_conversion() {
  [[ -n $KEYS_FOLDER && (-L /etc/kubernetes/pki || -n $(files_with_keys_folder)) ]]
}

# missing_programs: prints the programs that the conversion needs and that the node lacks. Each is in the package of the same name.
# kubespray installs jq nowhere, and kubectl only on control plane nodes.
missing_programs() {
  local name
  for name in curl jq kubectl openssl; do
    command -v "$name" >/dev/null || echo "$name"
  done
}

# programs_named SERVICE [NAME...]: prints the path of each program that is called SERVICE or NAME. It searches PATH, and the directory of
# the program that the service runs.
programs_named() {
  local own
  own=$(command_of "$1" | sed -n 1p)
  # /bin and /sbin are links into /usr, so sed gives each program one spelling.
  PATH=${own%/*}:$PATH type -aP "$@" | sed -E 's|^/s?bin/|/usr&|' | sort -u || true
}

# loose_programs SERVICE [NAME...]: works like programs_named, but prints only the programs that no package has installed.
loose_programs() {
  programs_named "$@" | without_packaged
}

# without_packaged < FILES: prints the files that belong to no package.
without_packaged() {
  local file
  while read -r file; do
    [[ -n $(package_of "$file") ]] || echo "$file"
  done
}

# loose_units SERVICE: prints the service's loose unit and drop-ins that would override the package's command: those with an ExecStart, and
# a 10-kubeadm.conf, which has the name of the drop-in of kubeadm's package.
loose_units() {
  local file
  for file in $(property "$1" FragmentPath) $(property "$1" DropInPaths); do
    if [[ $file == */10-kubeadm.conf ]] || grep -qE '^\s*ExecStart\s*=' "$file"; then echo "$file"; fi
  done | without_packaged
}

# arguments_of SERVICE: prints a line for each argument of the running service, with `--name value` as `--name=value`.
arguments_of() {
  command_of "$1" | sed 1d | sed -zE 's/\n([^-])/=\1/g'
}

# kubelet_argument NAME: prints the value of the running kubelet's flag --NAME.
kubelet_argument() {
  arguments_of kubelet | sed -n "s/^--$1=//p" | tail -n 1
}

# running_containerd_version: prints the version of the program that the service has started, which may not be the first one in PATH.
running_containerd_version() {
  PATH=$(dirname "$(command_of containerd | sed -n 1p)"):$PATH containerd_version
}

# containerd_too_old PACKAGE ITS-VERSION RUNNING-VERSION: prints the message for a package that is older than the running containerd.
containerd_too_old() {
  printf 'the package %s has version %s, which may not read the settings and the data of containerd %s' "$@"
}

# files_with_keys_folder: prints the manifests, and the kubelet's configuration file, that name a path in KEYS_FOLDER.
files_with_keys_folder() {
  local file
  for file in "$MANIFESTS"/{etcd,kube-{apiserver,controller-manager,scheduler}}.yaml "$(kubelet_argument config)"; do
    [[ ! -f $file || $(with_usual_keys <"$file") == "$(<"$file")" ]] || echo "$file"
  done
}

# with_usual_keys < TEXT: replaces KEYS_FOLDER, where the other installer keeps the keys, with /etc/kubernetes/pki in all paths.
with_usual_keys() {
  # The path only matches as a whole: after a space, `=`, a quote or the line's start, and before a slash, a space, a quote or the end.
  sed -E "s#(^|[ =\"'])${KEYS_FOLDER//./\\.}([/ \"']|\$)#\1/etc/kubernetes/pki\2#g"
}
