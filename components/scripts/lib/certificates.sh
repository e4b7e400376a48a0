# Helpers for the steps that install keys and certificates on nodes and etcd hosts.
# Uses lib/dates.sh (epoch_seconds), lib/files.sh (write_if_changed), lib/lib.sh (STATE, as_number, die), lib/wait.sh (wait_until).

# This file lists the CAs that an external etcd had before Pulumi's state was lost and rebuilt.
REPLACED_ETCD_CAS=$STATE/replaced-etcd-cas

# refuse_replaced_etcd_ca CERTIFICATE: ends the step if this CA is in that list. The run then uses the lost state, whose certificates would
# cut this host off from etcd.
refuse_replaced_etcd_ca() {
  [[ ! -f $REPLACED_ETCD_CAS || $(<"$REPLACED_ETCD_CAS") != *"${1%$'\n'}"* ]] ||
    die "this state has the CA that etcd had before \`kubeadm-ha adopt\` rebuilt the state; no certificate was changed" \
      "use the rebuilt state, and never run \`pulumi destroy\` with this one (kubeadm-ha/docs/repair/disaster-recovery.md#pulumis-state-is-lost)"
}

# write_or_remove PATH TEXT: writes a file that only root can read, or deletes it if the text is empty.
write_or_remove() {
  if [[ -n $2 ]]; then write_if_changed "$1" 0600 "$2"; else rm -f "$1"; fi
}

# wait_for_clock CERTIFICATE-FILE: waits until the certificate is valid by this host's clock. The stack's certificates begin at the moment
# when Pulumi created them, so a host whose clock is behind would reject them.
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
