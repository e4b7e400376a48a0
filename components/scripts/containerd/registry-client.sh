# A small HTTPS client for image registries, with which steps try logins and look for images. It uses openssl, because a host that is not
# prepared yet may have no curl. A registry's login reaches openssl on standard input, never as an argument. No redirect is followed.
# Uses lib/lib.sh (as_number).

# A proxy's URL is [http://][USER:PASSWORD@]HOST:PORT. Group 3 is the user, 4 the password in percent-encoding, and 5 the proxy.
PROXY_URL='^(http://)?(([^:]*):(.*)@)?([^@/]+)/?$'

# ask_registry URL CA [AUTHORIZATION [HEADER]]: sends a GET request, and prints the response with openssl's messages, cut at 256 KiB. CA is
# the text of certificates that are trusted besides the host's own, and may be empty.
ask_registry() {
  local server=${1#https://} host port=443 options proxy login=''
  server=${server%%/*}
  host=${server%:*}
  [[ $server != *:* ]] || port=${server##*:}
  options=(-connect "$host:$port" -quiet -verify_quiet -verify_return_error -partial_chain)
  # A name is checked against the certificate's names, and an IPv4 address against its addresses.
  if [[ $host == *[!0-9.]* ]]; then options+=(-servername "$host" -verify_hostname "$host"); else options+=(-verify_ip "$host"); fi
  # openssl reads the CA from descriptor 3, which the command below opens.
  [[ -z $2 ]] || options+=(-CAfile /dev/fd/3 -CApath /etc/ssl/certs)
  proxy=$(proxy_for "$host" "$port" "${https_proxy:-}")
  if [[ -n $proxy ]]; then
    options+=(-proxy "$proxy")
    login=$(proxy_login "$https_proxy")
  fi
  [[ -z $login ]] || options+=(-proxy_user "${login%%:*}" -proxy_pass env:PROXY_PASSWORD)
  printf '%s\r\n' "GET ${1#"https://$server"} HTTP/1.1" "Host: $server" "User-Agent: kubeadm-ha" "Connection: close" \
    ${3:+"Authorization: $3"} "${@:4}" "" |
    PROXY_PASSWORD=${login#*:} timeout 15 openssl s_client "${options[@]}" 3<<<"$2" 2>&1 | head -c 262144 | tr -d '\0\r' || true
}

# status_in ANSWER: prints the HTTP status, or nothing if no server has answered. openssl's messages may precede the line `HTTP/1.1 200`.
status_in() {
  sed -nE '\|^HTTP/1\.[01] [0-9]{3}| { s/^\S+ (...).*/\1/p; q }' <<<"$1"
}

# proxy_for HOST PORT PROXY-URL: prints the proxy's HOST:PORT, unless there is none, or no_proxy covers the host.
proxy_for() {
  local exceptions exception
  IFS=', ' read -ra exceptions <<<"${no_proxy:-}"
  for exception in "${exceptions[@]}"; do
    # An exception such as `*.example.com:443` covers that domain and all names below it. A lone `*` covers every host.
    exception=${exception#\*}
    exception=${exception%":$2"}
    if [[ .$1 == *".${exception#.}" || ,$no_proxy, == *,\*,* ]] || is_in_range "$1" "$exception"; then return; fi
  done
  if [[ $3 =~ $PROXY_URL ]]; then printf %s "${BASH_REMATCH[5]}"; fi
}

# proxy_login PROXY-URL: prints USER:PASSWORD, or nothing. The password is decoded: `%40` becomes `\x40`, which `%b` prints as `@`.
proxy_login() {
  if [[ $1 =~ $PROXY_URL && -n ${BASH_REMATCH[2]} ]]; then printf %s:%b "${BASH_REMATCH[3]}" "${BASH_REMATCH[4]//%/\\x}"; fi
}

# is_in_range HOST CIDR: succeeds if the host is an IPv4 address in that IPv4 network.
is_in_range() {
  local four='([0-9]+)\.([0-9]+)\.([0-9]+)\.([0-9]+)' i difference=0
  [[ "$1 $2" =~ ^$four\ $four/([0-9]+)$ ]] || return 1
  # Groups 1 to 4 are the bytes of the host, 5 to 8 those of the network, and 9 is the prefix length. `10#` forbids reading 010 as octal.
  # `difference` is the XOR of the two addresses. The host is in the network if all bits of the prefix are 0 there.
  for i in 1 2 3 4; do
    difference=$((difference << 8 | 10#$(as_number "${BASH_REMATCH[i]}") ^ 10#$(as_number "${BASH_REMATCH[i + 4]}")))
  done
  ((difference >> (32 - 10#$(as_number "${BASH_REMATCH[9]}")) == 0))
}

# token_service ANSWER: prints the URL at which the answering registry gives out tokens; nothing if it has none. The registry names it
# in a header such as `WWW-Authenticate: Bearer realm="https://auth.example.com/token",service="registry.example.com"`.
token_service() {
  local challenge realm service=''
  challenge=$(grep -im 1 '^www-authenticate: *bearer ' <<<"$1") || return 0
  [[ $challenge =~ realm=\"(https?://[A-Za-z0-9.:-]+)(/[^\"\ ]*)?\" ]] || return 0
  realm=${BASH_REMATCH[1]}${BASH_REMATCH[2]:-/}
  if [[ $challenge =~ service=\"([^\"]*)\" ]]; then service=${BASH_REMATCH[1]// /%20}; fi
  if [[ $realm == *\?* ]]; then realm+='&'; else realm+='?'; fi
  printf '%s' "${realm}service=$service"
}

# token_in_answer ANSWER: prints the token of an answer, which may have come in chunks; nothing if it has none.
token_in_answer() {
  # The first sed drops the headers and the lines with the chunks' sizes, and the second takes `token` or `access_token` from the JSON.
  sed -E '1,/^$/d; /^[0-9a-fA-F]{1,6}$/d' <<<"$1" | tr -d '\n' | sed -nE 's/.*"(access_)?token" *: *"([A-Za-z0-9._~+\/=-]+)".*/\2/p'
}
