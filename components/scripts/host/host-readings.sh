# Reads a host's clock, disks and certificate dates, for `kubeadm-ha status` and for the metrics. Each function read_* prints a line of JSON
# (cli/commands/status/facts.ts), or nothing if this host has nothing to report.
# Uses lib/dates.sh (epoch_seconds).

read_time() {
  printf '{"time":%s}\n' "$EPOCHSECONDS"
}

# read_disks: prints the used and free space and inodes of each file system that etcd, containerd, the kubelet or local volumes write to.
# awk turns the output of df into JSON, with 0 where a file system does not count inodes.
read_disks() {
  local root
  # containerd's directory is the setting `root`, which can only stand before the first [table] of its configuration.
  root=$(sed -nE '/^\s*\[/q; s/^\s*root\s*=\s*.([^"'\'']+).*/\1/p' /etc/containerd/config.toml 2>>"$LOG") || true
  { timeout "${READ_SECONDS:-2}" df -k --output=used,avail,itotal,iavail,target /var/lib/{etcd,kubelet} "${root:-/var/lib/containerd}" \
    /run/containerd /var/log/pods ${VOLUMES_DIRECTORY:+"$VOLUMES_DIRECTORY"} 2>>"$LOG" || true; } | awk '
    function number(text) { return text ~ /^[0-9]+$/ ? text : 0 }
    NR > 1 {
      mount = substr($0, index($0, "/"))
      gsub(/[^ -~]|["\\]/, "?", mount)
      if (seen[mount]++) next
      all = all comma "{\"mount\":\"" mount "\",\"usedKib\":" number($1) ",\"freeKib\":" number($2)
      all = all ",\"inodes\":" number($3) ",\"freeInodes\":" number($4) "}"
      comma = ","
    }
    END { if (all) print "{\"disks\":[" all "]}" }'
}

# keepalived_in_fault: succeeds if the last state that keepalived has logged is FAULT. Asking keepalived would make it write a file and log.
keepalived_in_fault() {
  [[ $(timeout 1 journalctl -q -b -u keepalived -r -o cat 2>>"$LOG" | grep -im 1 'entering [a-z]* state') == *" FAULT "* ]]
}

# read_certificate_dates: prints the dates of the kubelet's certificate, and the latest start and the earliest expiry of all others.
read_certificate_dates() {
  certificate_dates | awk '
    { begins = $1; expires = $2; is_kubelet = $3 }
    is_kubelet { print "{\"kubeletCertificate\":{\"begins\":" begins ",\"expires\":" expires "}}"; next }
    !count++ { latest_begin = begins; first_expiry = expires }
    begins > latest_begin { latest_begin = begins }
    expires < first_expiry { first_expiry = expires }
    END { if (count) print "{\"certificatesBegin\":" latest_begin "}\n{\"certificatesExpire\":" first_expiry "}" }'
}

# first_expiry: prints when the first certificate of the control plane or etcd on this host expires, or nothing if there is none.
first_expiry() {
  certificate_dates | awk '!$3 { print $2 }' | sort -n | sed -n 1p
}

# certificate_dates: prints a line for each certificate of Kubernetes and etcd on this host: when it begins and when it expires, in seconds
# since 1970, and 1 for the kubelet's client certificate or else 0. One openssl reads them all, because one for each would be too slow for
# `kubeadm-ha status`.
certificate_dates() {
  # sed reduces openssl's text to three lines for each certificate: its two dates, and @1 or @0. epoch_seconds reads these two as the
  # times 1 and 0, and paste joins the three lines.
  host_certificates 2>>"$LOG" | openssl storeutl -noout -text -certs /dev/stdin 2>>"$LOG" |
    sed -nE 's/^ {12}Not (Before|After ): //p; s/^ {8}Subject:.*system:node:.*/@1/p; s/^ {8}Subject:.*/@0/p' |
    epoch_seconds | paste -d ' ' - - - || true
}

# host_certificates: prints the certificates of Kubernetes and etcd on this host in PEM.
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
