# Keeps config.toml in the format version (2, 3 or 4) that the installed containerd needs. A system update may install another containerd,
# so containerd's service runs follow_containerd_version before each start, without our other scripts. containerd starts even if that fails.
# We switch between prepared copies, because `containerd config migrate` would write out every default, and merge the drop-ins.

CONTAINERD_TOML=/etc/containerd/config.toml
DROP_INS=/etc/containerd/conf.d
# Each directory in here has one configuration in all versions, as 2.toml, 3.toml and 4.toml.
CONFIG_VERSIONS=/var/lib/kubeadm-ha/containerd-versions

# containerd_version: prints the version of the installed program, such as 2.2.1, or nothing if there is no program.
containerd_version() {
  containerd --version 2>/dev/null </dev/null | sed -nE 's/^\S+ \S+ v?([0-9]+\.[0-9]+\.[0-9]+).*/\1/p' || true
}

# config_version: prints the format version that config.toml must have. containerd 2 reads older formats too, but not if a drop-in has a
# later format than config.toml: 2.0 to 2.2 then lose the CRI settings of config.toml, and 2.3 does not start. Such drop-ins do occur,
# because NVIDIA's GPU Operator, for example, writes the newest format.
config_version() {
  case $(containerd_version) in
    '' | 1.*) echo 2 ;;
    2.[012].*) if has_only_old_drop_ins; then echo 2; else echo 3; fi ;;
    *) echo 4 ;;
  esac
}

# config_in_version VERSION TEXT-2 TEXT-3: prints a configuration in that format, from its texts in format 2, for containerd 1, and in
# format 3, for containerd 2. For the settings that we write, format 4 only differs from 3 in the line `version`.
config_in_version() {
  if [[ $1 == 2 ]]; then printf '%s\n' "$2"; else printf '%s\n' "${3/version = 3/version = $1}"; fi
}

# has_only_old_drop_ins: succeeds if the drop-ins with CRI settings are written for containerd 1. containerd 2.0 to 2.2 convert the
# settings only after merging all files, so the runtimes of such a drop-in would be lost beside a config.toml of version 3.
has_only_old_drop_ins() {
  grep -qsF io.containerd.grpc.v1.cri "$DROP_INS"/*.toml && ! grep -qsE '^\s*version\s*=\s*[3-9]' "$DROP_INS"/*.toml
}

# follow_containerd_version: replaces config.toml with its prepared copy in the needed format. It does the same to the baseline's copy, with
# which `kubeadm-ha drift` compares config.toml. A file that somebody has edited matches no prepared copy, and stays as it is.
follow_containerd_version() {
  local file folder version copy_for_drift=${CONFIG_VERSIONS%/*}/baselines/prepare/texts$CONTAINERD_TOML
  version=$(config_version)
  for file in "$CONTAINERD_TOML" "$copy_for_drift"; do
    folder=$(versions_of "$file") || continue
    if cmp -s "$folder/$version.toml" "$file"; then continue; fi
    # `cp -p` only gives the new file the old file's mode and owner.
    cp -p "$file" "$file.new" && cat "$folder/$version.toml" >"$file.new" && sync -d "$file.new" && mv -f "$file.new" "$file"
  done
}

# versions_of FILE: prints the directory in CONFIG_VERSIONS in which one copy has the same settings as the file, and fails if there is none.
versions_of() {
  local settings known
  [[ -f $1 ]] || return 1
  settings=$(toml_settings <"$1")
  for known in "$CONFIG_VERSIONS"/*/?.toml; do
    [[ -f $known && $(toml_settings <"$known") == "$settings" ]] || continue
    printf '%s' "${known%/*}"
    return
  done
  return 1
}

# toml_settings < TOML: prints the settings in a form that stays the same when another program writes the file again in its own style.
# sed unifies the quotes, and removes the spaces around brackets and commas.
toml_settings() {
  toml_lines | sed -E "s/'/\"/g; s/\s*([][,])\s*/\1/g" | LC_ALL=C sort
}

# toml_lines < TOML: prints `table.key=value` for each setting. The four lines of the awk program do this:
# 1. Split the line into a key, without spaces and quotes (\047 is the single quote), and a value.
# 2. Remember the name of a [table].
# 3. Skip `imports` if it is empty, or names only the drop-ins.
# 4. Print any other setting.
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
