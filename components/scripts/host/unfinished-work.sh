# The only list of the markers of unfinished work. A step creates such a file before it begins a change, and removes it when the change
# works. `kubeadm-ha release` and the reset of a node read this list. Hosts keep these files across releases, so never rename one.
# The other files in $STATE are in docs/develop/architecture.md#files-on-a-host. A test demands that each file is listed here or there.
# Uses host/maintenance.sh (RUN_MAINTENANCE_AGAIN), lib/lib.sh (STATE).

# Each line has these columns:
# - FILE: the marker's path, which may be a glob, and is in $STATE unless it begins with a slash;
# - FINISHER: a word for the command that finishes the work, such as `up` for `pulumi up`. how_to_finish turns it into advice;
# - RESET: `reset` if `kubeadm reset` makes the work pointless, because it deletes the files in question, and else `-`;
# - MEANING: a text for the user. There "not proved" and "on trial" say that a change has not passed its smoke test yet.
UNFINISHED_WORK="\
maintenance                maintenance -     its maintenance has not ended
repair                     repair      -     a repair has not ended
stood-down                 repair      -     it has stood down, because the cluster has gone on without it
conversion/begun           convert     -     its conversion has not ended
pki/signer.crt             keys        -     a rotation of the cluster's CA has not ended
new-keys                   up          reset static pods have not read the new keys
kubelet-restart            up          reset the kubelet has not read its new CAs or its new certificate
awaits-serving-certificate up          reset the kubelet has not got its new serving certificate
renewing-certificates      up          reset a renewal of certificates has not ended
etcd-ca-restart            up          reset etcd or the API server has not read etcd's new CA
new-etcd-ca                up          reset the API server has not read the new CA of the existing etcd
moving-to-endpoint         up          reset components have not restarted for the new endpoint
former-manifests           up          reset new manifests of the control plane are not proved
former-kubelet             up          reset new settings of the kubelet or containerd are not proved
static-pods/former         up          reset a change of your static pods is not proved
intermediate-etcd          up          reset an intermediate release of etcd is not proved
stopped-manifests/*.yaml   up          reset static pods are stopped
kubeadm-restore            up          -     a restore has not set this control plane up
former-*.json              up          -     new settings of kube-proxy or the pod network are on trial
former-etcd/files          up          -     the takeover of this etcd member has not ended
containerd-restart         up          -     containerd has not started with its new settings
etcd-image                 up          -     an image of etcd is still unpacked or mounted
closed-ports.nft           up          -     this node refuses the load balancers' connections, until its update or its maintenance ends
cordoned                   up          -     an earlier release has cordoned this node
/etc/systemd/system/kubelet.service.d/kubeadm-ha-former.conf up - the previous kubelet runs, because an upgrade has failed"

# unfinished_work: prints a line `FILE FINISHER RESET MEANING` for each marker that this host has.
unfinished_work() {
  local marker finisher reset meaning file
  while read -r marker finisher reset meaning; do
    [[ $marker == /* ]] || marker=$STATE/$marker
    # The marker has no quotes, so that a glob is expanded.
    for file in $marker; do
      [[ ! -e $file ]] || echo "$file $finisher $reset $meaning"
    done
  done <<<"$UNFINISHED_WORK"
}

# how_to_finish FINISHER: prints the advice for a value of the list's second column.
how_to_finish() {
  case $1 in
    up) printf %s "finish it with \`pulumi up\` (kubeadm-ha/docs/repair/troubleshooting.md)" ;;
    keys) printf %s "finish the rotation or call it off (kubeadm-ha/docs/operate/replacing-keys.md)" ;;
    maintenance) printf %s "$RUN_MAINTENANCE_AGAIN" ;;
    repair) printf %s "run \`kubeadm-ha repair $HOST_NAME\` again" ;;
    convert) printf %s "run the same \`kubeadm-ha convert\` again" ;;
  esac
}

# forget_work_after_reset: removes the markers of the work that `kubeadm reset` has made pointless.
forget_work_after_reset() {
  local file reset
  while read -r file _ reset _; do
    [[ $reset != reset ]] || rm -rf "$file"
  done <<<"$(unfinished_work)"
}
