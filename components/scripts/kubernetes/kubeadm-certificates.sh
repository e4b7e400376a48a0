# The certificates that kubeadm has issued on a control plane. An API server and etcd read theirs again while they run.

API_SERVER_CERTIFICATE=/etc/kubernetes/pki/apiserver
# A new one is issued here. On the same file system, so that it replaces the old one as a whole.
NEW_CERTIFICATES=/etc/kubernetes/pki/new
# With an external etcd and no API, kubeadm cannot list them.
OWN_CERTIFICATES="apiserver apiserver-kubelet-client front-proxy-client admin.conf super-admin.conf controller-manager.conf scheduler.conf"
# The names of those that are being renewed, until what needs it has been restarted.
RENEWING=$STATE/renewing-certificates

# add_certificate_names: CERTIFICATE_NAMES are those of the API server, separated by spaces. A name that is no longer wanted stays.
add_certificate_names() {
  local name names missing=()
  # Not as words of the shell: a name may contain an asterisk.
  read -ra names <<<"$CERTIFICATE_NAMES"
  for name in "${names[@]}"; do certificate_has "$name" || missing+=("$name"); done
  ((${#missing[@]} > 0)) || return 0
  note "a new certificate for the API server, with ${missing[*]}"
  issue_api_server_certificate "$1"
  wait_until 120 "the API server's new certificate" api_server_shows_certificate ||
    die "the API server does not use its new certificate" "see /var/log/pods/kube-system_kube-apiserver-$HOST_NAME* on this host, then $RUN_AGAIN"
}

# issue_api_server_certificate: kubeadm does not replace one that exists, and an API server that starts without one fails. So the old one
# stays until the new one is there. The key goes first: after an interruption between them, the names are still missing in the certificate.
issue_api_server_certificate() {
  rm -rf "$NEW_CERTIFICATES"
  install -d -m 0700 "$NEW_CERTIFICATES"
  ln -s ../ca.crt ../ca.key "$NEW_CERTIFICATES"
  run_logged kubeadm init phase certs apiserver --config /dev/stdin \
    < <(sed "s|^kind: ClusterConfiguration$|&\ncertificatesDir: $NEW_CERTIFICATES|" "$1")
  run_logged mv -f "$NEW_CERTIFICATES"/apiserver.{key,crt} "${API_SERVER_CERTIFICATE%/*}"
  rm -rf "$NEW_CERTIFICATES"
}

# certificate_has NAME: or address.
certificate_has() {
  local kind=host
  if [[ $1 =~ ^[0-9.]+$|: ]]; then kind=ip; fi
  [[ $(openssl x509 -noout "-check$kind" "$1" -in "$API_SERVER_CERTIFICATE.crt" 2>>"$LOG") == *" does match "* ]]
}

api_server_shows_certificate() {
  local shown
  shown=$(openssl s_client -connect "$ADDRESS:6443" </dev/null 2>/dev/null | openssl x509 -noout -fingerprint)
  [[ $shown == "$(openssl x509 -noout -fingerprint -in "$API_SERVER_CERTIFICATE.crt")" ]]
}

# renew_kubelet_certificate: if it has expired. The kubelet would not start, nor etcd and the API server.
renew_kubelet_certificate() {
  local kubeconfig
  kubelet_certificate_expired || return 0
  note "a new certificate for the kubelet"
  kubeconfig=$(kubeadm kubeconfig user --client-name "system:node:$HOST_NAME" --org system:nodes 2>>"$LOG")
  kubectl --kubeconfig /dev/stdin config view --raw -o json <<<"$kubeconfig" |
    jq -r '.users[0].user | (."client-certificate-data", ."client-key-data") | @base64d' >"$KUBELET_CERTIFICATE"
  run_logged systemctl restart kubelet
}

# renew_certificates END [OPTION...]: those that expire before END, in seconds since 1970. Those of an external etcd belong to Pulumi. The
# options are for `kubeadm certs renew`.
renew_certificates() {
  local name names
  names=$(kubeadm certs check-expiration -o json 2>>"$LOG" | jq -r --argjson limit "$1" '.certificates[]
    | select((.missing or .externallyManaged) | not) | select((.expirationDate | fromdateiso8601) < $limit) | .name') || names=$OWN_CERTIFICATES
  # After an interrupted run, too.
  if [[ -f $RENEWING ]]; then names+=$'\n'$(<"$RENEWING"); fi
  [[ -n $names ]] || return 0
  write_if_changed "$RENEWING" 0600 "$names"
  note "renewing certificates: ${names//$'\n'/ }"
  for name in $names; do run_logged kubeadm certs renew "$name" "${@:2}"; done
}

# api_server_must_restart: it calls itself with a certificate that it creates when it starts, for one year up to 1.32, and for three since. Only
# from 1.36 on does it restart by itself when that ends. kubeadm's certificates may be valid for longer, so the real date counts, too.
api_server_must_restart() {
  local host manifest=$MANIFESTS/kube-apiserver.yaml
  grep -qs 'kube-apiserver:v1\.3[0-5]\.' "$manifest" || return 1
  ! grep -qsE '^apiserver( |$)' "$RENEWING" || return 0
  host=$(sed -n 's/.*--advertise-address=//p' "$manifest")
  [[ $(timeout 10 openssl s_client -connect "$host:6443" -servername apiserver-loopback-client </dev/null 2>/dev/null |
    openssl x509 -noout -checkend $((30 * 24 * 3600)) 2>>"$LOG") == *"will expire"* ]]
}

# restart_with_renewed_certificates [NAME...]: the controller manager and the scheduler read theirs only when they start. Those that have
# been restarted are named. The kubelet starts them again.
restart_with_renewed_certificates() {
  local name names
  [[ -f $RENEWING ]] || return 0
  names=$(<"$RENEWING")
  for name in kube-controller-manager kube-scheduler; do
    [[ $names != *"${name#kube-}.conf"* || " $* " == *" $name "* ]] || end_containers "$name"
  done
  if [[ $names == *admin.conf* && -s $KUBECONFIG_USER_FILE ]]; then
    KUBECONFIG_USER=$(<"$KUBECONFIG_USER_FILE")
    login_user_kubeconfig
  fi
  rm -f "$RENEWING"
}
