# Functions for Traefik, the built-in ingress controller.
#
# $wanted is the parameter INGRESS_RULES (`IngressRules` in config/addons/ingressRules.ts). Its fields are:
# - `className`: Traefik's IngressClass. With `isDefault`, Traefik also serves the Ingresses without a class.
# - `own`: our health check's Ingress, as NAMESPACE/NAME, to which no rule applies.
# - `annotations`: the rules for refusing annotations. A rule applies if the annotation's name matches `key`, and its value matches `value`
#   but not `unless`. The rule skips the namespaces in `exempt`. `onlyWith` limits it to Ingresses that have one of the features in
#   `ingress_features` below. `problem` and `fix` go into the message.
# - `httpChoices`: the annotations, by `key` and `value`, with which an Ingress with `tls` decides for itself about plain HTTP.
# - `nginx`: only there if Traefik also serves the IngressClass of ingress-nginx. It has that `className`, and separate `annotations`.
#   If `needsClass` is true, the IngressClass must exist already. Otherwise our add-on creates the class, with the given `controller`.

def ingress_name: "\(.metadata.namespace)/\(.metadata.name)";
def ingress_class: .spec.ingressClassName // .metadata.annotations["kubernetes.io/ingress.class"] // "";

# Takes Traefik's DaemonSet, and gives it these nodes besides those that have one of its pods. With OnDelete, the changed template replaces
# no pod. Of the annotations only $owner stays, because the others are the API server's.
def also_on($names; $pods; $owner):
  [[$pods.items[].spec.nodeName | values] + $names | unique[]
    | {matchFields: [{key: "metadata.name", operator: "In", values: [.]}]}] as $terms
  | {apiVersion, kind, metadata: (.metadata | {name, namespace, labels, annotations}), spec}
  | .metadata.annotations |= with_entries(select(.key == $owner))
  | .spec.updateStrategy = {type: "OnDelete"}
  | .spec.template.spec += {nodeSelector: {"kubernetes.io/os": "linux"}, tolerations: [{operator: "Exists"}],
    affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: $terms}}}};

# Takes a list of Nodes or pods, and gives those that are Ready and stay.
def ready_items:
  .items[] | select(.metadata.deletionTimestamp == null and any(.status.conditions[]?; .type == "Ready" and .status == "True"));

# Takes names of nodes, and gives those that are Ready but have no Ready pod. If none of the nodes has a Ready pod, it gives all.
def without_ready_pod($nodes; $pods): . as $names | (. - [$pods | ready_items.spec.nodeName]) as $without
  | $without[] | select($without == $names or IN($nodes | ready_items.metadata.name));

# Takes a list of Ingresses, and gives those of Traefik's class that have `tls`, but are served by plain HTTP without having asked for that.
def plain_ingresses($wanted): .[] | select(.spec.tls | length > 0) | (.metadata.annotations // {}) as $all
  | select(ingress_class | . == $wanted.className or (. == "" and $wanted.isDefault))
  | select(any($all | to_entries[] as {$key, $value} | $wanted.httpChoices[] as $choice
    | ($key | test($choice.key)) and ($value | test($choice.value)); .) | not);

# Takes the summaries of the IngressClasses, and gives a sentence for each fault: Traefik is to be the default, but another controller's
# class is a default too; or the class of ingress-nginx is absent, or names another controller.
def class_faults($wanted): . as $classes
  | (.[] | select($wanted.isDefault and .isDefault and (.isTraefik | not))
    | "the IngressClass \(.name) is a default too, so Traefik would take its Ingresses; set ingress.defaultClass: false, or remove"
      + " its annotation ingressclass.kubernetes.io/is-default-class"),
  ($wanted.nginx | select(.needsClass and (.className | IN($classes[].name) | not))
    | "the cluster has no IngressClass \(.className), without which Traefik serves no Ingress of that class; set ingress.nginxClass: instead"),
  (.[] | select($wanted.nginx.needsClass == false and .name == $wanted.nginx.className and .controller != $wanted.nginx.controller)
    | "the IngressClass \(.name) names another controller than \($wanted.nginx.controller), which cannot be changed; delete that class just before the run");

def ingress_features: {
  "default-backend": (.spec.defaultBackend != null),
  "any-host": any(.spec.rules[]?; .host // "*" | startswith("*")),
  passthrough: (.metadata.annotations["nginx.ingress.kubernetes.io/ssl-passthrough"] // "false" | . != "false")};

# Takes an Ingress, and gives a sentence for each annotation that a rule of its class refuses.
def refused_annotations($wanted; $classes):
  def rules_of_class($class):
    if $class | IN("", $wanted.className, ($classes[] | select(.isTraefik).name)) then $wanted.annotations[]
    else $wanted.nginx | select(.className == $class) | .annotations[] end;
  def refuses($namespace; $key; $value): . as $rule
    | ($key | test($rule.key)) and ($value | test($rule.value) and (test($rule.unless) | not)) and ($namespace | IN($rule.exempt[]) | not);
  ingress_name as $name | ingress_class as $class | ingress_features as $has | .metadata.namespace as $namespace
  | .metadata.annotations // {} | to_entries[] as {key: $key, value: $value}
  | rules_of_class($class) | select(.onlyWith == null or $has[.onlyWith]) | select(refuses($namespace; $key; $value))
  | "the annotation \($key) of the Ingress \($name) \(.problem); \(.fix)";

# Takes one list of all Ingresses and IngressClasses, and gives a list of sentences about faults. An admission policy could not replace
# it, because admission never looks at the objects that exist already. An IngressClass is recognized by `spec.controller`, and an Ingress
# by its namespace. gsub replaces all but printable ASCII, because the sentences quote texts from the cluster.
def ingress_faults($wanted):
  map(select(.spec.controller) | {name: .metadata.name, controller: .spec.controller,
    isTraefik: (.spec.controller == "traefik.io/ingress-controller"),
    isDefault: (.metadata.annotations["ingressclass.kubernetes.io/is-default-class"] == "true")}) as $classes
  | def loses_default_class: select(any($classes[]; .isTraefik and .isDefault))
    | "the Ingress \(ingress_name) has no class, so Traefik would no longer serve it; set its spec.ingressClassName";
  def of_ingresses: .[] | select(.metadata.namespace and ingress_name != $wanted.own)
    | if ingress_class == "" and ($wanted.isDefault | not) then loses_default_class else refused_annotations($wanted; $classes) end;
  [(($classes | class_faults($wanted)), of_ingresses) | gsub("[^ -~]"; "?")];

# Takes one list of all Ingresses and TLS Secrets, and gives {secret, certificate} for those that Traefik uses. $default names the Secret
# in kube-system with its default certificate. Only a chain's first certificate is needed, so only 16,000 characters are decoded.
def served_certificates($wanted; $default):
  def is_for_traefik: ingress_class | IN("", $wanted.className, $wanted.nginx.className);
  def first_certificate: .[:16000] | @base64d | split("-----END CERTIFICATE-----") | select(length > 1)
    | "\(.[0])-----END CERTIFICATE-----" | .[(index("-----BEGIN CERTIFICATE-----") // empty):];
  [.[] | select(is_for_traefik) | "\(.metadata.namespace)/\(.spec.tls[]?.secretName)"] as $of_ingresses
  | ($of_ingresses + ["kube-system/\($default)"] | INDEX(.)) as $served
  | map("\(.metadata.namespace)/\(.metadata.name)" as $secret | select($served[$secret])
    | .data["tls.crt"] | strings | {$secret, certificate: first_certificate});
