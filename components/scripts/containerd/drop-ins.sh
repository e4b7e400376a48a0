# Checks that the drop-ins that the user or other programs have put into /etc/containerd/conf.d do not undo our settings. The preparation,
# `kubeadm-ha status` and `kubeadm-ha drift` use this.
# Uses containerd/containerd-version.sh (CONTAINERD_TOML, DROP_INS, containerd_version, toml_keys, toml_lines).

# drop_in_problem CONFIG-TEXT: prints what is wrong with the drop-ins, or nothing. It compares containerd's effective settings with and
# without them. containerd 1.x replaces a plugin's whole section with a drop-in's section, and 2.x merges single settings.
drop_in_problem() {
  local dump=(containerd -l fatal -c /dev/stdin config dump) alone all undone
  compgen -G "$DROP_INS/*.toml" >/dev/null || return 0
  # `alone` gets the effective settings without the drop-ins, which the line `imports` loads, and `all` gets them with the drop-ins.
  alone=$(grep -v '^imports *=' <<<"$1" | "${dump[@]}" 2>&1) || {
    echo "not checked: the files in $DROP_INS, because containerd cannot read $CONTAINERD_TOML or containerd.settings: ${alone//$'\n'/ }"
    return
  }
  all=$("${dump[@]}" <<<"$1" 2>&1) || {
    echo "containerd cannot read a file in $DROP_INS: ${all//$'\n'/ }"
    return
  }
  # The dump of a file that only has a version gives containerd's defaults.
  undone=$(undone_settings <(toml_keys <<<"$1") <("${dump[@]}" <<<"version = 2" | toml_lines) <(toml_lines <<<"$all") <(toml_lines <<<"$alone"))
  [[ -n $undone ]] || return 0
  printf 'a file in %s undoes settings of kubeadm-ha:%s' "$DROP_INS" "$undone"
  [[ $(containerd_version) != 1.* ]] || printf '. With containerd 1.x, a drop-in with CRI settings needs a copy of those in %s' "$CONTAINERD_TOML"
  echo
}

# undone_settings OUR-KEYS DEFAULTS WITH-DROP-INS WITHOUT-DROP-INS: prints the keys of our settings that the drop-ins change. The first
# file has keys, and the others have `key=value` lines.
# awk reads the first three files into `ours`, `defaults` and `merged`. Then it takes each setting of the fourth file through three lines:
# 1. It skips a setting that the drop-ins leave alone, `imports`, and the sandbox image. That image may differ, because NVIDIA's drop-in
#    keeps its copy through upgrades, and an older pause image works as well.
# 2. It skips a list to which a drop-in has only appended entries.
# 3. It prints the key if the setting is ours: our file names it, or its value is neither the default nor an empty string. The second test
#    is needed because containerd 2 renames the settings of version 2. \047 is the single quote.
undone_settings() {
  awk '{ key = $0; sub(/=.*/, "", key); value = substr($0, length(key) + 2) }
    part == 1 { ours[key] } part == 2 { defaults[$0] } part == 3 { merged[key] = value } part < 4 { next }
    merged[key] == value || key ~ /^imports$|\.sandbox(_image)?$/ { next }
    value ~ /^\[/ && index(merged[key], substr(value, 1, length(value) - 1)) == 1 { next }
    key in ours || (!($0 in defaults) && value !~ /^(""|\047\047)$/) { printf " %s", key }' part=1 "$1" part=2 "$2" part=3 "$3" part=4 "$4"
}
