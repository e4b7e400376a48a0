# Tests, from this node, the CA and the login of each entry of the setting `registries`, before a run changes any host. A server that does
# not answer only causes a warning, because a mirror that is down must not keep a node from being replaced.
# SERVERS has a line `NAME API-URL MIRRORING LOGIN CA` for each registry. MIRRORING is `mirrors` if the registry is a mirror or has one.
# LOGIN (`user:password`) and CA are in Base64, or `-` for none.
# Uses containerd/registry-client.sh (ask_registry, token_in_answer, token_service), lib/lib.sh (WITHOUT_LOCK, as_number, die, warn).
# Uses lib/proxy.sh (use_proxy).
: "${HOST_NAME:?}" "${SERVERS?}" "${PROXY_EXCEPTIONS:?}"

# The step changes nothing, so it does not take the host's lock.
export WITHOUT_LOCK=yes

main() {
  local name api mirroring login ca
  use_proxy
  while read -r name api mirroring login ca; do
    [[ -n $name ]] || continue
    if [[ $ca == - ]]; then ca=''; else ca=$(base64 -d <<<"$ca"); fi
    if [[ $login == - ]]; then check_without_login; else check_login; fi
  done <<<"$SERVERS"
}

# The functions below read main's variables name, api, mirroring, login and ca. Each request sets STATUS to its HTTP status, which is empty
# if no server has answered, and ANSWER to the whole response or to openssl's error.
# A registry may send clients to a "token service", which exchanges a login for a token. token_service prints its URL from the last ANSWER.

# check_without_login: warns if a mirror, or a registry with mirrors, demands a login although its entry has none.
check_without_login() {
  is_answered "$api/" || return 0
  # A 401 that names a token service proves nothing, because public registries give tokens to anonymous users too.
  if [[ $mirroring == mirrors && $STATUS == 401 && -z $(token_service) ]]; then
    warn "the registry $name asks for a login, and has none" "unless pods bring their own, give it an entry with a username in registries"
  fi
}

# check_login: tries the login at the registry, and then at its token service. It ends the step if the login is refused.
check_login() {
  local service token
  is_answered "$api/" "Basic $login" || return 0
  [[ $STATUS != 200 ]] || return 0
  service=$(token_service)
  [[ -n $service ]] || refuse_login
  [[ $service == https://* ]] || die "the registry $name wants the password at ${service%%\?*}, without TLS; nothing was changed" \
    "give the registry's token service an https:// address"
  is_answered "$service" "Basic $login" || return 0
  token=$(token_in_answer)
  [[ $STATUS == 200 && -n $token ]] || refuse_login
  # The token is tried too, because some services answer a wrong password with the token of an anonymous user.
  is_answered "$api/" "Bearer $token" || return 0
  [[ $STATUS == 200 ]] || refuse_login
  warn_of_unused_login
}

# is_answered URL [AUTHORIZATION]: sends a request, and succeeds if the status is 200, 401 or 403. An untrusted certificate ends the step.
# After any other result, it warns and fails.
is_answered() {
  local reason
  ask_registry "$1" "$ca" "${2:-}"
  [[ $STATUS != @(200|401|403) ]] || return 0
  if [[ -z $STATUS && $ANSWER =~ verify\ error:num=[0-9]+:([[:print:]]+) ]]; then
    die "the certificate of the registry $name is not trusted at ${1%%\?*}: ${BASH_REMATCH[1]}; nothing was changed" \
      "set caFile in the entry for $name in registries to the certificate of its CA, and check the names and dates of the registry's own certificate"
  fi
  reason=${STATUS:+status $STATUS}
  # Without a status, the reason is the sixth field of openssl's first error, such as `Connection refused`.
  [[ -n $reason ]] || reason=$(sed -nE '1 { s/^[0-9A-F]+:error:[^:]*:[^:]*:[^:]*:([^:]*).*/\1/; p }' <<<"$ANSWER" | cut -c 1-200)
  warn "the registry $name was not checked, because ${1%%\?*} does not answer as one: ${reason:-no answer in 15 s}" \
    "check its address in registries, and that this host reaches it"
  return 1
}

refuse_login() {
  local user
  user=$(base64 -d <<<"$login")
  die "the registry $name refuses the password of ${user%%:*} (status $STATUS); nothing was changed" \
    "correct its username in registries, or run \`kubeadm-ha set-secret registryPasswords $name\`"
}

# warn_of_unused_login: warns if image pulls would not use the login of a registry that only takes tokens. containerd 2.1 and later fetches
# tokens with the login in its own configuration. An older containerd needs the login from the kubelet, which fails in the two cases below.
warn_of_unused_login() {
  local version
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
