# Functions for managedFields, in which an object lists the fields of each manager as a tree. There `f:NAME` is a field, `k:{"name":"X"}`
# is the list item with that key, `v:"X"` is the list item with that value, and `.` is the enclosing item itself.

# Takes an entry of managedFields. Does it belong to one of $managers, and is it not about a subresource such as `status`?
def is_entry_of($managers): (.manager | IN($managers[])) and (.subresource | not);

# Takes an object, and merges the trees of $managers.
def fields_of($managers): reduce (.metadata.managedFields[]? | select(is_entry_of($managers)).fieldsV1) as $more ({}; . * $more);

# Takes a `k:` or `v:` key. Does it stand for this list item?
def stands_for($item): (.[2:] | fromjson) as $key
  | if startswith("v:") then $key == $item else all($key | to_entries[]; .value == $item[.key]) end;

# Reduces a value to the fields of this tree. If the tree has only the name of a list item, the whole item is kept. That happens with an
# environment variable that we have set, and whose value somebody else has changed.
def only_fields($fields): if $fields | IN({}, {".": {}, "f:name": {}}) then .
  elif type == "array" then map(. as $item | first($fields | keys[] | select(. != "." and stands_for($item))) as $key | only_fields($fields[$key]))
  elif type == "object" then with_entries(($fields["f:\(.key)"] | values) as $inner | .value |= only_fields($inner))
  else . end;

# Takes an installed Secret, and deletes the keys that this manager once set in `stringData`, and that the Secret's manifest $new lacks.
# It gives nothing if the Secret has no such key.
def without_former_keys($manager; $new):
  ([fields_of([$manager])["f:stringData"] // {} | keys[][2:]] - ($new.data + $new.stringData + {} | keys)) as $gone
  | select(any(.data // {} | keys[]; IN($gone[]))) | del(.data[$gone[]]);

# Takes an installed object, and replaces Helm's and $manager's entries with a single entry of $manager, which has the fields of them all.
# Besides `helm`, any manager that has written Helm's annotation counts as Helm. It gives nothing unless the object's annotations name
# $release. Hooks and the objects of crds/ lack those annotations, and count if Helm manages any of their fields.
def with_helms_fields($manager; $release):
  def annotated_release: .metadata.annotations | [.["meta.helm.sh/release-name", "meta.helm.sh/release-namespace"] | values];
  def wrote_helm_annotation: .fieldsV1["f:metadata"]["f:annotations"]["f:meta.helm.sh/release-name"];
  ["helm", (.metadata.managedFields[]? | select(wrote_helm_annotation).manager)] as $helm_managers
  | select(annotated_release == [$release.name, $release.namespace] or (annotated_release == [] and fields_of($helm_managers) != {}))
  | ($helm_managers + [$manager]) as $merged
  | {$manager, operation: "Apply", apiVersion, fieldsType: "FieldsV1", fieldsV1: fields_of($merged)} as $our_entry
  | .metadata.managedFields |= [(.[]? | select(is_entry_of($merged) | not)), $our_entry];
