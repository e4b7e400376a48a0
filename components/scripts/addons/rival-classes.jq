# Finds the StorageClasses and IngressClasses that are in the way of a built-in add-on (built-in-addons.sh).
# Needs manifests.jq.

def is_local_path: .metadata.name == "local-path" or .provisioner == "rancher.io/local-path";
def is_default_storage: any(.metadata.annotations // {} | to_entries[]; (.key | endswith("/is-default-class")) and .value == "true");
def is_class_of_traefik: .spec.controller == "traefik.io/ingress-controller";

# Takes a list of classes, and names those that meet the condition and are not ours.
def rival_classes(condition):
  def is_ours: object_owner or .metadata.labels["app.kubernetes.io/managed-by"] == "kubeadm-ha";
  [.items[] | select((is_ours | not) and condition) | "\(.kind) \(.metadata.name)"] | join(", ");
