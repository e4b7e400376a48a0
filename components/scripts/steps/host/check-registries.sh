# Tests, from this node, the CA and the login of each entry of the setting `registries`, before a run changes any host. A server that does
# not answer only causes a warning, because a mirror that is down must not keep a node from being replaced.
# SERVERS has a line `NAME API-URL MIRRORING LOGIN CA` for each registry. MIRRORING is `mirrors` if the registry is a mirror or has one.
# LOGIN (`user:password`) and CA are in Base64, or `-` for none.
# Uses containerd/registry-client.sh (ask_registry, status_in, token_in_answer, token_service).
# Uses lib/lib.sh (WITHOUT_LOCK, as_number, die, warn), lib/proxy.sh (use_proxy).
: "${HOST_NAME:?}" "${SERVERS?}" "${PROXY_EXCEPTIONS:?}"

# The step changes nothing, so it does not take the host's lock.
export WITHOUT_LOCK=yes

main() {
  local name api mirroring login ca
  use_proxy
  while read -r name api mirroring login ca; do
    [[ -n $name ]] || continue
    if [[ $ca == - ]]; then ca=''; else ca=$(base64 -d <<<"$ca"); fi
    if [[ $login == - ]]; then
      check_without_login "$name" "$api" "$ca" "$mirroring"
    else
      check_login "$name" "$api" "$ca" "$mirroring" "$login"
    fi
  done <<<"$SERVERS"
}

# check_without_login NAME API CA MIRRORING: warns if a mirror, or a registry with mirrors, demands a login although its entry has none.
check_without_login() {
  local name=$1 api=$2 ca=$3 mirroring=$4 answer
  answer=$(ask_registry "$api/" "$ca")
  is_registry_answer "$name" "$api/" "$answer" || return 0
  # A 401 that names a token service proves nothing, because public registries give tokens to anonymous users too.
  if [[ $mirroring == mirrors && $(status_in "$answer") == 401 && -z $(token_service "$answer") ]]; then
    warn "the registry $name asks for a login, and has none" "unless pods bring their own, give it an entry with a username in registries"
  fi
}

# check_login NAME API CA MIRRORING LOGIN: tries the login at the registry, and then at the registry's token service, which exchanges a
# login for a token. It ends the step if the login is refused.
check_login() {
  local name=$1 api=$2 ca=$3 mirroring=$4 login=$5 answer service token
  answer=$(ask_registry "$api/" "$ca" "Basic $login")
  is_registry_answer "$name" "$api/" "$answer" || return 0
  [[ $(status_in "$answer") != 200 ]] || return 0
  service=$(token_service "$answer")
  [[ -n $service ]] || refuse_login "$name" "$login" "$answer"
  [[ $service == https://* ]] || die "the registry $name wants the password at ${service%%\?*}, without TLS; nothing was changed" \
    "give the registry's token service an https:// address"

  answer=$(ask_registry "$service" "$ca" "Basic $login")
  is_registry_answer "$name" "$service" "$answer" || return 0
  token=$(token_in_answer "$answer")
  [[ $(status_in "$answer") == 200 && -n $token ]] || refuse_login "$name" "$login" "$answer"

  # The token is tried too, because some services answer a wrong password with the token of an anonymous user.
  answer=$(ask_registry "$api/" "$ca" "Bearer $token")
  is_registry_answer "$name" "$api/" "$answer" || return 0
  [[ $(status_in "$answer") == 200 ]] || refuse_login "$name" "$login" "$answer"
  warn_of_unused_login "$name" "$mirroring"
}

# is_registry_answer NAME URL ANSWER: succeeds if the status is 200, 401 or 403. An untrusted certificate ends the step. After any other
# result, it warns and fails.
is_registry_answer() {
  local name=$1 url=${2%%\?*} answer=$3 status reason
  status=$(status_in "$answer")
  [[ $status != @(200|401|403) ]] || return 0
  if [[ -z $status && $answer =~ verify\ error:num=[0-9]+:([[:print:]]+) ]]; then
    die "the certificate of the registry $name is not trusted at $url: ${BASH_REMATCH[1]}; nothing was changed" \
      "set caFile in the entry for $name in registries to the certificate of its CA, and check the names and dates of the registry's own certificate"
  fi
  reason=${status:+status $status}
  # Without a status, the reason is the sixth field of openssl's first error, such as `Connection refused`.
  [[ -n $reason ]] || reason=$(sed -nE '1 { s/^[0-9A-F]+:error:[^:]*:[^:]*:[^:]*:([^:]*).*/\1/; p }' <<<"$answer" | cut -c 1-200)
  warn "the registry $name was not checked, because $url does not answer as one: ${reason:-no answer in 15 s}" \
    "check its address in registries, and that this host reaches it"
  return 1
}

# refuse_login NAME LOGIN ANSWER: ends the step.
refuse_login() {
  local name=$1 user
  user=$(base64 -d <<<"$2")
  die "the registry $name refuses the password of ${user%%:*} (status $(status_in "$3")); nothing was changed" \
    "correct its username in registries, or run \`kubeadm-ha set-secret registryPasswords $name\`"
}

# warn_of_unused_login NAME MIRRORING: warns if image pulls would not use the login of a registry that only takes tokens. containerd 2.1 and
# later fetches tokens with the login in its own configuration. An older one needs the login from the kubelet, which fails in two cases.
warn_of_unused_login() {
  local name=$1 mirroring=$2 version
  version=$(containerd --version 2>/dev/null | grep -oE '[0-9]+\.[0-9]+' | head -n 1) || true
  # 201 stands for the version 2.1.
  if [[ -n $version ]] && (($(as_number "${version%.*}") * 100 + $(as_number "${version#*.}") >= 201)); then return; fi
  if [[ $mirroring == mirrors ]]; then
    warn "the registry $name only takes tokens, and is a mirror or has one: containerd before 2.1 pulls from it without the login" \
      "use a newer containerd (containerd.package), or name the registry in the images, and give it \`mirrors: []\`"
  elif [[ -f /var/lib/kubelet/config.json ]]; then
    warn "the kubelet reads /var/lib/kubelet/config.json instead of the login of the registry $name" \
      "move that file's logins to registries, and delete it"
  fi
}
