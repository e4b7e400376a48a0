# Makes the API servers store every Secret again that is not encrypted yet. An empty patch does that, and changes nothing else. Such a patch
# cannot conflict with another change, and needs no Secret's contents.
# Uses api/kube.sh (kube), lib/commands.sh (RUN_AGAIN), lib/lib.sh (die, note).
: "${HOST_NAME:?}"

main() {
  local secrets errors
  # This table has only names and sizes.
  secrets=$(kube get secrets --all-namespaces --no-headers)
  [[ -n $secrets ]] || return 0
  note "encrypting $(wc -l <<<"$secrets") Secrets"
  # Each row, which begins with the namespace and the name, becomes an object that only identifies its Secret.
  secrets=$(jq -Rc '[splits(" +")] | {apiVersion: "v1", kind: "Secret", metadata: {namespace: .[0], name: .[1]}}' <<<"$secrets")
  if errors=$(kube patch --type merge -p '{}' -o name -f - <<<"$secrets" 2>&1 >/dev/null); then return; fi
  # A Secret may have been deleted meanwhile.
  errors=$(grep -v -e '(NotFound)' -e '^Warning: ' <<<"$errors") || return 0
  die "some Secrets are not encrypted yet:
$(head -n 5 <<<"$errors" | cut -c 1-300 | sed 's/^/    /')" "let your admission webhooks and policies accept an update of them, then $RUN_AGAIN"
}
