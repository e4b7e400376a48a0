# A small HTTPS client for image registries, with which steps try logins and look for images. It uses openssl, because a host that is not
# prepared yet may have no curl. A registry's login reaches openssl on standard input, never as an argument. No redirect is followed.
# Uses lib/lib.sh (as_number).

# ask_registry URL CA [AUTHORIZATION [HEADER]]: sends a GET request. It sets ANSWER to the whole response, and STATUS to the HTTP status, or
# to nothing if no server has answered. CA is the text of certificates that are trusted besides the host's own, and may be empty.
ask_registry() {
  local server=${1#https://} host port=443 options
  server=${server%%/*}
  host=${server%:*}
  [[ $server != *:* ]] || port=${server##*:}
  options=(-connect "$host:$port" -quiet -verify_quiet -verify_return_error -partial_chain)
  # A name is checked against the certificate's names, and an IPv4 address against its addresses.
  if [[ $host == *[!0-9.]* ]]; then options+=(-servername "$host" -verify_hostname "$host"); else options+=(-verify_ip "$host"); fi
  # openssl reads the CA from descriptor 3, which the command below opens.
  [[ -z $2 ]] || options+=(-CAfile /dev/fd/3 -CApath /etc/ssl/certs)
  ANSWER=$(
    # add_proxy_options exports the proxy's password, which is why it runs in this subshell. The response is cut at 256 KiB.
    add_proxy_options "$host" "$port"
    printf '%s\r\n' "GET ${1#"https://$server"} HTTP/1.1" "Host: $server" "User-Agent: kubeadm-ha" "Connection: close" ${3:+"Authorization: $3"} \
      "${@:4}" "" | timeout 15 openssl s_client "${options[@]}" 3<<<"$2" 2>&1 | head -c 262144 | tr -d '\0\r' || true
  )
  # ANSWER also has openssl's messages, so the status comes from the first line that looks like `HTTP/1.1 200`.
  STATUS=$(sed -nE '\|^HTTP/1\.[01] [0-9]{3}| { s/^\S+ (...).*/\1/p; q }' <<<"$ANSWER")
}

# add_proxy_options HOST PORT: adds openssl's options for https_proxy to the caller's array `options`, unless no_proxy covers the host.
add_proxy_options() {
  local exceptions exception password
  IFS=', ' read -ra exceptions <<<"${no_proxy:-}"
  for exception in "${exceptions[@]}"; do
    # An exception such as `*.example.com:443` covers that domain and all names below it. A lone `*` covers every host.
    exception=${exception#\*}
    exception=${exception%":$2"}
    if [[ .$1 == *".${exception#.}" || ,$no_proxy, == *,\*,* ]] || is_in_range "$1" "$exception"; then return; fi
  done
  # The address is [http://][USER:PASSWORD@]HOST:PORT. Group 3 is the user, 4 the password in percent-encoding, and 5 the proxy.
  [[ ${https_proxy:-} =~ ^(http://)?(([^:]*):(.*)@)?([^@/]+)/?$ ]] || return 0
  options+=(-proxy "${BASH_REMATCH[5]}")
  [[ -n ${BASH_REMATCH[2]} ]] || return 0
  # The password is decoded: `%40` becomes `\x40`, which `%b` prints as `@`.
  printf -v password %b "${BASH_REMATCH[4]//%/\\x}"
  export PROXY_PASSWORD=$password
  options+=(-proxy_user "${BASH_REMATCH[3]}" -proxy_pass env:PROXY_PASSWORD)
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

# token_service: prints the URL at which the registry of the last ANSWER gives out tokens; nothing if it has none. The registry names it
# in a header such as `WWW-Authenticate: Bearer realm="https://auth.example.com/token",service="registry.example.com"`.
token_service() {
  local challenge realm service=''
  challenge=$(grep -im 1 '^www-authenticate: *bearer ' <<<"$ANSWER") || return 0
  [[ $challenge =~ realm=\"(https?://[A-Za-z0-9.:-]+)(/[^\"\ ]*)?\" ]] || return 0
  realm=${BASH_REMATCH[1]}${BASH_REMATCH[2]:-/}
  if [[ $challenge =~ service=\"([^\"]*)\" ]]; then service=${BASH_REMATCH[1]// /%20}; fi
  if [[ $realm == *\?* ]]; then realm+='&'; else realm+='?'; fi
  printf '%s' "${realm}service=$service"
}

# token_in_answer: prints the token of the last ANSWER, which may have come in chunks; nothing if it has none.
token_in_answer() {
  # The first sed drops the headers and the lines with the chunks' sizes, and the second takes `token` or `access_token` from the JSON.
  sed -E '1,/^$/d; /^[0-9a-fA-F]{1,6}$/d' <<<"$ANSWER" | tr -d '\n' | sed -nE 's/.*"(access_)?token" *: *"([A-Za-z0-9._~+\/=-]+)".*/\2/p'
}
