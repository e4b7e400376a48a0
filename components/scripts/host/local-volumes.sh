# Looks after the directory in which a node keeps the volumes of `localStorage`: notices a missing disk, reports sizes, and keeps other
# accounts out. The preflight, the preparation and `kubeadm-ha status` use this file. The kubelet's service also loads it, without any
# other script, to run mark_below_disk before each start. "The provisioner" is local-path-provisioner, which creates the volumes.
# Uses lib/lib.sh (LOG, warn).

# This is the name of the file that only shows while the volumes' disk is missing. The provisioner's scripts know the name too
# (config/addons/localStorage.ts).
DISK_IS_MISSING=.not-mounted

# mark_below_disk DIRECTORY: keeps new volumes off the wrong disk while the directory's own disk is not mounted. It writes the file
# .not-mounted underneath the mount point, so the mounted disk hides the file. The provisioner creates no volume when it sees the file.
# A file is needed because the provisioner's helper pod sees nothing but the volumes' directory. systemd's `RequiresMountsFor` is not used,
# because it would stop the whole node for one disk.
mark_below_disk() {
  local directory disk text
  directory=$(realpath -m "$1") disk=$directory
  # Walk up to the nearest directory that has a mount unit. For the root directory, `disk` ends up empty.
  until [[ $(systemctl show -P LoadState "$(systemd-escape --path --suffix=mount "${disk:-/}")") == loaded || -z $disk ]]; do disk=${disk%/*}; done
  # If the kubelet's own directory is on that disk too, no file is needed, because the kubelet waits for the disk.
  [[ $(realpath -m /var/lib/kubelet)/ != "$disk"/* ]] || return 0
  text="Written by kubeadm-ha: $disk is not mounted. To keep volumes on this disk instead, take $disk out of /etc/fstab, and delete this file."
  # To write underneath the mount point, the disk is unmounted. That happens in a private mount namespace, so the host and its pods keep it.
  # shellcheck disable=SC2016 # The inner shell expands these variables.
  unshare --mount bash -ec 'while mountpoint -q "$1"; do umount --lazy --no-mtab --internal-only "$1"; done; mkdir -p "${2%/*}"; echo "$3" >"$2"' \
    - "$disk" "$directory/$DISK_IS_MISSING" "$text" || return 1
  # If the file shows although the disk is mounted, the directory is mounted on itself. The file would then be a false alarm.
  ! mountpoint -q "$disk" || rm -f "$directory/$DISK_IS_MISSING"
}

lacks_volume_disk() {
  [[ -e $1/$DISK_IS_MISSING ]]
}

# read_volume_disk DIRECTORY: prints lines of JSON for `kubeadm-ha status`: the mount point of the volumes, and whether their disk is
# missing. Quotes, backslashes and characters outside printable ASCII in the mount point become `?`. It prints nothing if df fails.
read_volume_disk() {
  local mount
  mount=$(timeout "$READ_SECONDS" df --output=target "$1" 2>>"$LOG") || return 0
  if lacks_volume_disk "$1"; then printf '{"volumeDiskMissing":true}\n'; fi
  jq -nc --arg mount "${mount##*$'\n'}" '{volumeMount: ($mount | gsub("[^ -~]|[\"\\\\]"; "?"))}'
}

# read_largest_volumes DIRECTORY: prints the five largest volumes as JSON, each with its PersistentVolumeClaim and its size. The claim is
# read from the volume's directory, which the provisioner names VOLUME_NAMESPACE_CLAIM.
read_largest_volumes() {
  local sizes
  # du may fail because files vanish while it counts, which is harmless. After a timeout (124) the list is incomplete, so none is printed.
  sizes=$(timeout 20 du -sxk "$1"/pvc-*_*_* 2>>"$LOG") || (($? != 124)) || return 0
  jq -Rnc '{largestVolumes: ([inputs
    | capture("^(?<kib>[0-9]+)\\t.*/pvc-[^_/]+_(?<namespace>[a-z0-9-]+)_(?<name>[a-z0-9.-]+)$") | {claim: "\(.namespace)/\(.name)", kib: (.kib | tonumber)}]
    | sort_by(-.kib)[:5])}' <<<"$sizes"
}

# close_volumes DIRECTORY: closes the directory to the host's other accounts, unless it has other contents than volumes. The provisioner
# does the same for each new volume (config/addons/localStorage.ts). Pods notice nothing, because the kubelet mounts a volume as root.
close_volumes() {
  if is_open_to_all "$1" && has_only_volumes "$1"; then chmod o-rwx "$1"; fi
}

# warn_of_open_volumes DIRECTORY: warns if close_volumes must leave the directory open. The preflight calls this function, because Pulumi
# shows no output of the preparation, in which close_volumes runs.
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
