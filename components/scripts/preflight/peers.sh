# The part of the preflight that concerns other hosts: this host must be no clone of another, and must have routes to them (its "peers").
# The check has two rounds. First, each host's preflight prints the output of `identities` and `routes`. The Pulumi program compares these,
# and passes each possible conflict to a second preflight, as a line `KIND VALUE OTHER-HOST` of the parameter SUSPECTED.
# KIND is `peer`, with an address as VALUE, or one of the identities `machine-id`, `product_uuid` and `hostname`.
# Uses lib/lib.sh (MARKER, warn), preflight/preflight-findings.sh (finding, is_prepared_or_adoptee, warn_later).

# check_suspected < SUSPECTED: reports each suspected conflict that still exists: an identity that a clone shares, or a missing route to a
# peer. A virtual IP that no host has yet counts as a peer.
check_suspected() {
  local kind value other own
  own=$(identities)
  while read -r kind value other; do
    if [[ $kind == peer ]]; then
      ip -4 route get "$value" >/dev/null 2>&1 || finding "has no route to $other, $value; add one"
      continue
    fi
    # The conflict only counts if this host still has that identity. `${value:--}` is `-` for an empty value.
    grep -qxF "$kind ${value:--}" <<<"$own" || continue
    # A member with a new machine-id would be taken for a reinstalled machine. So a member never has to change.
    if is_prepared_or_adoptee; then
      warn_later "has the same $kind as $other" "leave the cluster's members as they are, and change it on $other if that has not joined yet"
      continue
    fi
    case $kind in
      hostname) finding "has the same hostname as $other; change it where it is wrong, for example here: hostnamectl set-hostname $HOST_NAME" ;;
      machine-id) finding "has the same machine-id as $other, so one is a clone of the other; create a new one and reboot: rm /etc/machine-id /var/lib/dbus/machine-id; systemd-machine-id-setup" ;;
      *) finding "has the same $kind as $other, so one is a clone of the other; give the virtual machine a new one" ;;
    esac
  done
}

# identities: prints what identifies a machine. The ids are printed as digests, because the machine-id is confidential (machine-id(5)).
# product_uuid only counts on a virtual machine: a container shows its host's, and some manufacturers give all their machines the same.
identities() {
  local uuid=""
  [[ ! -s /etc/machine-id ]] || printf 'machine-id %s\n' "$(digest </etc/machine-id)"
  if systemd-detect-virt --vm --quiet && ! in_container; then
    uuid=$(tr -d ' \n' 2>/dev/null </sys/class/dmi/id/product_uuid) || true
  fi
  case ${uuid,,} in
    # These values are placeholders of firmware, which identify no machine.
    "" | 03000200-0400-0500-0006-000700080009 | *00000000-0000-0000-0000* | *ffffffff-ffff-ffff*) ;;
    *) printf 'product_uuid %s\n' "$(digest <<<"${uuid,,}")" ;;
  esac
  printf 'hostname %s\n' "$(uname -n)"
}

# routes: prints `no-route NETWORK` for each network that this host blocks, and `route NETWORK` for each network that it has a route to.
# If the first default route uses the interface of the host's own address, it leads to every peer. awk then sets `all`, and omits the
# `route` lines. A route of another table than the main one may not apply, so the second round asks the kernel.
routes() {
  # A prepared host has the marker. It prints nothing, because it was checked earlier, and by now also has routes to pods.
  [[ ! -f $MARKER ]] || return 0
  ip -4 route show table all | awk -v interface="$(own_interface)" '
    /^(unreachable|blackhole|prohibit)/ { print "no-route", $2 }
    / table / { next }
    /^default/ && !defaults++ && (!/ dev / || index($0 " ", " dev " interface " ")) { all = 1 }
    /^[0-9]/ { some = some "route " $1 "\n" }
    END { if (!all) printf some }'
}

# own_interface: prints the interface that has this host's address in the cluster.
own_interface() {
  ip -4 -oneline address show to "$ADDRESS" | awk '{ interface = $2 } END { print interface }'
}

# warn_of_other_interface < SUSPECTED: warns if packets to a peer leave by another interface, and so with another source address. Many
# networks drop such packets.
warn_of_other_interface() {
  local kind peer name names=()
  [[ ! -f $MARKER ]] || return 0
  while read -r kind peer name; do
    [[ $kind != peer || $(ip -4 route get "$peer") == *" src $ADDRESS "* ]] || names+=("$name ($peer)")
  done
  ((${#names[@]} == 0)) || warn "does not send from its own address, $ADDRESS, to ${names[*]}, but by another interface" \
    "if they do not answer, add routes to them by $(own_interface)"
}

# digest < TEXT: prints a shortened SHA-256 of the text. With the prefix, it differs from other programs' digests of the same id.
digest() {
  {
    printf 'kubeadm-ha '
    cat
  } | sha256sum | cut -c 1-32
}

in_container() {
  systemd-detect-virt --container --quiet
}
