# Approves the kubelets' requests for serving certificates (CertificateSigningRequests). A request may only ask for the name and the
# addresses that kubeadm-ha has recorded in the cluster for that node. The Node's own status does not count, because its kubelet writes it.
# No request is denied, so that another approver can still approve it.
# Uses api/cluster-record.sh (cluster_record), api/kube.sh (kube).
# Uses api/serving-requests.sh (OBJECTION_KEY, SIGNING_REQUESTS, waiting_requests), host/ipv6.sh (ipv6_digits).
# Uses lib/lib.sh (LOG, not_checked, note, warn), lib/members.sh (recorded_address), lib/records.sh (pick), lib/schedule.sh (SCHEDULED).

# approves_kubelets: succeeds if the stack file asks kubeadm-ha to approve requests. prepare-node.sh then schedules the step
# approve-kubelets, which leaves a file with its parameters in SCHEDULED.
approves_kubelets() {
  [[ -f $SCHEDULED/approve-kubelets ]]
}

# answer_requests < LINES: answers each request as soon as its line of JSON arrives. A failed answer is ignored: the request keeps waiting,
# and a later call gets it again.
answer_requests() {
  local request
  while read -r request; do answer_request "$request" </dev/null || true; done
}

# answer_request JSON: approves the request, or annotates it with the reason against it.
answer_request() {
  local members name objection
  # The cluster's record lists the nodes with their addresses. In a new cluster, the list is empty until the step `check-members` has run.
  members=$(cluster_record members 2>>"$LOG") && [[ -n $members ]] || return 1
  name=$(jq -r '.metadata.name | @uri' <<<"$1") || return 1
  # An objection is the reason against approval. It is written into the annotation OBJECTION_KEY, but only if its text has changed.
  # Both writes carry the resourceVersion that was checked, so the API refuses them if the request has changed or was answered meanwhile.
  if objection=$(check_serving_request "$1" "$members"); then
    jq --arg key "$OBJECTION_KEY" 'del(.metadata.annotations[$key]) | .status.conditions = [{type: "Approved", status: "True",
      reason: "KubeadmHaMember", message: "It has only the name and the address that kubeadm-ha has recorded for this node."}]' <<<"$1" |
      kube replace --raw "$SIGNING_REQUESTS/$name/approval" -f - &>>"$LOG" || return 1
    note "approved $name of $(jq -r .spec.username <<<"$1")"
  elif [[ $objection != "$(jq -r --arg key "$OBJECTION_KEY" '.metadata.annotations[$key]' <<<"$1")" ]]; then
    jq --arg key "$OBJECTION_KEY" --arg why "$objection" '.metadata.annotations[$key] = $why' <<<"$1" |
      kube replace --raw "$SIGNING_REQUESTS/$name" -f - &>>"$LOG" || return 1
    note "not approved: $name of $(jq .spec.username <<<"$1"): $objection"
  fi
}

# check_serving_request REQUEST MEMBERS: succeeds if the request may be approved, and otherwise prints why not. Each check has the form
# `CONDITION || print_objection WHY || return 1`, which works because print_objection always fails.
check_serving_request() {
  local node address ipv6 pem
  # A kubelet is the user system:node:NAME in the group system:nodes.
  node=$(jq -r '.spec | select(any(.groups[]?; . == "system:nodes")).username | capture("\\Asystem:node:(?<name>[a-z0-9.-]+)\\z").name' <<<"$1")
  [[ -n $node ]] || print_objection "it does not come from a kubelet" || return 1
  address=$(recorded_address "$node" "$2")
  [[ -n $address ]] || print_objection "$node is not a node of the stack" || return 1
  # The request must be for the signer of kubelets' serving certificates. Besides the two usual key usages, it may only have "server auth".
  jq -e '.spec | .signerName == "kubernetes.io/kubelet-serving" and .usages - ["digital signature", "key encipherment"] == ["server auth"]' \
    <<<"$1" >/dev/null || print_objection "it is not only for a kubelet's server" || return 1
  # If the text had several PEM blocks, openssl and the signer might read different ones.
  pem=$(jq -er '.spec.request | @base64d
    | select(test("\\A-----BEGIN CERTIFICATE REQUEST-----\n[A-Za-z0-9+/=\n]+-----END CERTIFICATE REQUEST-----\n?\\z"))' <<<"$1") ||
    print_objection "it is not a single request in PEM" || return 1
  [[ $(openssl req -noout -subject -nameopt RFC2253 <<<"$pem" 2>>"$LOG") == "subject=CN=system:node:$node,O=system:nodes" ]] ||
    print_objection "its subject is not O=system:nodes, CN=system:node:$node" || return 1
  # Without dual stack, the column `ipv6` is empty.
  ipv6=$(pick member ipv6 name="$node" <<<"$2")
  requests_only_these_names "$node" "$address" "$ipv6" "$pem" ||
    print_objection "it asks for $(requested_names "$pem"), and the stack has only $node and $address${ipv6:+ and $ipv6} for this node"
}

# print_objection WHY: prints why a request is not approved, and fails.
print_objection() {
  printf '%s' "$1"
  return 1
}

# requests_only_these_names NAME ADDRESS IPV6-ADDRESS PEM: succeeds if the request's Subject Alternative Names are some of the first three
# arguments, and nothing else. The IPv6 address may be empty.
# openssl's readable text cannot be trusted here: a name with a line break could hide other names, and a second list of names is not shown.
# So the function encodes the allowed names in DER, and compares bytes. The tag 82 is a DNS name, 87 an IP address, and 30 a sequence.
requests_only_these_names() {
  local structure asked name address ipv6='' addresses names
  structure=$(openssl asn1parse <<<"$4" 2>>"$LOG") || return 1
  asked=$(grep -a -A 1 ':X509v3 Subject Alternative Name' <<<"$structure") || return 1
  # Exactly one list of names gives two lines: the extension's name, and its bytes as `[HEX DUMP]:…`.
  [[ $(wc -l <<<"$asked") == 2 ]] || return 1
  # From here on, `name`, `address` and `ipv6` are DER elements in hexadecimal digits.
  name=$(der 82 "$(printf %s "$1" | od -An -v -tx1 | tr -d ' \n' | tr a-f A-F)")
  # shellcheck disable=SC2086 # the four numbers of the address
  address=$(der 87 "$(printf %02X ${2//./ })")
  [[ -z $3 ]] || ipv6=$(der 87 "$(ipv6_digits "$3")")
  # The loops build each allowed list: with or without the name, and with both addresses, one or none. Both orders of the addresses are
  # allowed, because a kubelet sorts them as texts. The function succeeds at the first list that is not empty and equals the request's.
  for addresses in "$address$ipv6" "$ipv6$address" "$address" "$ipv6" ''; do
    for names in "$name$addresses" "$addresses"; do
      [[ -z $names || ${asked##*'[HEX DUMP]:'} != "$(der 30 "$names")" ]] || return 0
    done
  done
  return 1
}

# der TAG CONTENT: prints a DER element: tag, length and content, all in hexadecimal digits. The length takes one byte, which works below
# 128 bytes. That is enough, because a node's name has at most 63 bytes.
der() {
  printf '%s%02X%s' "$1" $((${#2} / 2)) "$2"
}

# requested_names PEM: prints the names and addresses that the request asks for, for a message.
requested_names() {
  openssl req -noout -text <<<"$1" 2>>"$LOG" | sed -n '/Subject Alternative Name/ { n; s/^ *//p; q }' | tr -cd ' -~' | cut -c 1-300 |
    grep . || printf 'no name'
}

# approve_waiting_requests: answers the waiting requests once. A run calls this, because the scheduled step may not be running.
approve_waiting_requests() {
  approves_kubelets || return 0
  waiting_requests 2>>"$LOG" | answer_requests || true
}

# warn_of_objections: warns of requests that were not approved. Their kubelets may still have a certificate, but only until that expires.
warn_of_objections() {
  local found
  approves_kubelets || return 0
  # The warning quotes the objections for at most three kubelets, in printable characters only.
  found=$(waiting_requests 2>>"$LOG" | jq -rs --arg key "$OBJECTION_KEY" 'map(select(.metadata.annotations[$key])) | unique_by(.spec.username)[:3]
    | map("\(.metadata.name) of \(.spec.username): \(.metadata.annotations[$key])") | join("; ") | gsub("[^ -~]"; " ")[:1000]') ||
    not_checked "whether requests for serving certificates are waiting" "\`kubectl get csr\` shows them"
  [[ -z $found ]] || warn "requests for serving certificates are not approved: $found" \
    "kubeadm-ha/docs/operate/certificates.md says what is approved, and how to approve more"
}
