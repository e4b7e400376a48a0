#!/usr/bin/env bash
# Runs a program with a temporary folder as its root, in separate namespaces (see sandbox.ts).
# usage: unshare … enterSandbox.sh ROOT COMMAND [ARGUMENT...]
set -euo pipefail
# sandbox.ts knows this status.
trap 'exit 213' ERR

root=$1
shift

# The df of uutils only knows paths below a mount point.
[[ ! -e $root/.uutils && ! -e $root/.mount-root ]] || mount --bind "$root" "$root"
mount --all --no-mtab --no-canonicalize --fstab "$root/.fstab"
ip link set lo up

# Addresses and ports to listen at. Connections are accepted, and get no answer.
listeners=()
if [[ -f $root/.listen ]]; then
  while read -r address port; do
    [[ $(ip address show dev lo) == *"inet $address/"* ]] || ip address add "$address/32" dev lo
    # shellcheck disable=SC2016 # Perl's variables; the alarm ends it if this script cannot
    exec 3< <(exec perl -MSocket -e '
      my ($address, $port) = @ARGV;
      alarm 60;
      socket(SERVER, PF_INET, SOCK_STREAM, 0) && bind(SERVER, pack_sockaddr_in($port, inet_aton($address))) && listen(SERVER, 5) or die $!;
      syswrite STDOUT, "listening\n";
      close CLIENT while accept(CLIENT, SERVER)' "$address" "$port" </dev/null 2>/dev/null)
    listeners+=($!)
    read -r <&3
  done <"$root/.listen"
  exec 3<&-
fi

# Without SHELL, each bash would look up its user.
code=0
path=/stubs
[[ ! -e $root/.uutils ]] || path+=:/.uutils/bin
chroot "$root" /usr/bin/env -i PATH=$path:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin HOME=/root SHELL=/bin/bash \
  BASH_ENV=/.clock "$@" || code=$?
((${#listeners[@]} == 0)) || kill "${listeners[@]}" 2>/dev/null || true
exit "$code"
