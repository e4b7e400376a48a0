# What the steps that install keys and certificates share.
# Uses lib/dates.sh (epoch_seconds), lib/files.sh (write_if_changed), lib/lib.sh (as_number, die), lib/wait.sh (wait_until).

# This file has the CAs that an external etcd had before its stack lost its state.
REPLACED_ETCD_CAS=$STATE/replaced-etcd-cas

# refuse_replaced_etcd_ca CERTIFICATE: ends the step of a run with that former state, whose certificates would cut this host off from etcd.
refuse_replaced_etcd_ca() {
  [[ ! -f $REPLACED_ETCD_CAS || $(<"$REPLACED_ETCD_CAS") != *"${1%$'\n'}"* ]] ||
    die "this state has the CA that etcd had before \`kubeadm-ha adopt\` rebuilt the state; no certificate was changed" \
      "use the rebuilt state, and never run \`pulumi destroy\` with this one (kubeadm-ha/docs/repair/disaster-recovery.md#pulumis-state-is-lost)"
}

# write_or_remove PATH TEXT: writes a file that only root can read, or deletes it if the text is empty.
write_or_remove() {
  if [[ -n $2 ]]; then write_if_changed "$1" 0600 "$2"; else rm -f "$1"; fi
}

# wait_for_clock CERTIFICATE: the stack's certificates are valid from the moment Pulumi created them, by its machine's clock. A host
# whose clock is behind would reject them.
wait_for_clock() {
  local begin
  begin=$(openssl x509 -noout -startdate -in "$1" | cut -d= -f2 | epoch_seconds)
  wait_until 60 "the clock to reach the certificates' start" clock_past "$begin" ||
    die "the clock is $((begin - $(date +%s))) s behind the start of the cluster's certificates" \
      "synchronize this host's clock and that of the machine that runs Pulumi (chrony or systemd-timesyncd)"
}

clock_past() {
  (($(date +%s) >= $(as_number "$1")))
}
