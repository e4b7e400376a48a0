# Applies the built-in add-on `ingress`, which is Traefik, after checking that Traefik can serve the cluster's Ingresses correctly.
# The step apply-manifests and `kubeadm-ha status` use this file. The check exists because Traefik silently ignores many annotations of
# other controllers. For example, it would serve an Ingress with another controller's allow list to everybody.
#
# INGRESS_RULES is JSON (`IngressRules` in config/addons/ingressRules.ts), which the jq programs call `$wanted`. Its fields are:
# - `className`: Traefik's IngressClass. With `isDefault`, Traefik also serves the Ingresses without a class.
# - `own`: our health check's Ingress, as NAMESPACE/NAME, to which no rule applies.
# - `annotations`: the rules for refusing annotations. A rule applies if the annotation's name matches `key`, and its value matches `value`
#   but not `unless`. The rule skips the namespaces in `exempt`. `onlyWith` limits it to Ingresses that have one of the features in
#   `ingress_features` below. `problem` and `fix` go into the message.
# - `httpChoices`: the annotations, by `key` and `value`, with which an Ingress with `tls` decides for itself about plain HTTP.
# - `nginx`: only there if Traefik also serves the IngressClass of ingress-nginx. It has that `className`, and separate `annotations`.
#   If `needsClass` is true, the IngressClass must exist already. Otherwise our add-on creates the class, with the given `controller`.
# Uses addons/ingress.jq (JQ_INGRESS), addons/manifests.sh (apply_manifest), addons/workloads.sh (pause_unless), api/kube.sh (kube).
# Uses api/nodes.sh (nodes_down), api/read-lists.sh (evaluate_lists, fetch_lists), lib/commands.sh (RUN_AGAIN, run_logged).
# Uses lib/lib.sh (die, warn), lib/wait.sh (wait_until), lib/words.sh (last_error_line).
# Reads the parameters INGRESS_RULES.

# This jq program takes one list of all Ingresses and IngressClasses, and gives a list of sentences about faults. An admission policy could
# not replace it, because admission never looks at the objects that exist already. Its last line joins four checks:
# - `rival_default_classes`: Traefik is to be the default, but another controller's class is a default too.
# - `missing_nginx_class` and `conflicting_nginx_class`: the IngressClass of ingress-nginx is absent, or names another controller.
# - `ingress_faults`: an Ingress has a refused annotation, or has no class although Traefik is to stop being the default.
# The program recognizes an IngressClass by `spec.controller`, and an Ingress by its namespace. gsub replaces all but printable ASCII,
# because the sentences quote texts from the cluster.
# shellcheck disable=SC2016 # These variables are jq's.
INGRESS_FAULTS='($ENV.INGRESS_RULES | fromjson) as $wanted
  | map(select(.spec.controller) | {name: .metadata.name, controller: .spec.controller,
    isTraefik: (.spec.controller == "traefik.io/ingress-controller"),
    isDefault: (.metadata.annotations["ingressclass.kubernetes.io/is-default-class"] == "true")}) as $classes
  | def rival_default_classes: $classes[] | select($wanted.isDefault and .isDefault and (.isTraefik | not))
    | "the IngressClass \(.name) is a default too, so Traefik would take its Ingresses; set ingress.defaultClass: false, or remove"
      + " its annotation ingressclass.kubernetes.io/is-default-class";
  def missing_nginx_class: $wanted.nginx | select(.needsClass and (.className | IN($classes[].name) | not))
    | "the cluster has no IngressClass \(.className), without which Traefik serves no Ingress of that class; set ingress.nginxClass: instead";
  def conflicting_nginx_class: $classes[]
    | select($wanted.nginx.needsClass == false and .name == $wanted.nginx.className and .controller != $wanted.nginx.controller)
    | "the IngressClass \(.name) names another controller than \($wanted.nginx.controller), which cannot be changed; delete that class just before the run";

  def ingress_name: "\(.metadata.namespace)/\(.metadata.name)";
  def ingress_class: .spec.ingressClassName // .metadata.annotations["kubernetes.io/ingress.class"] // "";
  def ingress_features: {
    "default-backend": (.spec.defaultBackend != null),
    "any-host": any(.spec.rules[]?; .host // "*" | startswith("*")),
    passthrough: (.metadata.annotations["nginx.ingress.kubernetes.io/ssl-passthrough"] // "false" | . != "false")};
  def rules_of_class($class):
    if $class | IN("", $wanted.className, ($classes[] | select(.isTraefik).name)) then $wanted.annotations[]
    else $wanted.nginx | select(.className == $class) | .annotations[] end;
  def refuses($namespace; $key; $value): . as $rule
    | ($key | test($rule.key)) and ($value | test($rule.value) and (test($rule.unless) | not)) and ($namespace | IN($rule.exempt[]) | not);
  def refused_annotations: ingress_name as $name | ingress_class as $class | ingress_features as $has | .metadata.namespace as $namespace
    | .metadata.annotations // {} | to_entries[] as {key: $key, value: $value}
    | rules_of_class($class) | select(.onlyWith == null or $has[.onlyWith]) | select(refuses($namespace; $key; $value))
    | "the annotation \($key) of the Ingress \($name) \(.problem); \(.fix)";
  def loses_default_class: select(any($classes[]; .isTraefik and .isDefault))
    | "the Ingress \(ingress_name) has no class, so Traefik would no longer serve it; set its spec.ingressClassName";
  def ingress_faults: .[] | select(.metadata.namespace and ingress_name != $wanted.own)
    | if ingress_class == "" and ($wanted.isDefault | not) then loses_default_class else refused_annotations end;

  [(rival_default_classes, missing_nginx_class, conflicting_nginx_class, ingress_faults) | gsub("[^ -~]"; "?")]'

# Traefik watches these resources of the Gateway API, and waits forever unless each has the version v1. All have it since Gateway API 1.5.
GATEWAY_RESOURCES='backendtlspolicies gatewayclasses gateways grpcroutes httproutes referencegrants tlsroutes'

# apply_ingress OBJECTS: checks the cluster, and applies Traefik's objects, which are JSON. The checks do not run earlier, because the
# add-ons that this run applies first may add or correct Ingresses and CRDs.
apply_ingress() {
  refuse_unsafe_ingresses
  # The add-on only has a GatewayClass with the setting ingress.gatewayApi.
  [[ $1 != *'"kind":"GatewayClass"'* ]] || require_gateway_api
  apply_manifest addons "the add-on kubeadm-ha.ingress" "$1"
  unblock_traefik_rollout
  # The add-on only has this policy from Kubernetes 1.36 on (config/addons/httpsRedirect.ts).
  [[ $1 != *'"kind":"MutatingAdmissionPolicy"'* ]] || wait_until 60 "the redirects to HTTPS" pause_unless redirect_existing_ingresses ||
    warn "some Ingresses with tls are still served by plain HTTP, because they could not be updated" \
      "\`kubeadm-ha status\` names them; see that no webhook or policy refuses them, and apply them again"
}

# redirect_existing_ingresses: succeeds if no Ingress lacks its redirect to HTTPS. Otherwise it sends these Ingresses through admission with
# an empty patch, and fails. That may have to be repeated, because an API server takes a moment to load a new policy.
redirect_existing_ingresses() {
  local plain
  plain=$(kube get ingresses -A -o json | jq -c --argjson wanted "$INGRESS_RULES" "$JQ_INGRESS"'
    .items | plain_ingresses($wanted) | {apiVersion, kind, metadata: (.metadata | {namespace, name})}') || return 1
  [[ -n $plain ]] || return 0
  kube patch --type merge -p '{}' -f - <<<"$plain"
  return 1
}

# refuse_unsafe_ingresses: ends the step with the first twenty faults, if there are any. The assignment exports INGRESS_RULES to jq.
refuse_unsafe_ingresses() {
  local faults
  faults=$(kube get ingressclasses,ingresses -A -o json | INGRESS_RULES=$INGRESS_RULES jq -r ".items | $INGRESS_FAULTS"'
    | .[:20][], (select(length > 20) | "and \(length - 20) more") | "    \(.)"')
  [[ -z $faults ]] || die "Traefik cannot serve the cluster's Ingresses as they ask for, so it was not changed:
$faults" "correct or delete them (kubeadm-ha/docs/start/first-application.md#refused-annotations), then $RUN_AGAIN"
}

# read_unsafe_ingresses: prints the same faults as JSON, for `kubeadm-ha status`, and the Ingresses that lack their redirect to HTTPS.
# With resourceVersion=0, the API server answers from its cache.
read_unsafe_ingresses() {
  # shellcheck disable=SC2016 # This variable is jq's.
  fetch_lists /apis/networking.k8s.io/v1/{ingressclasses,ingresses}'?resourceVersion=0' |
    INGRESS_RULES=$INGRESS_RULES evaluate_lists "$JQ_INGRESS reading(\"unsafeIngresses\"; {unsafeIngresses: ($INGRESS_FAULTS),"'
    plainIngresses: [plain_ingresses($ENV.INGRESS_RULES | fromjson).metadata | "\(.namespace)/\(.name)"]})'
}

# read_ingress_certificates DEFAULT-SECRET: prints the certificates that Traefik serves, so that `kubeadm-ha status` can warn of their
# expiry. The output is {ingressCertificates: [{secret: "NAMESPACE/NAME", certificate: PEM}]}. The private keys stay on this host.
# DEFAULT-SECRET names the Secret in kube-system with Traefik's default certificate. The filter gets all Ingresses and TLS Secrets.
# `$served` is the set of the Secrets that Traefik uses. Only a chain's first certificate is needed, so only the first 16,000 characters of
# Base64 are decoded.
read_ingress_certificates() {
  # shellcheck disable=SC2016 # These variables are jq's.
  fetch_lists '/apis/networking.k8s.io/v1/ingresses?resourceVersion=0' \
    '/api/v1/secrets?fieldSelector=type%3Dkubernetes.io%2Ftls&resourceVersion=0' |
    INGRESS_RULES=$INGRESS_RULES DEFAULT_CERTIFICATE=$1 evaluate_lists 'reading("ingressCertificates"; ($ENV.INGRESS_RULES | fromjson) as $wanted
    | def is_for_traefik: .spec.ingressClassName // .metadata.annotations["kubernetes.io/ingress.class"] // ""
      | IN("", $wanted.className, $wanted.nginx.className);
    def first_certificate: .[:16000] | @base64d | split("-----END CERTIFICATE-----") | select(length > 1)
      | "\(.[0])-----END CERTIFICATE-----" | .[(index("-----BEGIN CERTIFICATE-----") // empty):];
    [.[] | select(is_for_traefik) | "\(.metadata.namespace)/\(.spec.tls[]?.secretName)"] as $of_ingresses
    | ($of_ingresses + ["kube-system/\($ENV.DEFAULT_CERTIFICATE)"] | INDEX(.)) as $served
    | {ingressCertificates: map("\(.metadata.namespace)/\(.metadata.name)" as $secret | select($served[$secret])
      | .data["tls.crt"] | strings | {$secret, certificate: first_certificate})})'
}

# crashing_traefik: prints `POD NODE` for a pod of Traefik's newest template that has crashed twice. It fails if there is no such pod.
# Only a container that has ended with Error or OOMKilled counts, so that a node's reboot is not taken for a crash.
crashing_traefik() {
  kube -n kube-system get pods -l "k8s-app=traefik,pod-template-generation=$(traefik_generation)" -o json | jq -er 'first(.items[]
    | select(any(.status.containerStatuses[]?; .restartCount >= 2 and .state.running == null and (.lastState.terminated.reason | IN("Error", "OOMKilled"))))
    | "\(.metadata.name) \(.spec.nodeName)")'
}

# refuse_crashing_traefik "POD NODE": ends the step with the pod's last log line. Waiting would not help, because a DaemonSet's rollout
# stops at the first pod that is not Ready.
refuse_crashing_traefik() {
  local said
  said=$(kube -n kube-system logs "${1% *}" --tail 1 2>&1) || true
  die "Traefik does not start on ${1#* } with its new settings, so the other nodes keep their pods: $(last_error_line "$said")" \
    "correct ingress.extraArgs, ingress.resources or ingress.image, then $RUN_AGAIN"
}

# traefik_generation: prints the number of the DaemonSet's newest template. Each pod has its number in the label pod-template-generation.
traefik_generation() {
  kube -n kube-system get daemonset traefik -o json | jq -r '.metadata.annotations["deprecated.daemonset.template.generation"]'
}

# require_gateway_api: ends the step unless each of GATEWAY_RESOURCES has a CRD that serves v1. jq prints the resources without such a CRD.
require_gateway_api() {
  local resources missing
  read -ra resources <<<"$GATEWAY_RESOURCES"
  missing=$(kube get customresourcedefinitions --ignore-not-found -o json "${resources[@]/%/.gateway.networking.k8s.io}" |
    jq -rn '$ARGS.positional - [inputs.items[].spec | select(any(.versions[]; .name == "v1" and .served)).names.plural] | join(", ")' \
      --args "${resources[@]}")
  [[ -z $missing ]] || die "Traefik needs the Gateway API 1.5 or later, but the cluster lacks the version v1 of $missing; Traefik was not changed" \
    "install its standard-install.yaml (kubeadm-ha/docs/start/first-application.md#the-gateway-api), or set ingress.gatewayApi: false, then $RUN_AGAIN"
}

# unblock_traefik_rollout: during a rollout, deletes Traefik's pods on the nodes that are down. A rollout allows only one unavailable pod,
# so a pod on such a node would block it forever. Raising that limit instead could stop all working pods at once. A node gets a new pod
# when it returns.
unblock_traefik_rollout() {
  local down node generation outdated
  down=$(nodes_down)
  [[ -n $down ]] || return 0
  generation=$(traefik_generation)
  outdated=$(kube -n kube-system get pods -l "k8s-app=traefik,pod-template-generation!=$generation" -o name)
  [[ -n $outdated ]] || return 0
  for node in $down; do
    run_logged kube -n kube-system delete pods -l k8s-app=traefik --field-selector "spec.nodeName=$node" --force --wait=false
  done
}
