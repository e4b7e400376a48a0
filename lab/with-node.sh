#!/usr/bin/env bash
# Runs a command with the Node.js that the product requires: lab/with-node.sh COMMAND [ARGUMENT...]
#
# If `node` on $PATH is too old, Node.js is downloaded from conda-forge into the lab's cache, once, and put first on $PATH, where the
# command's children find it too. The command replaces this shell, so it gets the signals, and its exit status is the result.
set -euo pipefail

# The major version of "engines" in package.json.
readonly required=26
# The same folder as in build/cache.ts.
readonly cache=${KUBEADM_HA_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/kubeadm-ha}

# fail REASON
fail() {
  echo "error: this needs Node.js $required or later, and node on \$PATH is $found. $1" >&2
  exit 1
}

# download FOLDER
download() {
  command -v micromamba >/dev/null ||
    fail "Install a newer Node.js, or install micromamba, with which the lab downloads one from conda-forge."
  (umask 077 && mkdir -p "$cache")
  exec 9>"$1.lock"
  flock 9
  # Another process may have downloaded it while this one waited for the lock.
  [[ ! -x $1/bin/node ]] || return 0
  echo "downloading Node.js $required from conda-forge into $1 …" >&2
  rm -rf "$1"
  CONDA_PKGS_DIRS=$1/downloads micromamba create --yes --quiet --prefix "$1/environment" \
    --override-channels --channel conda-forge "nodejs=$required" </dev/null >&2 ||
    fail "micromamba could not download it from conda-forge: try again, or install a newer Node.js."
  "$1/environment/bin/node" --version >/dev/null ||
    fail "The one from conda-forge does not run on this machine: install a newer Node.js."
  rm -rf "$1/downloads"
  # Only `node` gets onto $PATH, because the environment's `openssl` would hide this machine's. The link marks a complete download.
  mkdir "$1/bin"
  ln -s ../environment/bin/node "$1/bin/node"
}

found=$(node --version 2>/dev/null) || found=missing
if ! [[ $found =~ ^v([0-9]+)\. ]] || ((BASH_REMATCH[1] < required)); then
  folder=$(realpath --canonicalize-missing -- "$cache/nodejs-$required")
  # In a subshell, so that the command does not inherit the lock.
  [[ -x $folder/bin/node ]] || (download "$folder")
  export PATH=$folder/bin:$PATH
fi
exec "$@"
