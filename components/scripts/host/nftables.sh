# Keeps an nftables table of ours loaded beside the host's own rules. The firewall and the monitoring use this.
# Uses lib/commands.sh (attempt), lib/lib.sh (LOG), lib/reload.sh (write_unit).

NFTABLES_DROP_INS=/etc/systemd/system/nftables.service.d

# keep_loaded RULES-FILE: adds a drop-in that loads the file again whenever Debian's nftables service starts, reloads or stops, because
# that service then drops all rules.
keep_loaded() {
  local when text=$'# Written by kubeadm-ha.\n[Service]'
  for when in StartPost Reload StopPost; do text+=$'\n'"Exec$when=-/usr/sbin/nft -f $1"; done
  write_unit "$(drop_in_for "$1")" <<<"$text"
}

# unload_table RULES-FILE: undoes keep_loaded, and removes the file and the table that has the file's name.
unload_table() {
  local name=${1##*/}
  rm -f "$(drop_in_for "$1")"
  rmdir "$NFTABLES_DROP_INS" 2>>"$LOG" || true
  attempt systemctl daemon-reload
  attempt nft delete table inet "${name%.nft}"
  rm -f "$1"
}

# drop_in_for RULES-FILE: prints the path of the drop-in that keep_loaded writes for the file.
drop_in_for() {
  local name=${1##*/}
  printf %s "$NFTABLES_DROP_INS/${name%.nft}.conf"
}

# drops_packets 'FAMILY TABLE': succeeds if the table is loaded with a `drop` or a `reject`. `nft flush table` leaves empty chains.
drops_packets() {
  [[ $(nft list table "${1% *}" "${1#* }" 2>>"$LOG") =~ \ (drop|reject) ]]
}
