# Prints what `kubeadm-ha support` collects of a host for its archive. Only what is named here is read: no key, kubeconfig or secret file,
# and neither the arguments nor the environment of processes.
# - PARTS says what the host runs: any of load-balancer, node, control-plane and etcd, separated by spaces.
# - LOGS has a line for each log: `NAME journal OPTION...` with options of journalctl, or `NAME files PATTERN...` with patterns of paths.
# - LAST_LINES is the number of lines that are read from the end of each log.
# Uses inspection/log-files.sh (log_lines), inspection/sections.sh (STATE_FOLDER, section).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${PARTS:?}" "${LOGS:?}" "${LAST_LINES:?}"

main() {
  describe_machine
  describe_logs
  if [[ " $PARTS " == *" load-balancer "* ]]; then describe_load_balancer; fi
  if [[ " $PARTS " == *" node "* ]]; then describe_node; fi
  if [[ " $PARTS " == *" control-plane "* ]]; then describe_control_plane; fi
  if [[ " $PARTS " == *" etcd "* ]]; then describe_etcd; fi
}

describe_machine() {
  section system.txt 'date --iso-8601=seconds' uptime 'uname -a' 'cat /etc/os-release' timedatectl 'free -m' nproc \
    'grep -H . /proc/pressure/*' 'ps -eo pid,user,pcpu,rss,etime,stat,comm --sort=-pcpu | head -n 50' \
    'grep -iE "^(export +)?[a-z]+_proxy=" /etc/environment'
  section packages.txt "dpkg-query --show --showformat='\${db:Status-Abbrev} \${Package} \${Version}\n'"
  section units.txt 'systemctl list-units --all --failed' 'systemctl list-units --all --type=service' 'systemctl list-timers --all'
  section network.txt 'ip address' 'ip route' 'ip -6 route' 'ip rule' 'ip neighbour' 'ss -lntup' 'cat /etc/hosts' 'cat /etc/resolv.conf' \
    'sysctl net.ipv4.ip_forward net.ipv6.conf.all.forwarding net.ipv4.conf.all.rp_filter net.bridge.bridge-nf-call-iptables net.netfilter.nf_conntrack_{count,max}'
  section firewall.txt 'nft list ruleset' iptables-save ip6tables-save
  section disks.txt 'df -lh -x tmpfs -x overlay' 'df -li -x tmpfs -x overlay' lsblk 'cat /proc/swaps'
  section kubeadm-ha.txt "cat $STATE_FOLDER/marker" "ls -lA --time-style=long-iso $STATE_FOLDER{,/snapshots} /run/kubeadm-ha"
  section certificates.txt "find $STATE_FOLDER/pki /etc/kubernetes/pki /etc/etcd/pki -name '*.crt' -printf '\n%p\n' \
    -exec openssl x509 -noout -subject -issuer -dates -ext subjectAltName -in {} ';' 2>/dev/null"
}

describe_logs() {
  local name kind what file journal="journalctl --no-pager --no-hostname --output=short-iso --lines=$LAST_LINES"
  # log_lines is exported for the bash that `section` starts.
  # It expands the pattern itself, so `set -f` keeps the `for` loop below from doing that first.
  export -f log_lines
  while read -r name kind what; do
    case $kind in
      journal) section "logs/$name.log" "$journal $what" ;;
      files) section "logs/$name.log" "set -f; for one in $what; do (set +f; log_lines \"\$one\" $LAST_LINES); done" ;;
    esac
  done <<<"$LOGS"
  section logs/kernel.log "$journal --dmesg"
  for file in /var/log/kubeadm-ha/*.log; do
    [[ ! -f $file ]] || section "logs/steps/${file##*/}" "tail -n $LAST_LINES -- ${file@Q}"
  done
}

# copy_files FILE...: puts each file that exists into the archive, below files/.
copy_files() {
  local file
  for file; do [[ ! -f $file ]] || section "files$file" "cat -- ${file@Q}"; done
}

describe_load_balancer() {
  copy_files /etc/haproxy/haproxy.cfg /etc/nginx/nginx.conf /etc/keepalived/keepalived.conf
  [[ ! -S /run/haproxy.sock ]] || section haproxy.csv "echo 'show stat' | socat -T 2 stdio /run/haproxy.sock"
}

describe_node() {
  copy_files /var/lib/kubelet/{config.yaml,kubeadm-flags.env} /etc/default/kubelet /etc/containerd/config.toml /etc/cni/net.d/*.conflist \
    "$STATE_FOLDER"/kubeadm-{init,join,settings}.yaml
  section containers.txt 'kubeadm version' 'kubelet --version' 'containerd --version' 'ctr -n k8s.io tasks ls' \
    'ctr -n k8s.io containers ls' 'ctr -n k8s.io images ls -q' 'curl -sS -m 3 http://127.0.0.1:10248/healthz'
}

describe_control_plane() {
  copy_files /etc/kubernetes/manifests/{etcd,kube-apiserver,kube-controller-manager,kube-scheduler}.yaml
  section api-server.txt "curl -sS -m 5 --cacert $STATE_FOLDER/pki/ca.crt 'https://$ADDRESS:6443/readyz?verbose'"
  # Only the names of the audit logs are collected, because their contents say who has done what.
  [[ ! -d /var/log/kubeadm-ha/audit ]] || section audit-logs.txt 'ls -l --time-style=long-iso /var/log/kubeadm-ha/audit'
}

describe_etcd() {
  local pki=$STATE_FOLDER/pki/etcd
  copy_files /etc/etcd/etcd.env
  export ETCDCTL_ENDPOINTS=https://$ADDRESS:2379 ETCDCTL_CACERT=$pki/ca.crt ETCDCTL_CERT=$pki/client.crt ETCDCTL_KEY=$pki/client.key
  PATH=/usr/local/lib/kubeadm-ha:$PATH section etcd.txt 'etcdctl endpoint status -w table' 'etcdctl member list -w table' 'etcdctl alarm list'
}
