# Applies manifests so that their objects can be pruned later (prune.sh). The steps for the pod network and for add-ons use this.
# - An OWNER is `pod-network`, `metrics-server` or `addons`. The cluster's record, a ConfigMap, lists the objects of each owner's manifests.
#   An annotation marks the objects that the owner has created, and only those may be pruned.
# - OBJECTS are JSON, one a line. They may be Secrets, so they never become a program's argument, and never go into a file or a log.
# - WHAT names the manifest in messages, as in "the add-on cert-manager".
# Uses addons/fields.sh (apply_fields, field_manager), addons/manifests.jq (JQ_MANIFESTS), addons/pod-security.sh (remember_violations).
# Uses api/cluster-record.sh (cluster_record, write_cluster_record), api/kube.sh (kube), lib/commands.sh (ETCD_IS_FULL, RUN_AGAIN).
# Uses lib/lib.sh (LOG, die, warn), lib/wait.sh (waited).

# manifests.jq has this name too.
OWNER_ANNOTATION=kubeadm-ha/owner
# A manifest may wait this long for a CRD or a webhook, whose pod may have to pull its image first.
APPLY_SECONDS=300
# These errors may go away within that time.
TRANSIENT_ERRORS='no matches for kind|failed calling webhook|conversion webhook|could not find the requested resource|unable to handle the request'
TRANSIENT_ERRORS+='|being terminated|is terminating|deadline exceeded|Timeout exceeded|[(]Timeout[)]'
# kubectl prints such lines beside its errors, for example while an APIService is down.
KUBECTL_NOISE='^([EWI][0-9]{4} |Warning: |ensure CRDs are installed|$)'
# With `yes`, any field of a chart's objects, except their names, may have a secret. So the API's answers stay out of logs and messages.
HAS_SECRETS=no
# With `yes`, an owner also gets the objects that a release of kubeadm-ha has created without an annotation.
ADOPTS=no

# with_secrets_of ADDON COMMAND...: runs the command with HAS_SECRETS, if the add-on is a chart with secret values. ADDON is JSON, and may
# also be a list of add-ons.
with_secrets_of() {
  local HAS_SECRETS
  HAS_SECRETS=$(jq -r 'if [.] | flatten | any(.release.secrets[0]) then "yes" else "no" end' <<<"$1")
  "${@:2}"
}

# with_adoption COMMAND...: runs the command with ADOPTS.
with_adoption() {
  local ADOPTS=yes
  "$@"
}

# parse_manifest MANIFEST: prints the manifest as JSON. Before 1.33, kubectl takes every text that begins with a brace for JSON, so YAML in
# flow style gets a `---` in front.
parse_manifest() {
  local text=$1
  [[ ! $text =~ ^[[:space:]]*\{ ]] || jq empty <<<"$text" 2>/dev/null || text=$'---\n'$text
  kubectl patch --local --type merge -p '{}' -o json -f - <<<"$text"
}

# objects_in WHAT MANIFEST: prints the manifest's objects. It drops fields such as the UID, which an object has if it was saved from a
# cluster. kubectl's errors may quote secrets of the manifest, so the message ends before the first quotation mark or brace.
objects_in() {
  local said
  # The redirections put only the errors into `said`, and let the objects through to standard output.
  if ! { said=$({ parse_manifest "$2" |
    jq -c '.items[]? // . | del(.metadata | .uid, .resourceVersion, .managedFields, .creationTimestamp, .generation)' >&3; } 2>&1); } 3>&1; then
    die "the manifest of $1 cannot be read: $(head -n 1 <<<"${said%%[\"\'\`\{]*}")" "correct it, then $RUN_AGAIN"
  fi
}

# recorded_objects OWNER: prints `KIND GROUP NAMESPACE NAME` for each object in the owner's record.
recorded_objects() {
  # kubectl prints `<no value>` for a key that the ConfigMap lacks.
  cluster_record "objects.$1" | sed '/^<no value>$/d'
}

# object_lines OBJECTS: prints `KIND GROUP NAMESPACE NAME` for each of the objects.
object_lines() {
  jq -r "$JQ_MANIFESTS"' manifest_entry' <<<"$1"
}

# record_objects OWNER OBJECTS: adds the objects to the record. That comes before they are applied, so an interrupted run forgets none.
record_objects() {
  local former all
  former=$(recorded_objects "$1")
  all=$({ printf '%s\n' "$former" && object_lines "$2"; } | awk 'NF && !seen[$0]++')
  [[ $all == "$former" ]] || write_cluster_record "objects.$1" "$all"
}

# installed_objects OBJECTS [whole]: prints those of the objects that exist, as the cluster has them; without `whole` only their kind and
# their metadata. An object of an unknown kind counts as missing.
installed_objects() {
  local names said
  names=$(jq -c "$JQ_MANIFESTS"' object_stub' <<<"$1") || return 1
  if ! { said=$({ kube get --ignore-not-found --show-managed-fields -o json -f - <<<"$names" |
    jq -c --arg extent "${2:-}" '.items[]? // . | select(.kind != "List")
      | if $extent == "whole" then . else {apiVersion, kind, metadata} end' >&3; } 2>&1); } 3>&1; then
    # kubectl has failed, which is expected for an unknown kind. grep prints all other errors, and the function fails if there are any.
    ! grep -vE "$KUBECTL_NOISE|no matches for kind" <<<"$said" >&2
  fi
}

# claimed_objects OWNER OBJECTS: prints the objects, and adds the owner's annotation to those that this owner may prune later.
claimed_objects() {
  local installed
  installed=$(installed_objects "$2") || return 1
  jq -cn --arg owner "$1" --arg adopts "$ADOPTS" --slurpfile installed <(printf %s "$installed") "$JQ_MANIFESTS"'
    INDEX($installed[]; installed_entry) as $index | inputs | claimed_for($owner; counterpart_in($index); $adopts == "yes")' <<<"$2"
}

# apply_manifest OWNER WHAT OBJECTS: applies the objects in the three parts of apply_part, and retries the failed parts while the errors are
# transient. A failed part does not hold up the next part, which may create or repair the webhook that the failed part waits for.
apply_manifest() {
  local owner=$1 what=$2 objects=$3 begin=$SECONDS pending_parts='first secrets rest' failed_parts part errors said warnings=''
  while true; do
    failed_parts='' errors=''
    for part in $pending_parts; do
      if said=$(apply_part "$owner" "$part" "$objects" 2>&1 >>"$LOG"); then
        # Warnings may quote secrets. Of a chart with secret values only this phrase is kept, and of the part `secrets` nothing.
        [[ $HAS_SECRETS == no ]] || said=$(grep -o 'would violate PodSecurity' <<<"$said") || true
        [[ $part == secrets ]] || warnings+=$said$'\n'
        continue
      fi
      if [[ $HAS_SECRETS == yes ]]; then
        said=$(censor_chart_errors "$objects" "$said")
      elif [[ $part == secrets ]]; then
        said=$(censor_secret_errors <<<"$said")
      else
        said=$(cut_quoted_values <<<"$said")
      fi
      failed_parts+=" $part" errors+=$said$'\n'
    done
    [[ -n $failed_parts ]] || break
    if [[ ! $errors =~ $TRANSIENT_ERRORS ]] || ((SECONDS - begin >= APPLY_SECONDS)); then manifest_fails "$what" "$errors" "$objects"; fi
    pending_parts=$failed_parts
    sleep 2
  done
  waited "$begin" "the objects of $what"
  [[ $owner != addons ]] || pass_on_warnings "$what" "$warnings"
}

# pass_on_warnings WHAT OUTPUT: shows the API server's first five warnings. Warnings about a format in a CRD's schema do no harm, and are
# left out. Those of Pod Security are for pod-security.sh.
pass_on_warnings() {
  local text
  printf %s "$2" >>"$LOG"
  remember_violations "$2"
  while read -r text; do
    warn "the API server warns about $1: $text" "its objects were applied; correct the manifest, or see whether it has a newer release"
  done < <(awk '/would violate PodSecurity|unrecognized format/ { next } sub(/^Warning: /, "") && !seen[$0]++ && ++count <= 5' <<<"$2" |
    tr '\t' ' ' | cut -c 1-400)
}

# apply_part OWNER first|secrets|rest OBJECTS: applies one part of the objects. `first` is Namespaces, CRDs and ServiceAccounts.
apply_part() {
  local objects
  # jq selects the objects of this part, and puts the Namespaces in front, because ServiceAccounts need them.
  objects=$(jq -cn --arg part "$2" "$JQ_MANIFESTS"' [inputs | select(manifest_part == $part)]
    | (.[] | select(.kind == "Namespace")), (.[] | select(.kind != "Namespace"))' <<<"$3") || return 1
  [[ -n $objects ]] || return 0
  objects=$(claimed_objects "$1" "$objects") || return 1
  apply_fields "$(field_manager "$1")" <<<"$objects"
}

# censor_secret_errors < ERRORS: prints only the known phrases, because the API and webhooks may quote a Secret that they refuse.
censor_secret_errors() {
  local known
  known=$(grep -oE "$TRANSIENT_ERRORS|(Secret|namespaces) \"[a-z0-9.-]+\" (is invalid|not found)|field is immutable|denied the request|Forbidden" |
    awk '!seen[$0]++' | paste -sd ,) || true
  echo "a Secret is refused${known:+ (${known//,/, })}; \`kubectl apply --server-side --dry-run=server\` shows the whole answer"
}

# censor_chart_errors OBJECTS ERRORS: replaces errors that may quote a chart's secret values. It prints only the objects that the errors
# name, and known phrases.
censor_chart_errors() {
  local named known
  # An object counts as named if the errors have its name in quotes, and its kind in any case. The kind's last letter is dropped, so that
  # a plural such as `networkpolicies` matches too.
  named=$(jq -r --rawfile errors <(printf %s "$2") '"\"\(.metadata.name)\"" as $name | select($errors | contains($name))
    | .kind as $kind | select($errors | test("\\b\($kind[:-1])"; "i"))
    | "\($kind) \($name)\(if $errors | contains("\($name) is invalid") then " is invalid" else "" end)"' <<<"$1" | head -n 5) || true
  known=$(grep -oE "$TRANSIENT_ERRORS|database space exceeded|field is immutable|cannot change roleRef|denied the request|violates PodSecurity|\
field not declared in schema|failed to create typed patch object|(Invalid|Required|Unsupported|Duplicate) value|[Ff]orbidden|not found" <<<"$2") || true
  printf '%s\n' "$named" "$known" | awk 'NF && !seen[$0]++' | paste -sd , | sed 's/,/, /g'
  echo "the API's answer may quote a secret value of the chart; \`helm template ... | kubectl apply --server-side --dry-run=server -f -\` shows it"
}

# cut_quoted_values < ERRORS: shortens `Invalid value: {A LONG STRUCTURE}: REASON` to `Invalid value: {...}: REASON`. The structure can be a
# Job's whole pod, and a word in it must not be taken for the reason.
cut_quoted_values() {
  sed -E 's/(Invalid value: )[][A-Za-z0-9.&*]*\{.*\}\]?: /\1{...}: /'
}

# manifest_fails WHAT ERRORS OBJECTS: ends the step with the first errors, and with advice that fits them.
manifest_fails() {
  local advice="correct it"
  printf '%s' "$2" >>"$LOG"
  case $2 in
    *"database space exceeded"*) die "$1 cannot be applied" "$ETCD_IS_FULL" ;;
    *"no matches for kind"*) advice="check the kind and its apiVersion; its CRD must be in the same manifest, or in an earlier one" ;;
    *"failed calling webhook"* | *"conversion webhook"*) advice="if a webhook does not answer, see why its pod does not run: \`kubectl get pods -A\`; otherwise correct the manifest" ;;
    *immutable* | *"cannot change roleRef"* | *"updates to "*" are forbidden"*) advice=$(immutable_advice "$2" "$3") ;;
    *'namespaces "'*'" not found'*) advice="add the Namespace to a manifest" ;;
  esac
  # sed keeps the first ten lines, and shortens a long line to its first 250 and its last 145 characters.
  die "$1 cannot be applied:
$(grep -vE "$KUBECTL_NOISE" <<<"$2" | sed -nE 's/^(.{250}).{6,}(.{145})$/\1 ... \2/; 1,10s/^/    /p')" "$advice, then $RUN_AGAIN"
}

# immutable_advice ERRORS OBJECTS: prints the advice for a change of an immutable field. Only a Job's deletion is spelled out, because
# deleting another object may take data with it.
immutable_advice() {
  local commands
  commands=$(jq -r --rawfile errors <(printf %s "$1") 'select(.kind == "Job" and .apiVersion == "batch/v1") | .metadata | .name as $name
    | select($errors | contains("Job \"\($name)\" is invalid") or contains("Job.batch \"\($name)\" is invalid"))
    | "`kubectl -n \(.namespace | select(. != "") // "default") delete job \($name)`"' <<<"$2" | paste -sd ,)
  if [[ -n $commands ]]; then
    echo "a Job cannot change; to have it run anew, delete it with ${commands//,/ and }, or give it another name"
  else
    echo "revert the field, give the object another name, or delete it with kubectl if it holds no data that you need"
  fi
}
