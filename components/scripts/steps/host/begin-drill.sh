# Causes a fault on this host for `kubeadm-ha drill`, which tests that the cluster survives it. The fault ends by itself, even if the
# command is killed. ACTION is one of these:
# - `kill`: the static pod or service TARGET is killed. The kubelet or systemd starts it again.
# - `stop`: the service TARGET is stopped for DURATION seconds.
# - `isolate`: this host and its PEERS (addresses, separated by commas) do not reach each other for DURATION seconds. If TARGET is set,
#   that service is stopped for the same time. It is keepalived on a load balancer, because an isolated host must not keep the virtual IP.
# - `remove`: like `isolate`, but packets to and from the host's pods are dropped too. To the other hosts, this looks like a power failure.
# Uses control-plane/static-pods.sh (end_tasks, running_containers), lib/lib.sh (WITHOUT_LOCK, die).
: "${HOST_NAME:?}" "${ACTION:?}" "${TARGET?}" "${DURATION:?}" "${PEERS?}"

# Waiting for the host's lock could delay the fault by minutes.
export WITHOUT_LOCK=yes

main() {
  case $ACTION in
    kill) kill_target ;;
    stop)
      arrange_end "systemctl start $TARGET"
      systemctl stop "$TARGET"
      ;;
    isolate) isolate accept ;;
    remove) isolate drop ;;
  esac
}

kill_target() {
  local containers
  # TARGET is tried as a systemd service first, such as an external etcd. Otherwise it is a static pod, whose containers are killed.
  if systemctl is-active -q "$TARGET"; then
    systemctl kill --signal=KILL "$TARGET"
    return
  fi
  mapfile -t containers < <(running_containers "$TARGET" || true)
  ((${#containers[@]} > 0)) || die "$TARGET does not run" "kubeadm-ha status"
  end_tasks SIGKILL "${containers[@]}"
}

# arrange_end COMMAND: schedules the command that ends the fault, as a systemd timer that fires after DURATION seconds. The unit's name is
# fixed, so that systemd refuses a second fault while the first one lasts.
arrange_end() {
  systemd-run --quiet --collect --unit=kubeadm-ha-end-drill --on-active="$DURATION" --timer-property=AccuracySec=100ms bash -c "$1" ||
    die "systemd cannot end a fault later, so none was caused" "if another drill is under way on this host, try again in a minute"
}

# isolate FORWARD-POLICY: drops all packets from and to the PEERS. The policy, `accept` or `drop`, applies to forwarded packets.
isolate() {
  local table='table ip kubeadm-ha-drill'
  command -v nft >/dev/null || die "this host lacks nftables, so no fault was caused" "add \`nodes: { packages: [nftables] }\` to the stack file, and run \`pulumi up\`"
  # The scheduled command adds the table before it deletes it, because deleting a missing table would fail.
  arrange_end "nft 'add $table; delete $table'${TARGET:+; systemctl start $TARGET}"
  nft -f - <<END
$table {
  chain input {
    type filter hook input priority filter; policy accept;
    ip saddr { $PEERS } drop
  }
  chain output {
    type filter hook output priority filter; policy accept;
    ip daddr { $PEERS } drop
  }
  chain forward {
    type filter hook forward priority filter; policy $1;
  }
}
END
  [[ -z $TARGET ]] || systemctl stop "$TARGET"
}
