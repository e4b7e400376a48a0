# What the steps that install keys and certificates share.

# write_or_remove PATH TEXT: writes a file that only root can read, or deletes it if the text is empty.
write_or_remove() {
  if [[ -n $2 ]]; then write_if_changed "$1" 0600 "$2"; else rm -f "$1"; fi
}

# wait_for_clock CERTIFICATE: the stack's certificates are valid from the moment Pulumi created them, by its machine's clock. A host
# whose clock is behind would reject them.
wait_for_clock() {
  local begin
  begin=$(date -d "$(openssl x509 -noout -startdate -in "$1" | cut -d= -f2)" +%s)
  wait_until 60 "the clock to reach the certificates' start" clock_past "$begin" ||
    die "the clock is $((begin - $(date +%s))) s behind the start of the cluster's certificates" \
      "synchronize this host's clock and that of the machine that runs Pulumi (chrony or systemd-timesyncd)"
}

clock_past() {
  (($(date +%s) >= $1))
}
