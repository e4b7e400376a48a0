# The remedy of `kubeadm-ha repair` for damaged data of containerd: it ends all containers, and gives containerd a new, empty store. The
# pods' volumes stay, because they are in the kubelet's directory and elsewhere. The old store is not deleted, but "put aside": it is moved
# into a subdirectory, whose name is in ASIDE. An argument ETCD-HOSTS is empty unless this host has an etcd member.
# Uses containerd/containerd-service.sh (containerd_root), containerd/containerd.sh (restart_containerd).
# Uses etcd/etcdctl.sh (member_ids, serves), etcd/quorum.sh (can_restart, describe_need, judge_voters).
# Uses etcd/release-member.sh (release_member), host/teardown-folders.sh (unmount_below), lib/commands.sh (RUN_AGAIN, attempt, run_logged).
# Uses lib/flush.sh (flush_to_disk), lib/lib.sh (LOG, as_number, die, note, warn), lib/wait.sh (wait_until).
# Uses network/pod-networks.sh (remove_network), repair/aside.sh (ASIDE, put_aside, refuse_mounts).
# Reads the parameters ONLY_CHECK.

# guard_containerd ETCD-HOSTS: ends the step if the remedy is not safe. The node's etcd member ends with the other containers, so etcd must
# keep its quorum without it.
guard_containerd() {
  local root poll
  root=$(containerd_root)
  # A directory with a mount point in it cannot be put aside.
  refuse_mounts "$root"/io.containerd.*
  # The command runs this guard with ONLY_CHECK before it asks the user. Only then can a warning still change the user's mind.
  [[ -z $ONLY_CHECK ]] || warn_of_space "$root"
  # The quorum is not at risk if the host has no etcd member, or if its member answers no read anyway.
  if [[ -z $1 ]] || ! serves "$ADDRESS"; then return 0; fi
  poll=$(judge_voters can_restart "$ADDRESS" "$(member_ids "$ADDRESS" "$ADDRESS")") ||
    die "the repair restarts the etcd member of this host, and etcd would lose its quorum: $(describe_need "$poll");\
 no container was ended" \
      "first bring the other members back, as \`kubeadm-ha status\` says, then $RUN_AGAIN"
}

# warn_of_space DIRECTORY: warns if new images may not fit beside the old data. The kubelet's garbage collection cannot free what is put
# aside, and the kubelet evicts pods when a tenth of the disk is left.
warn_of_space() {
  local used size free
  used=$(timeout 30 du -sxm --exclude="$ASIDE" "$1" 2>>"$LOG" | cut -f 1) || true
  read -r size free < <(df -B1M --output=size,avail "$1" | tail -n 1)
  (($(as_number "$free") - $(as_number "${used:-0}") > $(as_number "$size") / 10)) || warn "containerd's data take ${used:-?} MiB and stay on the disk, where $free MiB are free for the new images" \
    "delete $1/$ASIDE soon after the repair"
}

# repair_containerd ETCD-HOSTS: carries the remedy out, after guard_containerd has allowed it.
repair_containerd() {
  local root
  root=$(containerd_root)
  # A lost voter is no reason to refuse, because on this host the member can only join again once containers start.
  if [[ -n $1 ]] && serves "$ADDRESS"; then release_member "$ADDRESS" "$1" can_restart despite-lost-voters; fi
  run_logged systemctl stop kubelet containerd
  end_all_containers
  unmount_below /run/containerd/
  unmount_below /run/netns/cni-
  # Only the runtime files of Kubernetes' containers are deleted. Docker may use the same containerd, and its directories must stay.
  rm -rf --one-file-system /run/containerd/io.containerd.*/k8s.io /run/containerd/io.containerd.{grpc.v1.cri,sandbox.*} /run/containerd/runc/k8s.io \
    /run/netns/cni-*
  # Nothing tells the pod network that the pods are gone, so it would keep their addresses and their host ports. This clears its state.
  remove_network
  put_aside "$root" "$root"/io.containerd.*
  flush_to_disk "$root"
  restart_containerd
  attempt systemctl start kubelet
}

# end_all_containers: ends the containers by signals, without containerd. Each container's first process is a child of a shim, and gets
# 30 s to end.
end_all_containers() {
  local shims
  shims=$(pgrep -d , -f '^[^ ]*containerd-shim[^ ]* -namespace k8s\.io ') || return 0
  note "ending all containers"
  # The API server ends first, or a load balancer would lead clients to it while it has no etcd.
  if pkill -TERM -P "$shims" -x kube-apiserver; then wait_until 10 "the API server to end" lacks_processes -P "$shims" -x kube-apiserver || true; fi
  pkill -KILL -P "$shims" -x kube-apiserver || true
  pkill -TERM -P "$shims" || true
  wait_until 30 "the containers to end" lacks_processes -P "$shims" || true
  pkill -KILL -P "$shims" || true
  # A container in the host's PID namespace may have left children, which do not end with its first process.
  attempt systemctl kill --signal=KILL kubepods.slice
  # shellcheck disable=SC2086 # a list of numbers
  kill -KILL ${shims//,/ } 2>>"$LOG" || true
}

# lacks_processes PGREP-ARGUMENTS...: succeeds if no process matches.
lacks_processes() {
  ! pgrep "$@"
}
