# Functions that take an object of a manifest, or of the cluster (manifests.sh).

# An object's entry is its line in the record, `KIND GROUP NAMESPACE NAME`, with `-` for the core group.
def entry_in($namespace): "\(.kind) \(.apiVersion | split("/") | if length > 1 then .[0] else "-" end) \($namespace) \(.metadata.name)";
# A manifest does not tell whether a kind has namespaces, so a missing namespace is `default`. In the cluster's objects it is `-`.
def manifest_entry: entry_in(.metadata.namespace | select(. != "") // "default");
def installed_entry: entry_in(.metadata.namespace // "-");

# Finds a manifest's object in an index of the cluster's objects by installed_entry: first with its namespace, then as cluster-scoped.
def counterpart_in($index): $index[manifest_entry] // $index[entry_in("-")];

# Gives only what identifies the object.
def object_stub: {apiVersion, kind, metadata: (.metadata | {name, namespace} | del(.[] | nulls))};
# Gives such an object for [apiVersion, kind, namespace, name].
def stub_of_names: . as [$apiVersion, $kind, $namespace, $name] | {$apiVersion, $kind, metadata: {$name, $namespace}};

# These read and write the annotation OWNER_ANNOTATION. null stands for no owner.
def object_owner: .metadata.annotations["kubeadm-ha/owner"];
def owned_by($owner): if $owner then object_owner = $owner else del(object_owner) end;

# Gives a manifest's object this owner, if the owner may prune it later. $live is the object in the cluster. That is allowed for:
# - an object that is new, or that has this owner already;
# - an object of the owner `addons`, which the other owners may take over;
# - with $adopts, an object whose field managers show that kubeadm-ha has created it. Old releases set no annotation.
# Any other object existed before, and is changed but not owned. For example, an add-on that patches the pod network does not own it.
def claimed_for($owner; $live; $adopts):
  def was_created_by_us: [.metadata.managedFields[]? | select(.subresource | not).manager] | any(. == "kubeadm-ha")
    and all(test("^(kubeadm-ha|kube-controller-manager|kubectl-(patch|rollout|edit|annotate|label))$"));
  def may_be_owned: . == null or (object_owner | IN($owner, "addons")) or ($adopts and was_created_by_us);
  owned_by(if $live | may_be_owned then $owner else null end);

# Says in which part of a manifest the object is applied.
def manifest_part: if .kind | IN("Namespace", "CustomResourceDefinition", "ServiceAccount") then "first"
  elif .kind == "Secret" then "secrets" else "rest" end;

# Gives `UID OWNER WAITS KEEPS ENTRY` for an object of the cluster (find_object in prune.sh). $policy is the annotation KEEP_POLICY.
def pruning_line($policy): (object_owner // "" | capture("^(?<word>[a-z-]+)$").word // "-") as $owner
  | (.metadata.finalizers != null or .kind == "Namespace") as $waits
  | (.metadata.annotations[$policy] // "" | test("^\\s*keep\\s*$"; "i")) as $keeps
  | "\(.metadata.uid) \($owner) \($waits) \($keeps) \(installed_entry)";
