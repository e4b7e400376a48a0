# Applies manifests so that their objects can be pruned later (prune.sh). The steps for the pod network and for add-ons use this.
# - An OWNER is `pod-network`, `metrics-server` or `addons`. The cluster's record, a ConfigMap, lists the objects of each owner's manifests.
#   An annotation marks the objects that the owner has created, and only those may be pruned.
# - OBJECTS are JSON, one a line. They may be Secrets, so they never become a program's argument, and never go into a file or a log.
# - WHAT names the manifest in messages, as in "the add-on cert-manager".
# Uses addons/fields.sh (apply_fields, field_manager), api/cluster-record.sh (cluster_record, write_cluster_record), api/kube.sh (kube).
# Uses lib/commands.sh (ETCD_IS_FULL, RUN_AGAIN), lib/lib.sh (LOG, die, warn), lib/wait.sh (waited).

OWNER_ANNOTATION=kubeadm-ha/owner
# A manifest may wait this long for a CRD or a webhook, whose pod may have to pull its image first.
APPLY_SECONDS=300
# These errors may go away within that time.
TRANSIENT_ERRORS='no matches for kind|failed calling webhook|conversion webhook|could not find the requested resource|unable to handle the request'
TRANSIENT_ERRORS+='|being terminated|is terminating|deadline exceeded|Timeout exceeded|[(]Timeout[)]'
# kubectl prints such lines beside its errors, for example while an APIService is down.
KUBECTL_NOISE='^([EWI][0-9]{4} |Warning: |ensure CRDs are installed|$)'
# pass_on_warnings sets this to yes if an add-on violates a Pod Security Standard. pod-security.sh reads it.
SAW_POD_SECURITY_WARNING=no
# charts.sh sets this to yes for a chart with secret values. Any field of its objects, except their names, may then have a secret.
HAS_SECRETS=no

# These jq functions take an object. Its entry is its line in the record, `KIND GROUP NAMESPACE NAME`, with `-` for the core group.
# - `entry` is for an object of a manifest. A manifest does not tell whether a kind has namespaces, so a missing namespace is `default`.
# - `installed_entry` is for an object from the cluster. There a missing namespace is `-`.
# - `owner` gives the value of the owner's annotation, or null.
# shellcheck disable=SC2016 # These variables are jq's.
OBJECT_FUNCTIONS='
  def entry($namespace): "\(.kind) \(.apiVersion | split("/") | if length > 1 then .[0] else "-" end) \($namespace) \(.metadata.name)";
  def entry: entry(.metadata.namespace | select(. != "") // "default");
  def installed_entry: entry(.metadata.namespace // "-");
  def owner: .metadata.annotations["'$OWNER_ANNOTATION'"];'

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
  jq -r "$OBJECT_FUNCTIONS entry" <<<"$1"
}

# record_objects OWNER OBJECTS: adds the objects to the record. That comes before they are applied, so an interrupted run forgets none.
record_objects() {
  local former all
  former=$(recorded_objects "$1")
  all=$({ printf '%s\n' "$former" && object_lines "$2"; } | awk 'NF && !seen[$0]++')
  [[ $all == "$former" ]] || write_cluster_record "objects.$1" "$all"
}

# installed_objects OBJECTS [JQ-FILTER]: prints those of the objects that exist, as the cluster has them; by default only their kind and
# their metadata. An object of an unknown kind counts as missing.
installed_objects() {
  local names said filter=${2:-'{apiVersion, kind, metadata}'}
  names=$(jq -c '{apiVersion, kind, metadata: (.metadata | {name, namespace} | del(.[] | nulls))}' <<<"$1") || return 1
  if ! { said=$({ kube get --ignore-not-found --show-managed-fields -o json -f - <<<"$names" |
    jq -c '.items[]? // . | select(.kind != "List") | '"$filter" >&3; } 2>&1); } 3>&1; then
    # kubectl has failed, which is expected for an unknown kind. grep prints all other errors, and the function fails if there are any.
    ! grep -vE "$KUBECTL_NOISE|no matches for kind" <<<"$said" >&2
  fi
}

# with_owner OWNER OBJECTS: prints the objects, and adds the owner's annotation to those that this owner may prune later:
# - an object that is new, or that has this owner already;
# - an object of the owner `addons`, which the other owners may take over;
# - if the caller sets ADOPTS=yes, an object whose field managers show that kubeadm-ha has created it. Old releases set no annotation.
# Any other object existed before, and is changed but not owned. For example, an add-on that patches the pod network does not own it.
# In the jq program, `$live` is the object in the cluster. It is looked up with its namespace, and then as a cluster-scoped object.
with_owner() {
  local installed
  installed=$(installed_objects "$2") || return 1
  jq -cn --arg owner "$1" --arg key "$OWNER_ANNOTATION" --arg adopts "${ADOPTS:-no}" --slurpfile installed <(printf %s "$installed") \
    "$OBJECT_FUNCTIONS"'
    def was_created_by_us: [.metadata.managedFields[]? | select(.subresource | not).manager] | any(. == "kubeadm-ha")
      and all(test("^(kubeadm-ha|kube-controller-manager|kubectl-(patch|rollout|edit|annotate|label))$"));
    def may_be_owned: . == null or (owner | IN($owner, "addons")) or ($adopts == "yes" and was_created_by_us);
    INDEX($installed[]; installed_entry) as $index | inputs | ($index[entry] // $index[entry("-")]) as $live
    | if $live | may_be_owned then .metadata.annotations[$key] = $owner else del(.metadata.annotations[$key]) end' <<<"$2"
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
# left out. A warning of Pod Security only sets SAW_POD_SECURITY_WARNING.
pass_on_warnings() {
  local text
  printf %s "$2" >>"$LOG"
  [[ $2 != *"would violate PodSecurity"* ]] || SAW_POD_SECURITY_WARNING=yes
  while read -r text; do
    warn "the API server warns about $1: $text" "its objects were applied; correct the manifest, or see whether it has a newer release"
  done < <(awk '/would violate PodSecurity|unrecognized format/ { next } sub(/^Warning: /, "") && !seen[$0]++ && ++count <= 5' <<<"$2" |
    tr '\t' ' ' | cut -c 1-400)
}

# apply_part OWNER first|secrets|rest OBJECTS: applies one part of the objects. `first` is Namespaces, CRDs and ServiceAccounts.
apply_part() {
  local objects
  # jq selects the objects of this part, and puts the Namespaces in front, because ServiceAccounts need them.
  objects=$(jq -cn --arg part "$2" '
    def part: if .kind | IN("Namespace", "CustomResourceDefinition", "ServiceAccount") then "first"
      elif .kind == "Secret" then "secrets" else "rest" end;
    [inputs | select(part == $part)]
    | (.[] | select(.kind == "Namespace")), (.[] | select(.kind != "Namespace"))' <<<"$3") || return 1
  [[ -n $objects ]] || return 0
  objects=$(with_owner "$1" "$objects") || return 1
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
