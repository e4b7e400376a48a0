# The test pods and Services of the step watch-drill. $drill is the prefix of their names, and the key of a label that all of them have.

# Takes the pod spec of the smoke test, with the image of CoreDNS, and lets it listen on port 5353.
def drill_server($drill; $tolerations): .tolerations = $tolerations
  | .volumes = [{name: "config", configMap: {name: $drill}}]
  | .containers[0] |= (del(.readinessProbe.initialDelaySeconds)
    | .name = "server" | .args = ["-conf", "/config/Corefile"] | .volumeMounts = [{name: "config", mountPath: "/config"}]
    | .readinessProbe.tcpSocket.port = 5353 | .securityContext.capabilities.add = ["NET_BIND_SERVICE"]);

# Takes a pod spec, and gives all objects. $node will fail, and $own stays up. The single replica is created as a plain pod, so that it
# begins on $node. The ReplicaSet adopts it, and later replaces it.
def drill_objects($drill; $labels; $node; $own): . as $spec
  | def metadata($name; $part): {name: "\($drill)\($name)", labels: ($labels + {app: $drill, ($drill): $part})};
  def pod($name; $part; $on): {apiVersion: "v1", kind: "Pod", metadata: metadata($name; $part), spec: ($spec + {nodeName: $on})};
  def service($part): {apiVersion: "v1", kind: "Service", metadata: metadata("-\($part)"; $part),
    spec: {selector: {($drill): $part}, ports: [{port: 5353}]}};
  {apiVersion: "v1", kind: "ConfigMap", metadata: metadata(""; "all"), data: {Corefile: ".:5353 {\n  errors\n}\n"}},
  service("pair"), service("single"), pod("-stays"; "pair"; $own), pod("-dies"; "pair"; $node), pod("-single"; "single"; $node),
  {apiVersion: "apps/v1", kind: "ReplicaSet", metadata: metadata(""; "single"), spec: {selector: {matchLabels: {($drill): "single"}},
    template: {metadata: (metadata(""; "single") | del(.name)), $spec}}};
