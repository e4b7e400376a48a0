# Removes the firewall rules of Kubernetes and of pod networks from a node, for its teardown. Chains, IP sets and tables are deleted by
# name. The arrays NETWORK_* (pod-networks.sh) have the names that the known pod networks use.
# Two simpler ways are not safe. Saving, filtering and restoring all rules could change the rules of other programs, because iptables may
# misread what another version has written. And a pod network's own cleanup needs its image, which may be gone or replaced by another.
# Uses lib/commands.sh (attempt), lib/lib.sh (LOG).
# Uses network/pod-networks.sh (NETWORK_CHAIN_PREFIXES, NETWORK_COMMENT_PREFIXES, NETWORK_SET_PREFIXES, NETWORK_TABLES, any_of).

# remove_chains: cleans every table of both back ends of iptables. Pods bring their own iptables, which may have chosen another back end
# than the host's.
remove_chains() {
  local program table prefixes=(KUBE- "${NETWORK_CHAIN_PREFIXES[@]}")
  # The CNI plugins share their chains among all networks of a host, such as Podman's. So these chains only go if no network is left.
  compgen -G '/etc/cni/net.d/*' >/dev/null || prefixes+=(CNI-)
  for program in ip{,6}tables-{nft,legacy}; do
    for table in $("$program-save" 2>>"$LOG" | sed -n 's/^\*//p' || true); do
      clean_table "$program" "$table" "$(any_of "${prefixes[@]}")"
    done
  done
}

# clean_table PROGRAM TABLE PREFIXES: deletes the chains whose names begin with the regular expression PREFIXES. From the remaining chains,
# it deletes the rules that jump to those chains or have a pod network's comment. PROGRAM is a variant of iptables, such as iptables-nft.
clean_table() {
  local saved chains rules rule
  saved=$("$1-save" -t "$2" 2>>"$LOG") || return 0
  # In the saved text, `:NAME` declares a chain, and `-A NAME` adds a rule to it. `rules` gets the rules to delete from other chains.
  chains=$(sed -nE "s/^:($3\S*) .*/\1/p" <<<"$saved")
  rules=$(grep -vE "^-A $3" <<<"$saved" |
    grep -E "^-A .*( -[jg] $3[^ \"]*$| --comment \"?$(any_of "${NETWORK_COMMENT_PREFIXES[@]}"))" || true)
  [[ -n $chains$rules ]] || return 0
  while read -r rule; do
    [[ -z $rule ]] || change_table "$1" "$2" "-D${rule#-A}"
  done <<<"$rules"
  if [[ -n $chains ]]; then
    # A node may have thousands of chains, so one call flushes (-F) all, and another deletes (-X) all. If that fails, they stay empty.
    change_table "$1" "$2" "-F ${chains//$'\n'/$'\n'-F }"
    change_table "$1" "$2" "-X ${chains//$'\n'/$'\n'-X }"
  fi
  [[ $1 == *-legacy ]] || remove_unused_hooks "$1" "$2"
}

# change_table PROGRAM TABLE COMMANDS: runs these lines of iptables commands in one transaction.
change_table() {
  printf '*%s\n%s\nCOMMIT\n' "$2" "$3" | attempt "$1-restore" --wait --noflush
}

# remove_unused_hooks PROGRAM TABLE: deletes the empty built-in chains, such as INPUT, which nftables calls hooks. The nftables back end
# creates such a chain with its first rule, but does not delete it with its last. If nothing else is left, the whole table goes.
remove_unused_hooks() {
  local saved chain
  saved=$("$1-save" -t "$2" 2>>"$LOG") || return 0
  # If the table has nothing but chains that accept everything, restoring an empty table without --noflush deletes it.
  if ! grep -qvE '^(# (Generated|Completed|Warning: iptables-legacy)|\*|COMMIT$|:\S+ ACCEPT )' <<<"$saved"; then
    printf '*%s\nCOMMIT\n' "$2" | attempt "$1-restore"
    return
  fi
  while read -r chain; do
    # A chain without rules is deleted. Errors are ignored, because iptables before 1.8.8 cannot delete a built-in chain.
    grep -q "^-A $chain " <<<"$saved" || "$1" -t "$2" -X "$chain" 2>>"$LOG" || true
  done < <(sed -nE 's/^:(\S+) ACCEPT .*/\1/p' <<<"$saved")
}

# remove_sets: destroys the IP sets of Kubernetes and of pod networks. The kernel keeps a set that a rule still uses. The program ipset was
# only in the pods' images, not on the node. So Perl sends the two netlink requests that ipset would send (linux/netfilter/ipset/ip_set.h).
remove_sets() {
  # The socket is AF_NETLINK (16), SOCK_RAW (3), NETLINK_NETFILTER (12). The 6 in `6 << 8` is the subsystem of IP sets, and "\6" the version
  # of its protocol. The first request lists the sets' names, each at byte 32 of its message. Then each set with one of the prefixes gets a
  # request that destroys it.
  # shellcheck disable=SC2016 # These variables are Perl's.
  attempt perl -e '
    my ($LIST, $DESTROY, $REQUEST, $DUMP, $PROTOCOL, $NAME, $FLAGS, $ONLY_NAMES) = (7, 3, 1, 0x300, 1, 2, 0x4006, 2);
    socket(my $kernel, 16, 3, 12) or die "netlink of netfilter: $!\n";
    sub attribute { pack "S S a* x!4", 4 + length $_[1], @_ }
    sub request {
      my ($command, $flags, $attribute) = @_;
      my $body = pack("C x3", 2) . attribute($PROTOCOL, "\6") . $attribute;
      send $kernel, pack("L S S x8", 16 + length $body, 6 << 8 | $command, $flags) . $body, 0;
    }
    request($LIST, $REQUEST | $DUMP, attribute($FLAGS, pack "N", $ONLY_NAMES));
    my @names;
    LIST: while (sysread $kernel, my $answer, 65536) {
      while (my ($length, $type) = unpack "L S", $answer) {
        last LIST if $type != (6 << 8 | $LIST);
        push @names, unpack "x32 Z*", substr $answer, 0, $length, "";
      }
    }
    request($DESTROY, $REQUEST, attribute($NAME, "$_\0")) for grep /^$ARGV[0]/, @names;
  ' "$(any_of KUBE- "${NETWORK_SET_PREFIXES[@]}")"
}

# remove_tables: deletes the tables of nftables. Errors are ignored, because a table may not exist, and nft may not be installed.
remove_tables() {
  local table
  for table in 'ip kube-proxy' 'ip6 kube-proxy' "${NETWORK_TABLES[@]}"; do
    nft delete table "${table% *}" "${table#* }" 2>>"$LOG" || true
  done
}
