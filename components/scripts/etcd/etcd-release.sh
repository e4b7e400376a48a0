# Downloads a release of etcd to a host of an external etcd, verifies its checksum, and installs it in /opt/etcd/vVERSION.
# The step prepare-etcd gives the base URL ETCD_SOURCE, and the archives' checksums SHA256_AMD64 and SHA256_ARM64.
# Uses lib/commands.sh (RUN_AGAIN, run_logged, run_or_die), lib/lib.sh (LOG, die, note).
# Reads the parameters ETCD_SOURCE, SHA256_AMD64, SHA256_ARM64.

RELEASES=/opt/etcd

# install_release VERSION: installs that release beside the others, unless it is there.
install_release() {
  # A download works in a directory .new.*, which a killed step may have left.
  rm -rf "$RELEASES"/.new.*
  # The release's directory only gets its name when it is complete.
  [[ -d $RELEASES/v$1 ]] || download_release "$1"
}

# release_works DIRECTORY: succeeds if etcd and etcdctl there print their versions. The exit code would not show a corrupt binary that is
# empty, because the shell runs an empty file as a script, which succeeds.
release_works() {
  [[ -n $("$1/etcd" --version) && -n $("$1/etcdctl" version) ]] 2>>"$LOG"
}

# download_release VERSION: downloads and installs that release, even if it is installed already.
download_release() {
  local version=$1 architecture wanted name url work sum
  case $(uname -m) in
    x86_64) architecture=amd64 wanted=$SHA256_AMD64 ;;
    aarch64) architecture=arm64 wanted=$SHA256_ARM64 ;;
    *) die "there is no etcd for a $(uname -m) processor" ;;
  esac
  [[ -n $wanted ]] || die "the checksum of etcd $version for $architecture is not known" \
    "add the SHA256SUMS that etcd publishes with v$version to the file that etcd.checksumsFile names"
  name=etcd-v$version-linux-$architecture
  url=$ETCD_SOURCE/v$version/$name.tar.gz
  mkdir -p "$RELEASES"
  trap 'rm -rf "$RELEASES"/.new.*' EXIT
  work=$(mktemp -d "$RELEASES/.new.XXXXXX")
  note "fetching $url"
  run_or_die "$url cannot be fetched" "check that its server answers and has the file, then $RUN_AGAIN" \
    curl -fsSL --retry 3 --retry-connrefused --connect-timeout 10 -m 300 -o "$work/archive" "$url"
  sum=$(sha256sum <"$work/archive")
  sum=${sum%% *}
  [[ $sum == "${wanted,,}" ]] || die "the SHA-256 of $url is $sum, not ${wanted,,}: nothing was unpacked" \
    "download the archive again, or correct etcd.checksumsFile; a mirror must serve etcd's own archives"
  unpack "$work" "$name" "$url" "$version"
}

# unpack DIRECTORY NAME URL VERSION: installs etcd, etcdctl and etcdutl from DIRECTORY/archive as that release. NAME is the archive's
# top directory. URL is only used in a message.
unpack() {
  local programs=$1/programs version=$4 found
  mkdir -m 0755 "$programs"
  run_logged tar -xzf "$1/archive" -C "$programs" --strip-components=1 --no-same-owner "$2/etcd" "$2/etcdctl" "$2/etcdutl"
  chmod 0755 "$programs"/*
  found=$("$programs/etcd" --version 2>>"$LOG" | sed -n 's/^etcd Version: //p') || true
  [[ $found == "$version" ]] ||
    die "the archive's etcd does not run here, or is ${found:-none} and not $version" \
      "check $3; nothing was installed"
  # The programs reach the disk before the rename, so that a loss of power cannot leave a release with incomplete files.
  sync -d "$programs"/*
  rm -rf "$RELEASES/v$version"
  mv -T "$programs" "$RELEASES/v$version"
}
