# What the add-on of the setting `ingress` needs of the cluster, and does in it. INGRESS_RULES is `IngressRules` of
# config/addons/ingressRules.ts, in JSON.

# Takes a list of all Ingresses and IngressClasses, and gives a sentence for each thing that is wrong. An admission policy never looks at the
# objects that exist already.
# shellcheck disable=SC2016 # These variables are jq's.
INGRESS_FAULTS='($ENV.INGRESS_RULES | fromjson) as $wanted
  | map(select(.spec.controller) | {name: .metadata.name, isOurs: (.spec.controller == "traefik.io/ingress-controller"),
    isDefault: (.metadata.annotations["ingressclass.kubernetes.io/is-default-class"] == "true")}) as $classes
  | [($classes[] | select($wanted.isDefault and .isDefault and (.isOurs | not))
      | "the IngressClass \(.name) is a default too, so Traefik would take its Ingresses; set ingress.defaultClass: false, or remove"
        + " its annotation ingressclass.kubernetes.io/is-default-class"),
    (.[] | select(.metadata.namespace) | .metadata as $metadata | "\($metadata.namespace)/\($metadata.name)" as $name | select($name != $wanted.own)
      | (.spec.ingressClassName // $metadata.annotations["kubernetes.io/ingress.class"] // "") as $class
      | if $class == "" and ($wanted.isDefault | not) then select(any($classes[]; .isOurs and .isDefault))
        | "the Ingress \($name) has no class, so Traefik would no longer serve it; set its spec.ingressClassName"
      else select($class | IN("", $wanted.className, ($classes[] | select(.isOurs).name)))
        | $metadata.annotations // {} | to_entries[] as {key: $key, value: $value} | $wanted.annotations[]
        | select(. as $rule | ($key | test($rule.key)) and ($value | test($rule.value) and (test($rule.unless) | not))
          and ($metadata.namespace | IN($rule.exempt[]) | not))
        | "the annotation \($key) of the Ingress \($name) \(.problem); \(.fix)" end)
    | gsub("[^ -~]"; "?")]'

# The resources of the Gateway API that Traefik watches. It waits for ever unless each has the version v1, which all have since 1.5.
GATEWAY_RESOURCES='backendtlspolicies gatewayclasses gateways grpcroutes httproutes referencegrants tlsroutes'

# apply_ingress OBJECTS: the checks come only now, because the earlier add-ons of this run may bring or correct Ingresses and CRDs.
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

# read_unsafe_ingresses: is the same check for `kubeadm-ha status` (readings.sh).
read_unsafe_ingresses() {
  INGRESS_RULES=$INGRESS_RULES read_lists unsafeIngresses "$INGRESS_FAULTS | {unsafeIngresses: .}" \
    /apis/networking.k8s.io/v1/{ingressclasses,ingresses}'?resourceVersion=0'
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

# unblock_traefik_rollout: a DaemonSet replaces one pod at a time, and the pod of a node that is down counts as that one for ever. A higher
# limit could stop all pods that serve. Such a node gets a new pod when it returns.
unblock_traefik_rollout() {
  local down node generation outdated
  down=$(nodes_down)
  [[ -n $down ]] || return 0
  generation=$(kube -n kube-system get daemonset traefik -o json | jq -r '.metadata.annotations["deprecated.daemonset.template.generation"]')
  outdated=$(kube -n kube-system get pods -l "k8s-app=traefik,pod-template-generation!=$generation" -o name)
  [[ -n $outdated ]] || return 0
  for node in $down; do
    run_logged kube -n kube-system delete pods -l k8s-app=traefik --field-selector "spec.nodeName=$node" --force --wait=false
  done
}
