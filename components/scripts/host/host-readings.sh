# Reads a host's clock, disks, certificates and more, for `kubeadm-ha status` and for the metrics. Each function read_* prints a line of JSON
# (cli/shared/health/facts.ts), or nothing if this host has nothing to report.
# Uses host/traces.sh (link_verdict), lib/dates.sh (epoch_seconds), lib/json.sh (json_list_under, json_object), lib/lib.sh (LOG, STATE).
# Reads the parameters VOLUMES_DIRECTORY.

read_time() {
  json_object time:="$EPOCHSECONDS"
}

# read_disks: prints the used and free space and inodes of each file system that etcd, containerd, the kubelet or local volumes write to.
read_disks() {
  local root used free inodes free_inodes mount
  # containerd's directory is the setting `root`, which can only stand before the first [table] of its configuration.
  root=$(sed -nE '/^\s*\[/q; s/^\s*root\s*=\s*.([^"'\'']+).*/\1/p' /etc/containerd/config.toml 2>>"$LOG") || true
  # df fails for a directory that this host lacks, but still prints the others.
  # awk prints each mount point once. In its name, `?` replaces quotes, backslashes, and all but printable ASCII.
  # A count that is no number becomes 0, as on a file system that does not count inodes.
  { timeout "${READ_SECONDS:-2}" df -k --output=used,avail,itotal,iavail,target /var/lib/{etcd,kubelet} "${root:-/var/lib/containerd}" \
    /run/containerd /var/log/pods ${VOLUMES_DIRECTORY:+"$VOLUMES_DIRECTORY"} 2>>"$LOG" || true; } | awk '
    function number(text) { return text ~ /^[0-9]+$/ ? text : 0 }
    NR > 1 {
      mount = substr($0, index($0, "/"))
      gsub(/[^ -~]|["\\]/, "?", mount)
      if (!seen[mount]++) print number($1), number($2), number($3), number($4), mount
    }' | while read -r used free inodes free_inodes mount; do
    json_object mount="$mount" usedKib:="$used" freeKib:="$free" inodes:="$inodes" freeInodes:="$free_inodes"
  done | json_list_under disks
}

# keepalived_in_fault: succeeds if the last state that keepalived has logged is FAULT. The journal is read because keepalived, when asked
# for its state, would write a file and add to its log. With a link that has lost packets, FAULT is how a standby leaves the virtual IP
# to its holder, and does not count.
keepalived_in_fault() {
  [[ $(link_verdict) != @(lossy|recovering) ]] || return 1
  [[ $(timeout 1 journalctl -q -b -u keepalived -r -o cat 2>>"$LOG" | grep -im 1 'entering [a-z]* state') == *" FAULT "* ]]
}

# lacks_vrrp_socket: succeeds if no program has a raw socket for VRRP, the IP protocol 112. keepalived 2.2 loses its sockets when its
# interface is created again, and still logs the state BACKUP.
lacks_vrrp_socket() {
  local sockets
  sockets=$(ss -Hwan 2>>"$LOG") && [[ $sockets != *":112 "* ]]
}

# read_stood_down: prints why this host has stood down, if it has.
read_stood_down() {
  local reason
  [[ -f $STATE/stood-down ]] || return 0
  reason=$(head -n 1 "$STATE/stood-down")
  [[ $reason != @(removed|restored) ]] || json_object stoodDown="$reason"
}

# read_volume_directories DIRECTORY: prints the names of the local volumes' directories, or nothing if the disk does not list them.
read_volume_directories() {
  local names=''
  [[ ! -e $1 ]] || names=$(timeout "${READ_SECONDS:-2}" find "$1/" -mindepth 1 -maxdepth 1 -name 'pvc-*' -printf '%f\n' 2>>"$LOG") || return 0
  jq -Rnc '{volumeDirectories: [inputs | select(test("^[!-~]+$"))]}' <<<"$names"
}

# read_certificate_dates: prints the period of validity of the kubelet's client certificate. For all other certificates together, it prints
# the latest beginning and the earliest expiry. It also prints the dates of first_authority.
read_certificate_dates() {
  local dates begins expires kind notice
  dates=$(certificate_dates)
  while read -r begins expires kind; do
    [[ $kind != 1 ]] || json_object kubeletCertificate:="$(json_object begins:="$begins" expires:="$expires")"
  done <<<"$dates"
  expires=$(first_expiry <<<"$dates")
  [[ -n $expires ]] || return 0
  json_object certificatesBegin:="$(latest_beginning <<<"$dates")"
  json_object certificatesExpire:="$expires"
  read -r notice expires <<<"$(first_authority <<<"$dates")"
  [[ -z $notice ]] || json_object authority:="$(json_object noticeBegins:="$notice" expires:="$expires")"
}

# latest_beginning < DATES: prints when the last certificate of the control plane or etcd has become valid.
latest_beginning() {
  awk 'NF && $3 != 1 { print $1 }' | sort -n | tail -n 1
}

# first_expiry < DATES: prints when the first certificate of the control plane or etcd expires, or nothing if there is none.
first_expiry() {
  awk 'NF && $3 != 1 { print $2 }' | sort -n | sed -n 1p
}

# first_authority < DATES: prints `NOTICE EXPIRES` for the CA that must be extended first. The notice begins a year before the expiry. For a
# CA that is valid for less than two years, it begins halfway, so that it does not last forever.
first_authority() {
  awk -v year=31536000 '$3 == 2 { half = int(($2 - $1) / 2); printf "%.0f %s\n", $2 - (half < year ? half : year), $2 }' |
    sort -n | sed -n 1p
}

# certificate_dates: prints DATES, a line `BEGINS EXPIRES KIND` for each certificate of Kubernetes and etcd on this host. The dates are in
# seconds since 1970. KIND is 1 for the kubelet's client certificate, 2 for a CA, and otherwise 0. A single openssl process reads them all,
# because a process for each would be too slow for `kubeadm-ha status`.
certificate_dates() {
  # awk reduces openssl's text to three lines for each certificate: its two dates, and `@KIND`. epoch_seconds converts each line to seconds.
  # `@N` is the notation for N seconds since 1970, so the third line becomes KIND. paste joins the three lines into one.
  host_certificates 2>>"$LOG" | openssl storeutl -noout -text -certs /dev/stdin 2>>"$LOG" | awk '
    sub(/^ +Not Before: /, "") { if (count++) print "@" kind; kind = 0; print }
    sub(/^ +Not After : /, "") { print }
    /^ +Subject:.*system:node:/ { kind = 1 }
    /^ +CA:TRUE/ && !kind { kind = 2 }
    END { if (count) print "@" kind }' | epoch_seconds | paste -d ' ' - - - || true
}

# host_certificates: prints in PEM the certificates in the PKI directories and in the control plane's kubeconfigs, and the kubelet's client
# certificate. Each `|| true` is for hosts whose role has no such files.
host_certificates() {
  local encoded
  # `awk 1` ends each file with a line break.
  find /etc/kubernetes/pki /etc/etcd/pki -name '*.crt' -exec awk 1 {} + || true
  for encoded in $(sed -n 's/^ *client-certificate-data: //p' /etc/kubernetes/{admin,controller-manager,scheduler}.conf || true); do
    base64 -d <<<"$encoded" || true
    echo
  done
  sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' /var/lib/kubelet/pki/kubelet-client-current.pem || true
}
