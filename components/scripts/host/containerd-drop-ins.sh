# The host's own additions to containerd's configuration. containerd's service loads this file alone.

CONTAINERD_TOML=/etc/containerd/config.toml
DROP_INS=/etc/containerd/conf.d

# toml_lines < TOML: prints `table.key=value` for each setting. `imports` is left out if it names only the drop-ins.
toml_lines() {
  awk '{ key = $0; sub(/[=#].*/, "", key); gsub(/[ \t\r"\047]/, "", key); value = $0; sub(/^[^=]*= */, "", value) }
    key ~ /^\[/ { gsub(/[][]/, "", key); table = key "."; next }
    table key == "imports" && value ~ /^\[ *(.\/etc\/containerd\/conf.d\/\*.toml.)? *\]/ { next }
    key != "" && /^[^#]*=/ { print table key "=" value }'
}

# toml_keys < TOML: prints only the keys, because values may be passwords.
toml_keys() {
  toml_lines | cut -d = -f 1
}

# check_drop_ins [TEXT]: fails, and says why, if the drop-ins undo a setting of this configuration. containerd 1.x replaces a plugin's
# whole section with a drop-in's, and 2.x does not convert our settings if a drop-in has a later version.
check_drop_ins() {
  local text=${1:-$(<"$CONTAINERD_TOML")} dump=(containerd -l fatal -c /dev/stdin config dump) alone all undone
  compgen -G "$DROP_INS/*.toml" >/dev/null || return 0
  # containerd reports a mistake in our own file when it starts.
  alone=$(grep -v '^imports *=' <<<"$text" | "${dump[@]}" 2>/dev/null) || return 0
  all=$("${dump[@]}" <<<"$text" 2>&1) || {
    echo "containerd cannot read a file in $DROP_INS: $all"
    return 1
  }
  # A setting counts as ours if our file names it. Because 2.x renames settings, it also counts if it differs from the default.
  undone=$(awk -F = '{ name = $1; sub(/.*\./, "", name) }
    part == 1 { ours[name] } part == 2 { usual[$0] } part == 3 { kept[$0] }
    part == 4 && !($0 in kept) && (name in ours || !($0 in usual) && $2 !~ /^(""|\047\047)$/) && $1 != "imports" { printf " %s", $1 }' \
    part=1 <(toml_keys <<<"$text") part=2 <("${dump[@]}" <<<"version = 2" | toml_lines) \
    part=3 <(toml_lines <<<"$all") part=4 <(toml_lines <<<"$alone"))
  [[ -z $undone ]] && return
  echo "a file in $DROP_INS undoes settings of kubeadm-ha:$undone. It needs \`version = 2\`, and with containerd 1.x" \
    "a copy of these settings (now $(grep -o 'sandbox_image.*' <<<"$text"))"
  return 1
}
