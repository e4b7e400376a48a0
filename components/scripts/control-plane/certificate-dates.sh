# Reads the dates of a control plane node's certificates, and checks that this host's clock is good enough to renew them.
# Uses control-plane/control-plane-keys.sh (KUBEADM_CERTIFICATES, certificate_in), host/host-readings.sh (certificate_dates).
# Uses lib/dates.sh (epoch_seconds), lib/lib.sh (LOG, as_number, die), lib/paths.sh (KUBEADM_PKI, KUBELET_CERTIFICATE).
# Uses lib/schedule.sh (clock_state), node/key-files.sh (kubelet_certificate_expired), node/servers.sh (server_in).

# future_certificates: prints kubeadm's names for the certificates that are not valid yet. kubeadm cannot tell, because it only lists
# expiry dates. A certificate is left out if this host lacks its CA's key, and so cannot renew it.
future_certificates() {
  local name file ca
  # This is a shortcut for the usual case. certificate_dates reads all certificates at once, and its first column is the start of validity.
  [[ -n $(certificate_dates | awk -v now="$EPOCHSECONDS" '$1 > now') ]] || return 0
  # Each line of KUBEADM_CERTIFICATES (control-plane/control-plane-keys.sh) has a certificate's name, its file, and its CA.
  while read -r name file ca; do
    if [[ -f $KUBEADM_PKI/$ca.key ]] && begins_after "/etc/kubernetes/$file" "$EPOCHSECONDS"; then echo "$name"; fi
  done <<<"$KUBEADM_CERTIFICATES"
}

kubelet_certificate_invalid() {
  kubelet_certificate_expired || begins_after "$KUBELET_CERTIFICATE" "$EPOCHSECONDS"
}

# refuse_wrong_clock: ends the step if this host's clock is wrong by more than a day. Good certificates then seem invalid here, and new ones
# would be invalid everywhere else. A smaller error is tolerated, so that hosts without NTP keep getting their renewals.
refuse_wrong_clock() {
  local day=86400 server_time problem
  if begins_after "$KUBEADM_PKI/ca.crt" $((EPOCHSECONDS + day)); then
    problem="is before the start of the cluster's CA"
  else
    server_time=$(api_time | as_number)
    [[ -n $server_time ]] || return 0
    ((server_time > EPOCHSECONDS + day || server_time < EPOCHSECONDS - day)) || return 0
    problem="differs by more than a day from the API servers' clocks"
  fi
  # If NTP has synchronized this host's clock, the other clock is the wrong one, and the step goes on.
  [[ $(clock_state) == *NTPSynchronized=yes* ]] || die "this host's clock $problem: it shows $(date -u '+%F %R') UTC; no certificate was renewed" \
    "correct the clock that is wrong (\`kubeadm-ha status\` names it), for example with \`timedatectl set-ntp true\`, then try again"
}

# api_time: prints the median time of three answers at the endpoint, which usually come from different API servers, or prints nothing. The
# servers' certificates are not verified, because verifying them needs the right time.
api_time() {
  local server i
  server=$(server_in /etc/kubernetes/admin.conf)
  # The time is in each answer's header Date, and the second of three sorted times is the median.
  for ((i = 0; i < 3; i++)); do curl -sk -m 2 -o /dev/null -D - "https://$server/livez" || true; done |
    sed -n 's/^date: \([^\r]*\).*/\1/Ip' | epoch_seconds | sort -n | sed -n 2p || true
}

# stale_components: prints which of kube-controller-manager and kube-scheduler have not restarted since their certificate was renewed.
# A container's start time is the date of its config.json, which containerd writes at the start, and deletes when the container has ended.
stale_components() {
  local name kubeconfig container_file
  for name in controller-manager scheduler; do
    kubeconfig=/etc/kubernetes/$name.conf
    # The container of a component is found by its argument --kubeconfig.
    container_file=$(grep -lsF -- "\"--kubeconfig=$kubeconfig\"" /run/containerd/io.containerd.runtime.v2.task/k8s.io/*/config.json) || continue
    container_file=${container_file%%$'\n'*}
    if [[ $kubeconfig -nt $container_file ]] && was_issued_after "$kubeconfig" "$(stat -c %Y "$container_file")"; then echo "kube-$name"; fi
  done
}

# was_issued_after KUBECONFIG TIME: succeeds if the kubeconfig's certificate was issued after TIME, in seconds since 1970. The file's date
# alone cannot tell, because an edit or a copy changes it too.
was_issued_after() {
  local begin end since
  read -r begin end < <(validity_of "$1") && since=$(as_number "$2") || return 1
  # A file that is dated in the future does not count: it would still seem newer than its component after every restart.
  (($(stat -c %Y "$1") <= EPOCHSECONDS)) || return 1
  # A certificate does not say when it was issued. But kubeadm lets its validity begin five minutes before that time.
  if (($(as_number "$begin") + 300 >= since)); then return 0; fi
  # kubeadm 1.30 gives a certificate the start date of its CA. The time of issue then follows from the expiry, which is one year later.
  (($(as_number "${end:-0}") - 365 * 24 * 3600 >= since))
}

# begins_after FILE TIME: succeeds if the certificate in the file only becomes valid after TIME, in seconds since 1970.
begins_after() {
  local begin
  [[ -f $1 ]] && read -r begin _ < <(validity_of "$1") && (($(as_number "$begin") > $(as_number "$2")))
}

# validity_of FILE: prints when the certificate in this file or kubeconfig begins and ends, in seconds since 1970.
validity_of() {
  certificate_in "$1" 2>>"$LOG" | openssl x509 -noout -dates 2>>"$LOG" | cut -d = -f 2 | epoch_seconds | paste -d ' ' - - || true
}
