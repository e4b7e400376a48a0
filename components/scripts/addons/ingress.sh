# Applies the built-in add-on `ingress`, which is Traefik, and checks that Traefik can serve the cluster's Ingresses as they ask for.
# apply-manifests and `kubeadm-ha status` use this. INGRESS_RULES is `IngressRules` of config/addons/ingressRules.ts, in JSON.
# The default class also serves Ingresses without a class, because the Ingresses of add-ons are created before the class exists.
# Uses addons/manifests.sh (apply_manifest), cluster/cluster.sh (nodes_down), cluster/readings.sh (read_lists).
# Uses lib/commands.sh (run_logged), lib/lib.sh (die), lib/words.sh (last_words), node/node.sh (kube).

# This jq program takes a list of all Ingresses and IngressClasses, and gives a list of sentences, one for each of these faults in turn:
# 1. Another IngressClass is a default too.
# 2. The class for nginx's Ingresses is missing, or names another controller.
# 3. An Ingress without a class would no longer be served.
# 4. An Ingress that Traefik serves has an annotation that a rule refuses.
# An admission policy is not enough for this, because it never looks at the objects that exist already.
# shellcheck disable=SC2016 # These variables are jq's.
INGRESS_FAULTS='($ENV.INGRESS_RULES | fromjson) as $wanted
  | map(select(.spec.controller) | {name: .metadata.name, controller: .spec.controller, isOurs: (.spec.controller == "traefik.io/ingress-controller"),
    isDefault: (.metadata.annotations["ingressclass.kubernetes.io/is-default-class"] == "true")}) as $classes
  | [($classes[] | select($wanted.isDefault and .isDefault and (.isOurs | not))
      | "the IngressClass \(.name) is a default too, so Traefik would take its Ingresses; set ingress.defaultClass: false, or remove"
        + " its annotation ingressclass.kubernetes.io/is-default-class"),
    ($wanted.nginx | select(.needsClass and (.className | IN($classes[].name) | not))
      | "the cluster has no IngressClass \(.className), without which Traefik serves no Ingress of that class; set ingress.nginxClass: instead"),
    ($classes[] | select($wanted.nginx.needsClass == false and .name == $wanted.nginx.className and .controller != $wanted.nginx.controller)
      | "the IngressClass \(.name) names another controller than \($wanted.nginx.controller), which cannot be changed; delete that class just before the run"),
    (.[] | select(.metadata.namespace) | {"default-backend": (.spec.defaultBackend != null), "any-host": any(.spec.rules[]?; .host // "*" | startswith("*")),
        passthrough: (.metadata.annotations["nginx.ingress.kubernetes.io/ssl-passthrough"] // "false" | . != "false")} as $has
      | .metadata as $metadata | "\($metadata.namespace)/\($metadata.name)" as $name | select($name != $wanted.own)
      | (.spec.ingressClassName // $metadata.annotations["kubernetes.io/ingress.class"] // "") as $class
      | if $class == "" and ($wanted.isDefault | not) then select(any($classes[]; .isOurs and .isDefault))
        | "the Ingress \($name) has no class, so Traefik would no longer serve it; set its spec.ingressClassName"
      else (if $class | IN("", $wanted.className, ($classes[] | select(.isOurs).name)) then $wanted else $wanted.nginx | select(.className == $class) end) as $served
        | $metadata.annotations // {} | to_entries[] as {key: $key, value: $value} | $served.annotations[] | select(.onlyWith == null or $has[.onlyWith])
        | select(. as $rule | ($key | test($rule.key)) and ($value | test($rule.value) and (test($rule.unless) | not))
          and ($metadata.namespace | IN($rule.exempt[]) | not))
        | "the annotation \($key) of the Ingress \($name) \(.problem); \(.fix)" end)
    | gsub("[^ -~]"; "?")]'

# Traefik watches these resources of the Gateway API. It waits forever unless each has the version v1, which all have since 1.5.
GATEWAY_RESOURCES='backendtlspolicies gatewayclasses gateways grpcroutes httproutes referencegrants tlsroutes'

# apply_ingress OBJECTS: checks the cluster, and applies Traefik. The checks come this late because the earlier add-ons of this run may
# bring or correct Ingresses and CRDs.
apply_ingress() {
  refuse_unsafe_ingresses
  [[ $1 != *'"kind":"GatewayClass"'* ]] || require_gateway_api
  apply_manifest addons "the add-on kubeadm-ha.ingress" "$1"
  unblock_traefik_rollout
}

refuse_unsafe_ingresses() {
  local faults
  faults=$(kube get ingressclasses,ingresses -A -o json | INGRESS_RULES=$INGRESS_RULES jq -r ".items | $INGRESS_FAULTS"'
    | .[:20][], (select(length > 20) | "and \(length - 20) more") | "    \(.)"')
  [[ -z $faults ]] || die "Traefik cannot serve the cluster's Ingresses as they ask for, so it was not changed:
$faults" "correct or delete them (kubeadm-ha/docs/start/first-application.md#refused-annotations), then $RUN_AGAIN"
}

# read_unsafe_ingresses: prints the same faults as JSON, for `kubeadm-ha status` (readings.sh).
read_unsafe_ingresses() {
  INGRESS_RULES=$INGRESS_RULES read_lists unsafeIngresses "$INGRESS_FAULTS | {unsafeIngresses: .}" \
    /apis/networking.k8s.io/v1/{ingressclasses,ingresses}'?resourceVersion=0'
}

# read_ingress_certificates DEFAULT-SECRET: prints as JSON the first certificate of the default Secret, and of each Secret that an Ingress
# of Traefik's classes names. The private keys stay on this host.
read_ingress_certificates() {
  # shellcheck disable=SC2016 # These variables are jq's.
  INGRESS_RULES=$INGRESS_RULES DEFAULT_CERTIFICATE=$1 read_lists ingressCertificates '($ENV.INGRESS_RULES | fromjson) as $wanted
    | ([(.[] | select(.spec.ingressClassName // .metadata.annotations["kubernetes.io/ingress.class"] // "" | IN("", $wanted.className, $wanted.nginx.className))
      | "\(.metadata.namespace)/\(.spec.tls[]?.secretName)"), "kube-system/\($ENV.DEFAULT_CERTIFICATE)"] | INDEX(.)) as $served
    | {ingressCertificates: map("\(.metadata.namespace)/\(.metadata.name)" as $secret | select($served[$secret]).data["tls.crt"] | strings
      | {$secret, certificate: (.[:16000] | @base64d | split("-----END CERTIFICATE-----") | select(length > 1) | "\(.[0])-----END CERTIFICATE-----"
        | .[(index("-----BEGIN CERTIFICATE-----") // empty):])})}' \
    '/apis/networking.k8s.io/v1/ingresses?resourceVersion=0' '/api/v1/secrets?fieldSelector=type%3Dkubernetes.io%2Ftls&resourceVersion=0'
}

# crashing_traefik: prints `POD NODE` for a pod of Traefik's newest template that has crashed twice, or fails. A reboot is no crash.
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
  die "Traefik does not start on ${1#* } with its new settings, so the other nodes keep their pods: $(last_words "$said")" \
    "correct ingress.extraArgs, ingress.resources or ingress.image, then $RUN_AGAIN"
}

traefik_generation() {
  kube -n kube-system get daemonset traefik -o json | jq -r '.metadata.annotations["deprecated.daemonset.template.generation"]'
}

require_gateway_api() {
  local resources missing
  read -ra resources <<<"$GATEWAY_RESOURCES"
  missing=$(kube get customresourcedefinitions --ignore-not-found -o json "${resources[@]/%/.gateway.networking.k8s.io}" |
    jq -rn '$ARGS.positional - [inputs.items[].spec | select(any(.versions[]; .name == "v1" and .served)).names.plural] | join(", ")' \
      --args "${resources[@]}")
  [[ -z $missing ]] || die "Traefik needs the Gateway API 1.5 or later, but the cluster lacks the version v1 of $missing; Traefik was not changed" \
    "install its standard-install.yaml (kubeadm-ha/docs/start/first-application.md#the-gateway-api), or set ingress.gatewayApi: false, then $RUN_AGAIN"
}

# unblock_traefik_rollout: deletes Traefik's pods on nodes that are down; such a node gets a new pod when it returns. The DaemonSet allows
# one unavailable pod, and such a pod would use that up forever. A higher limit could stop all pods that serve.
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
