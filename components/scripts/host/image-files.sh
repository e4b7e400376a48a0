# Reads files out of an image that containerd has. This only asks ctr for the image's digest and its blobs, whose format the OCI defines:
# ctr's commands that mount an image differ between releases, and fail in some (containerd#12549).
# Uses os/debian.sh (decompress_zstd).

# unpack_from_image IMAGE PATH FOLDER: unpacks what the image has below the path, which has no leading slash.
unpack_from_image() {
  local digest manifest layers type said
  digest=$(ctr -n k8s.io images ls "name==$1" | grep -om 1 'sha256:[0-9a-f]*') && manifest=$(blob "$digest") || return 1
  # An image for several platforms has a manifest for each.
  digest=$(jq -r --arg machine "$(uname -m)" 'first(.manifests[]?
    | select(.platform.os == "linux" and .platform.architecture == {x86_64: "amd64", aarch64: "arm64"}[$machine]).digest)' <<<"$manifest") || return 1
  [[ -z $digest ]] || manifest=$(blob "$digest") || return 1
  layers=$(jq -er '.layers[] | "\(.digest) \(.mediaType)"' <<<"$manifest") || return 1
  while read -r digest type; do
    # tar recognizes gzip in a file. For zstd it would need a program that hosts may lack.
    blob "$digest" >"$3/layer" || return 1
    [[ $type != *zstd ]] || decompress_zstd "$3/layer" || return 1
    said=$(tar -xf "$3/layer" -C "$3" --no-same-owner --no-anchored "$2" 2>&1) || true
    if grep -vE '^$|Not found in archive|Exiting with failure status|Ignoring unknown extended header' <<<"$said" >&2; then return 1; fi
  done <<<"$layers"
  rm -f "$3/layer"
}

# blob DIGEST
blob() {
  ctr -n k8s.io content get "$1" </dev/null
}
