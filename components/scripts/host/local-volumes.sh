# The directory of the setting `localStorage` on a node. The kubelet's service loads this file alone.
# Uses lib/lib.sh (warn).

# The provisioner's scripts know this name, too (config/addons/localStorage.ts).
DISK_IS_MISSING=.not-mounted

# mark_below_disk DIRECTORY: if the directory is on a disk of its own, this writes a file into the directory that the mount hides. The file
# therefore only shows while the disk is missing, and then no volume is created. The kubelet itself does not start without its own disk.
mark_below_disk() {
  local directory disk text
  directory=$(realpath -m "$1") disk=$directory
  until [[ $(systemctl show -P LoadState "$(systemd-escape --path --suffix=mount "${disk:-/}")") == loaded || -z $disk ]]; do disk=${disk%/*}; done
  [[ $(realpath -m /var/lib/kubelet)/ != "$disk"/* ]] || return 0
  text="Written by kubeadm-ha: $disk is not mounted. To keep volumes on this disk instead, take $disk out of /etc/fstab, and delete this file."
  # shellcheck disable=SC2016 # The inner shell expands these variables.
  unshare --mount bash -ec 'while mountpoint -q "$1"; do umount --lazy --no-mtab --internal-only "$1"; done; mkdir -p "${2%/*}"; echo "$3" >"$2"' \
    - "$disk" "$directory/$DISK_IS_MISSING" "$text" || return 1
  # A directory that is mounted on itself hides nothing.
  ! mountpoint -q "$disk" || rm -f "$directory/$DISK_IS_MISSING"
}

lacks_volume_disk() {
  [[ -e $1/$DISK_IS_MISSING ]]
}

# read_volume_disk DIRECTORY: prints for `kubeadm-ha status` that the disk is missing, or which file system has the volumes.
read_volume_disk() {
  local mount
  mount=$(timeout "$READ_SECONDS" df --output=target "$1" 2>>"$LOG") || return 0
  if lacks_volume_disk "$1"; then printf '{"volumeDiskMissing":true}\n'; fi
  jq -nc --arg mount "${mount##*$'\n'}" '{volumeMount: ($mount | gsub("[^ -~]|[\"\\\\]"; "?"))}'
}

# read_largest_volumes DIRECTORY: prints the five largest claims. The provisioner calls a directory VOLUME_NAMESPACE_CLAIM.
read_largest_volumes() {
  local sizes
  # Files vanish while du counts. After its time limit, the largest volumes would be those that it has not counted.
  sizes=$(timeout 20 du -sxk "$1"/pvc-*_*_* 2>>"$LOG") || (($? != 124)) || return 0
  jq -Rnc '{largestVolumes: ([inputs
    | capture("^(?<kib>[0-9]+)\\t.*/pvc-[^_/]+_(?<namespace>[a-z0-9-]+)_(?<name>[a-z0-9.-]+)$") | {claim: "\(.namespace)/\(.name)", kib: (.kib | tonumber)}]
    | sort_by(-.kib)[:5])}' <<<"$sizes"
}

# close_volumes DIRECTORY: keeps the host's other accounts out of the volumes that exist. The provisioner does the same for each new volume
# (config/addons/localStorage.ts). The kubelet mounts a volume as root, so its pods notice nothing.
close_volumes() {
  if is_open_to_all "$1" && has_only_volumes "$1"; then chmod o-rwx "$1"; fi
}

# warn_of_open_volumes DIRECTORY: the preflight gives this warning, because Pulumi shows no output of a preparation.
warn_of_open_volumes() {
  if ! is_open_to_all "$1" || has_only_volumes "$1"; then return; fi
  warn "every account of this host can read the volumes in $1, which stays open because it has other contents, too" \
    "if no other account needs these, run \`chmod o-rwx $1\` there; otherwise give localStorage.directory a directory of its own"
}

is_open_to_all() {
  [[ -d $1 && -n $(find "$1/" -maxdepth 0 -perm /o=rwx) ]]
}

has_only_volumes() {
  [[ -z $(find "$1/" -mindepth 1 -maxdepth 1 ! -name 'pvc-*' ! -name lost+found ! -name '.*' -print -quit) ]]
}
