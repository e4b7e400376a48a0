# Renews the certificates that kubeadm has issued on a control plane node, and restarts the components that need it. The API server and etcd
# reload their certificates while they run. The update and the weekly step `renew-certificates` use these functions.
# Uses api/kube.sh (own_api_server).
# Uses control-plane/certificate-dates.sh (future_certificates, kubelet_certificate_invalid, refuse_wrong_clock, stale_components).
# Uses control-plane/login-kubeconfig.sh (KUBECONFIG_USER_FILE, copy_kubeconfig_to), control-plane/static-pods.sh (end_containers).
# Uses control-plane/user-pods.sh (restart_pods_older_than), lib/commands.sh (RUN_AGAIN, run_logged), lib/files.sh (write_if_changed).
# Uses lib/flush.sh (end_work), lib/lib.sh (LOG, STATE, as_number, die, note), lib/paths.sh (KUBELET_CERTIFICATE, MANIFESTS).
# Uses lib/wait.sh (wait_until), node/key-files.sh (SIGNER_CERTIFICATE, trust_in_kubeconfigs).
# Reads the parameters CERTIFICATE_NAMES.

API_SERVER_CERTIFICATE=/etc/kubernetes/pki/apiserver
# New certificates are issued in this directory. It is on the same file system, so that a rename replaces the old file as a whole.
NEW_CERTIFICATES=/etc/kubernetes/pki/new
# These certificates are renewed if kubeadm cannot list any, which happens with an external etcd while the API is down.
OWN_CERTIFICATES="apiserver apiserver-kubelet-client front-proxy-client admin.conf super-admin.conf controller-manager.conf scheduler.conf"
# This file names the certificates that are being renewed, until the components that use them have been restarted.
RENEWING_FILE=$STATE/renewing-certificates

# add_certificate_names KUBEADM-CONFIG-FILE: gives the API server a new certificate if the present one lacks one of the DNS names and
# addresses in the step's parameter CERTIFICATE_NAMES. A name that is no longer wanted is no reason for a new certificate.
add_certificate_names() {
  local name names missing=()
  # An array keeps the shell from expanding a name with an asterisk.
  read -ra names <<<"$CERTIFICATE_NAMES"
  for name in "${names[@]}"; do certificate_has "$name" || missing+=("$name"); done
  ((${#missing[@]} > 0)) || return 0
  note "a new certificate for the API server, with ${missing[*]}"
  issue_component_certificate apiserver "$1"
  await_api_server_certificate
}

await_api_server_certificate() {
  wait_until 120 "the API server's new certificate" api_server_shows_certificate ||
    die "the API server does not use its new certificate" "see /var/log/pods/kube-system_kube-apiserver-$HOST_NAME* on this host, then $RUN_AGAIN"
}

# issue_component_certificate NAME KUBEADM-CONFIG-FILE: replaces a certificate and its key. kubeadm does not overwrite a certificate, and
# deleting the old one first could leave the API server unable to start. So kubeadm issues the new pair in another directory.
# The key is moved into place first. After an interruption there, the old certificate still lacks the names, so the next run starts over.
issue_component_certificate() {
  rm -rf "$NEW_CERTIFICATES"
  install -d -m 0700 "$NEW_CERTIFICATES"
  ln -s ../ca.crt ../ca.key "$NEW_CERTIFICATES"
  run_logged kubeadm init phase certs "$1" --config /dev/stdin \
    < <(sed "s|^kind: ClusterConfiguration$|&\ncertificatesDir: $NEW_CERTIFICATES|" "$2")
  run_logged sync -d "$NEW_CERTIFICATES/$1".{key,crt}
  run_logged mv -f "$NEW_CERTIFICATES/$1".{key,crt} "${API_SERVER_CERTIFICATE%/*}"
  rm -rf "$NEW_CERTIFICATES"
}

# certificate_has NAME-OR-ADDRESS: succeeds if the API server's certificate is valid for this name or address.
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

# renew_kubelet_certificate: issues a new client certificate for the kubelet if the present one is not valid. Otherwise the kubelet would
# not start, and neither would etcd and the API server.
renew_kubelet_certificate() {
  local kubeconfig
  kubelet_certificate_invalid || return 0
  refuse_wrong_clock
  note "a new certificate for the kubelet"
  kubeconfig=$(kubeadm kubeconfig user --client-name "system:node:$HOST_NAME" --org system:nodes 2>>"$LOG")
  # The kubelet keeps its certificate and its key in one file.
  kubectl --kubeconfig /dev/stdin config view --raw -o json <<<"$kubeconfig" |
    jq -r '.users[0].user | (."client-certificate-data", ."client-key-data") | @base64d' >"$KUBELET_CERTIFICATE"
  run_logged systemctl restart kubelet
}

# certificates_due END: prints the names of the certificates that are not valid yet, or expire before END (seconds since 1970).
certificates_due() {
  local name names
  # `externallyManaged` means that this host lacks the key of the certificate's CA, so kubeadm cannot renew the certificate.
  names=$(kubeadm certs check-expiration -o json 2>>"$LOG" | jq -r --argjson limit "$1" '.certificates[]
    | select((.missing or .externallyManaged) | not) | select((.expirationDate | fromdateiso8601) < $limit) | .name') || names=$OWN_CERTIFICATES
  for name in $(future_certificates); do names+=$'\n'$name; done
  # An interrupted run may have renewed some without restarting their components.
  if [[ -f $RENEWING_FILE ]]; then names+=$'\n'$(<"$RENEWING_FILE"); fi
  printf '%s' "$names"
}

# renew_certificates END [OPTION...]: renews the certificates that are due by END. The options are for `kubeadm certs renew`. Pulumi renews
# the certificates of an external etcd.
renew_certificates() {
  local name names
  names=$(certificates_due "$1")
  [[ -n $names ]] || return 0
  refuse_wrong_clock
  write_if_changed "$RENEWING_FILE" 0600 "$names"
  note "renewing certificates: ${names//$'\n'/ }"
  for name in $names; do run_logged kubeadm certs renew "$name" "${@:2}"; done
  # During a rotation of the CA, which the file SIGNER_CERTIFICATE shows, the kubeconfigs must trust both CAs. kubeadm's renewal leaves only
  # the signing CA in them, so trust_in_kubeconfigs puts both back.
  if [[ -f $SIGNER_CERTIFICATE ]]; then trust_in_kubeconfigs; fi
}

# api_server_must_restart: succeeds if the API server needs a restart to get a new loopback certificate, which it uses to call itself.
# An API server creates that certificate at its start, valid for one year (three years since Kubernetes 1.33). From 1.36 on, it restarts by
# itself when the certificate expires. An older API server is restarted in two cases: its serving certificate is being renewed, or its
# loopback certificate expires within 30 days.
api_server_must_restart() {
  { api_server_is_before_1_36 && grep -qsE '^apiserver( |$)' "$RENEWING_FILE"; } || loopback_certificate_expires_within 30
}

# api_server_is_before_1_36: succeeds if this host's API server is older than 1.36.
api_server_is_before_1_36() {
  grep -qs 'kube-apiserver:v1\.3[0-5]\.' "$MANIFESTS/kube-apiserver.yaml"
}

# loopback_certificate_expires_within DAYS: can only succeed for an API server before 1.36.
loopback_certificate_expires_within() {
  local server
  api_server_is_before_1_36 || return 1
  server=$(own_api_server)
  # The API server shows its loopback certificate to a client that asks for this server name.
  [[ $(timeout 10 openssl s_client -connect "${server#https://}" -servername apiserver-loopback-client </dev/null 2>/dev/null |
    openssl x509 -noout -checkend $(($(as_number "$1") * 24 * 3600)) 2>>"$LOG") == *"will expire"* ]]
}

# restart_with_renewed_certificates [NAME...]: restarts the controller manager and the scheduler if this step or a user has renewed their
# certificates, which they only read at their start. It ends their containers, and the kubelet starts new ones. Each NAME is a static pod to
# skip, because the caller has already restarted it.
restart_with_renewed_certificates() {
  local name names='' stale
  # The user's static pods may read admin.conf too, as kube-vip does.
  restart_pods_older_than /etc/kubernetes/admin.conf
  [[ ! -f $RENEWING_FILE ]] || names=$(<"$RENEWING_FILE")
  stale=$(stale_components)
  for name in kube-controller-manager kube-scheduler; do
    [[ " $* " != *" $name "* ]] || continue
    # A certificate is named after its kubeconfig: kube-scheduler has scheduler.conf.
    if [[ $names == *"${name#kube-}.conf"* || $stale == *"$name"* ]]; then end_containers "$name"; fi
  done
  # If a login user has a copy of admin.conf, KUBECONFIG_USER_FILE names that user, and the copy is renewed too.
  if [[ $names == *admin.conf* && -s $KUBECONFIG_USER_FILE ]]; then copy_kubeconfig_to "$(<"$KUBECONFIG_USER_FILE")"; fi
  # The renewal is complete.
  end_work "$RENEWING_FILE"
}
