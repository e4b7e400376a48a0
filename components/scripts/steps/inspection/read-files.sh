# Prints the files that match PATTERNS, for `kubeadm-ha adopt`. Each file is a line `PATTERN-NUMBER PATH TEXT`, the last two in Base64.
# PATTERNS has a path in each line, in which * stands for any part of a name.
: "${HOST_NAME:?}" "${PATTERNS:?}"

main() {
  local pattern file text number=0 IFS=
  while read -r pattern; do
    # With an empty IFS the pattern is expanded, but not split.
    for file in $pattern; do
      [[ -f $file ]] || continue
      if (($(stat -Lc %s "$file") > 16 * 1024 * 1024)); then
        printf '%s: %s is too large for a file of settings\n' "$HOST_NAME" "$file" >&2
        return 1
      fi
      text=$(base64 -w0 <"$file") || return 1
      printf '%s %s %s\n' "$number" "$(printf %s "$file" | base64 -w0)" "$text"
    done
    number=$((number + 1))
  done <<<"$PATTERNS"
}
