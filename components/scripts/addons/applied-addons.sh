# Records which add-ons have been applied, for the step apply-manifests. The record is in Secrets of kube-system, so that every control
# plane node has it, and a restore of etcd rolls it back together with the objects. It has two parts:
# - An add-on's mark is the digest of what was applied last, or `stale` while a run may change its objects. An add-on is applied again if
#   its mark differs from its wanted digest. An add-on without a mark is only applied if the Pulumi program asks for that, as it does for a
#   new one. Otherwise it just gets its mark, because it was only renamed, or was applied by an earlier release of kubeadm-ha.
# - The manifests are kept for `kubeadm-ha drift`, and may have secrets. An argument PACKED is a manifest after gzip and base64.
# A function that writes the record leaves the reason of a failure in ERROR_FILE, where until_written reads it.
# Uses addons/manifests.sh (APPLY_SECONDS, TRANSIENT_ERRORS, censor_secret_errors), api/kube.sh (ERROR_FILE, kube).
# Uses lib/commands.sh (ETCD_IS_FULL, RUN_AGAIN, run_logged), lib/lib.sh (die).

# A run delivers its manifests to this file, from which apply-manifests reads them.
DELIVERY_FILE=/run/kubeadm-ha/addons
# This Secret has all marks, each under its add-on's name.
MARKS_SECRET=kubeadm-ha-addons
# On a stored manifest, this label has the add-on's name.
ADDON_LABEL=kubeadm-ha/addon
# A Secret holds 1 MiB, so a manifest is split into parts of this many characters. The parts are Base64, hence a multiple of four.
PART_CHARACTERS=1000000

# addon_marks: prints a line with the name and the mark of each add-on.
addon_marks() {
  kube -n kube-system get secret "$MARKS_SECRET" --ignore-not-found -o json | jq -r '.data // {} | to_entries[] | "\(.key) \(.value | @base64d)"'
}

# write_marks < LINES: replaces all marks with these lines `NAME MARK`.
write_marks() {
  jq -cRn --arg name "$MARKS_SECRET" --arg key "$ADDON_LABEL" '{apiVersion: "v1", kind: "Secret", type: "kubeadm-ha/addons",
    metadata: {$name, labels: {($key): ""}}, data: ([inputs | split(" ") | {(.[0]): (.[1] | @base64)}] | add // {})}' | write_secrets
}

# store_manifest NAME PACKED: stores the add-on's manifest in as many Secrets as it needs, and deletes the parts that are left over.
store_manifest() {
  # The number of parts is the length of PACKED divided by PART_CHARACTERS, rounded up. Each part has this number as a label, so the parts
  # that are left over from a longer manifest are those with another number.
  local count=$(((${#2} + PART_CHARACTERS - 1) / PART_CHARACTERS))
  fold -w "$PART_CHARACTERS" <<<"$2" | jq -cRn --arg name "$1" --arg key "$ADDON_LABEL" --arg count "$count" '[inputs] | to_entries[]
    | {apiVersion: "v1", kind: "Secret", type: "kubeadm-ha/manifest", data: {manifest: .value},
      metadata: {name: "kubeadm-ha-addon.\($name).\(.key)", labels: {($key): $name, "kubeadm-ha/parts": $count}}}' | write_secrets &&
    kube -n kube-system delete secrets -l "$ADDON_LABEL=$1,kubeadm-ha/parts!=$count" --wait=false &>"$ERROR_FILE"
}

# stored_manifest NAME: prints the add-on's manifest. If a part is missing, gzip fails, and so does the function.
stored_manifest() {
  kube -n kube-system get secrets -l "$ADDON_LABEL=$1" -o json |
    jq -j '.items | sort_by(.metadata.name | split(".")[-1] | tonumber)[].data.manifest' | unpacked 2>/dev/null
}

# forget_other_manifests KEPT-NAME...: keeps the stored manifests of these add-ons, and deletes all others.
forget_other_manifests() {
  local IFS=,
  # IFS joins the names with commas, as in `notin (a,b)`. Without names, the selector matches every stored manifest.
  run_logged kube -n kube-system delete secrets --field-selector type=kubeadm-ha/manifest -l "$ADDON_LABEL${*:+ notin ($*)}" --wait=false
}

# unpacked < PACKED: prints the manifest's text.
unpacked() {
  base64 -d | gzip -d
}

# write_secrets < OBJECTS: applies the Secrets. The API's error may quote the Secrets, so ERROR_FILE only gets known phrases of the error.
write_secrets() {
  local said
  said=$(kube -n kube-system apply --server-side --force-conflicts --field-manager=kubeadm-ha -f - 2>&1) && return
  { grep -o 'database space exceeded' <<<"$said" || censor_secret_errors <<<"$said"; } >"$ERROR_FILE"
  return 1
}

# until_written COMMAND...: runs a command that writes this record. It repeats the command after an error that may go away, such as a
# webhook that does not answer yet. Any other error ends the step.
until_written() {
  local begin=$SECONDS said
  until "$@"; do
    said=$(<"$ERROR_FILE")
    [[ $said != *"database space exceeded"* ]] || die "the record of the add-ons cannot be written" "$ETCD_IS_FULL"
    # The message cuts the reason off at its semicolon, after which censor_secret_errors gives advice that does not fit here.
    [[ $said =~ $TRANSIENT_ERRORS && $((SECONDS - begin)) -lt $APPLY_SECONDS ]] ||
      die "the add-ons were applied, but their record cannot be written: ${said%%;*}" \
        "see that no webhook or policy refuses Secrets in kube-system, then $RUN_AGAIN"
    sleep 2
  done
}
