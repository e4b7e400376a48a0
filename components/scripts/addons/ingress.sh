# What the add-on of the setting `ingress` needs of the cluster, and does in it. INGRESS_RULES is `IngressRules` of
# config/addons/ingressRules.ts, in JSON.
# Uses addons/manifests.sh (apply_manifest), cluster/cluster.sh (nodes_down), cluster/readings.sh (read_lists).
# Uses lib/commands.sh (run_logged), lib/lib.sh (die), lib/words.sh (last_words), node/node.sh (kube).

# Takes a list of all Ingresses and IngressClasses, and gives a sentence for each thing that is wrong. An admission policy never looks at the
# objects that exist already.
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

# read_ingress_certificates DEFAULT-SECRET: prints the first certificate of each Secret that an Ingress of these classes names, and of the default one. The
# keys stay on this host.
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

# crashing_traefik: prints a pod of the newest template that has failed twice, and its node. A reboot is no failure. It fails if there is none.
crashing_traefik() {
  kube -n kube-system get pods -l "k8s-app=traefik,pod-template-generation=$(traefik_generation)" -o json | jq -er 'first(.items[]
    | select(any(.status.containerStatuses[]?; .restartCount >= 2 and .state.running == null and (.lastState.terminated.reason | IN("Error", "OOMKilled"))))
    | "\(.metadata.name) \(.spec.nodeName)")'
}

# refuse_crashing_traefik "POD NODE": a DaemonSet goes no further than its first pod that is not Ready, so waiting would not help.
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

# unblock_traefik_rollout: a DaemonSet replaces one pod at a time, and the pod of a node that is down counts as that one for ever. A higher
# limit could stop all pods that serve. Such a node gets a new pod when it returns.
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
