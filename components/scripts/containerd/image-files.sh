# Copies files, such as etcd's binaries, out of an image that containerd has, by unpacking the image's layers. `ctr` is not a stable
# interface: `ctr images mount` differs between releases, and fails in containerd 2.2.1 (containerd#12549). So ctr is only asked for the
# image's digest and its blobs, whose format the OCI defines.
# Uses os/debian.sh (decompress_zstd).

# unpack_from_image IMAGE PATH DIRECTORY: unpacks the image's files below PATH, which has no leading slash, into the directory.
unpack_from_image() {
  local digest manifest layers type said
  digest=$(ctr -n k8s.io images ls "name==$1" | grep -om 1 'sha256:[0-9a-f]*') && manifest=$(blob "$digest") || return 1
  # An image for several platforms has a manifest for each. jq prints the digest for this machine, or nothing for a single-platform image.
  digest=$(jq -r --arg machine "$(uname -m)" 'first(.manifests[]?
    | select(.platform.os == "linux" and .platform.architecture == {x86_64: "amd64", aarch64: "arm64"}[$machine]).digest)' <<<"$manifest") || return 1
  [[ -z $digest ]] || manifest=$(blob "$digest") || return 1
  layers=$(jq -er '.layers[] | "\(.digest) \(.mediaType)"' <<<"$manifest") || return 1
  while read -r digest type; do
    # tar recognizes gzip in a file. For zstd it would need a program that hosts may lack.
    blob "$digest" >"$3/layer" || return 1
    [[ $type != *zstd ]] || decompress_zstd "$3/layer" || return 1
    said=$(tar -xf "$3/layer" -C "$3" --no-same-owner --no-anchored "$2" 2>&1) || true
    # Most layers lack the path, so only tar's other complaints count as a failure.
    if grep -vE '^$|Not found in archive|Exiting with failure status|Ignoring unknown extended header' <<<"$said" >&2; then return 1; fi
  done <<<"$layers"
  rm -f "$3/layer"
}

# blob DIGEST: prints a manifest or a layer from containerd's content store.
blob() {
  ctr -n k8s.io content get "$1" </dev/null
}
