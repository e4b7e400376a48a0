# The two edits with which helm-release.sh takes over an installed object. $taking is the placeholder owner TAKING_OVER.
# Needs manifests.jq, fields.jq.

# `take-fields` gives Helm's fields to $manager, and an object without an owner the placeholder. `take-ownership` replaces the placeholder
# with $owner. An object that the edit does not concern gives nothing.
def takeover_edit($edit; $owner; $taking; $manager; $release):
  if $edit == "take-fields" then with_helms_fields($manager; $release) | owned_by(object_owner // $taking)
  else select(object_owner == $taking) | owned_by($owner) end;
