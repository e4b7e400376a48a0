# Compares the objects of a manifest with the cluster's, for the step compare-objects.
# Needs manifests.jq.

# Takes a list of the cluster's objects, and indexes them for counterpart_in. An object that is being deleted counts as missing.
def living_index: INDEX(.[] | select(.metadata.deletionTimestamp | not); installed_entry);

# Takes an object of a manifest, and gives its line of output. $source is the manifest's position.
def drift_answer($source; $more): "object\t\({$source, apiVersion, kind, name: .metadata.name, namespace: .metadata.namespace} + $more)";

# Takes an object of a manifest, and compares its counterparts before and after a dry run. It ignores managedFields, and the annotation
# $copy, in which a client-side apply keeps a copy of the object.
def dry_run_result($before; $after; $copy):
  def without_copy: del(.metadata.annotations[$copy]) | del(.metadata.annotations | select(. == {}));
  def comparable: del(.metadata.managedFields);
  (counterpart_in($before) | without_copy) as $live | (counterpart_in($after) | without_copy) as $applied
  | if $live == null then {result: "missing"}
    elif ($live | comparable) == ($applied | comparable) then {result: "same"}
    else {result: "different", $live, $applied} end;
