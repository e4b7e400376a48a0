# Keeps the names of `network.hostsEntries` in a marked block of /etc/hosts. The preparation writes the block, and the teardown removes it.
# Uses lib/baseline.sh (add_text_to_baseline, add_to_baseline), os/debian.sh (HOSTS_TEMPLATE).

# write_hosts_entries TEXT: keeps the lines in one marked block. An empty text removes the block.
write_hosts_entries() {
  write_block /etc/hosts "$1"
  # If the file's header mentions manage_etc_hosts, cloud-init rewrites /etc/hosts from HOSTS_TEMPLATE at each boot.
  if grep -q manage_etc_hosts /etc/hosts; then write_block "$HOSTS_TEMPLATE" "$1"; fi
}

# disown_hosts_entries: removes the block's markers, so that its lines are the user's, and stay.
disown_hosts_entries() {
  local file text
  for file in /etc/hosts "$HOSTS_TEMPLATE"; do
    grep -qsx '# begin kubeadm-ha' "$file" || continue
    text=$(sed -E '/^# (begin|end) kubeadm-ha$/d' "$file")
    printf '%s\n' "$text" >"$file"
  done
}

# write_block FILE TEXT: replaces our marked block in the file with the text. It does nothing if the file does not exist.
write_block() {
  local text block
  [[ -f $1 ]] || return 0
  text=$(sed '/^# begin kubeadm-ha$/,/^# end kubeadm-ha$/d' "$1")
  if [[ -n $2 ]]; then
    block=$'# begin kubeadm-ha\n'"${2%$'\n'}"$'\n# end kubeadm-ha'
    text+=$'\n'$block
    add_to_baseline block "$1"
    add_text_to_baseline "$1" <<<"$block"
  fi
  # The file is written in place: in a container /etc/hosts is a mount point, which a rename cannot replace.
  [[ $text == "$(cat "$1")" ]] || printf '%s\n' "$text" >"$1"
}
