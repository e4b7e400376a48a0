# shellcheck disable=SC2153 # ROLE is a parameter of preflight.sh
# The part of the preflight that finds out who uses the machine: another Kubernetes, another cluster of ours, or another entry of this stack.
# Nothing on a disk tells a node from its copy, or a cluster in use from a forgotten one. So each fix names the case in which it is harmless.
# Uses host/adoptee.sh (advice_for_changed_host, has_changed_since_adopt, is_adoptee), lib/lib.sh (MARKER, STATE, owner).
# Uses preflight/former-installer.sh (check_former_installer), preflight/former-network.sh (check_former_network).
# Uses preflight/preflight-findings.sh (fail_if_findings, finding, is_prepared_or_adoptee).
# Reads the parameters POD_FILES, PORTS.

# check_owner: ends the preflight if the machine has another owner, and otherwise reports what a former one has left on a new host.
check_owner() {
  if is_adoptee; then
    # If $STATE/claim is a directory instead of a file, a `kubeadm-ha release` of the previous stack has begun and not finished. The cluster
    # may then still have that stack's record (the ConfigMap kubeadm-ha), which would stop the takeover halfway.
    [[ ! -d $STATE/claim ]] ||
      finding "is not completely released; run \`kubeadm-ha release\` in its previous stack again; if that is gone, remove the directory $STATE/claim and the ConfigMap kube-system/kubeadm-ha"
  elif has_changed_since_adopt; then
    finding "has other settings than \`kubeadm-ha adopt\` has read, and the takeover would drop them; $(advice_for_changed_host)"
  elif [[ -f $MARKER ]]; then
    check_marker
  else
    check_distributions
    check_kubeadm
    [[ -z $KUBERNETES_VERSION ]] || check_former_network
    [[ -z $KUBERNETES_VERSION ]] || check_former_installer
    # Workers are checked too, because a reset of any node deletes this directory's data. A new file system contains lost+found.
    if [[ $ROLE != load-balancer ]] && has_files /var/lib/etcd -mindepth 1 -maxdepth 1 ! -name lost+found; then
      finding "already has data in /var/lib/etcd that kubeadm-ha did not write; if an etcd still uses them, use another machine; otherwise move them away"
    fi
  fi
}

check_marker() {
  local cluster name role if_copy
  read -r cluster name role <<<"$(owner)"
  if_copy="if $name is another machine, keep it and its entry, and switch this copy off and reinstall it"
  if [[ $cluster == released-* ]]; then
    refuse_as_taken "was released to plain kubeadm; give up its stack (kubeadm-ha/docs/operate/releasing.md); take the cluster over with \`kubeadm-ha adopt\`, or reinstall the machine if no cluster needs it"
  elif [[ $cluster != "$CLUSTER_ID" ]]; then
    refuse_as_taken "belongs to another cluster of kubeadm-ha (id $cluster, host $name); if that is this stack's, restore or rebuild its state (kubeadm-ha/docs/repair/disaster-recovery.md#pulumis-state-is-lost); $if_copy; otherwise use another machine, or reinstall this one once no cluster needs it"
  elif [[ $name != "$HOST_NAME" || $role != "$ROLE" ]]; then
    refuse_as_taken "is $name ($role) of this cluster, or a copy of it; $if_copy; otherwise correct this entry's address, name or role (to change them: kubeadm-ha/docs/operate/nodes.md#changing-a-name-or-role)"
  fi
}

# check_distributions: refuses a distribution of Kubernetes that is installed, even if it is stopped. A boot or an update of its snap can
# start it, and to remove it later would delete our kubelet's files too.
check_distributions() {
  local unit name removal
  for unit in /{etc,usr/local/lib,lib}/systemd/system/{k3s*,rke2-*,k0s{controller,worker},snap.{microk8s,k8s}.*}.service /usr/local/bin/k3s*-uninstall.sh; do
    [[ -f $unit ]] || continue
    case ${unit##*/} in
      k3s*) name=k3s removal=$(uninstall_script k3s "$unit") ;;
      rke2*) name=RKE2 removal=$(uninstall_script rke2 "$unit") ;;
      k0s*) name=k0s removal="k0s stop; k0s reset" ;;
      snap.micro*) name=MicroK8s removal="snap remove microk8s" ;;
      *) name="Canonical Kubernetes" removal="snap remove k8s" ;;
    esac
    refuse_as_taken "has $name, which cannot share a machine with this cluster, even while it is stopped; if its cluster still needs this machine, use another; otherwise remove it with its data and volumes, and reboot. As root: $removal"
  done
}

# uninstall_script PROGRAM UNIT: prints the command that removes k3s or RKE2. One that was installed by hand has no script.
uninstall_script() {
  local script
  for script in /{usr/local,usr,opt,opt/rke2}/bin/"$1"*-uninstall.sh; do
    [[ ! -f $script ]] || break
  done
  if [[ -f $script ]]; then printf %q "$script"; else printf 'systemctl disable --now %q; rm %q' "${2##*/}" "$2"; fi
}

check_kubeadm() {
  local path others=()
  # POD_FILES are the files of the user's own static pods, which a new host may have already. `others` makes `find` skip them.
  for path in $POD_FILES; do others+=(! -path "$path"); done
  has_files /etc/kubernetes "${others[@]}" \( -name '*.conf' -o -name '*.yaml' -o -name ca.crt \) || return 0
  # On a copy of a control plane node, the skipped phase would remove the original's member from etcd.
  refuse_as_taken "already has a Kubernetes that kubeadm-ha did not install; if its cluster still needs this machine, use another, or take that cluster over with \`kubeadm-ha adopt\`; otherwise erase the node: kubeadm reset --cleanup-tmp-dir --skip-phases remove-etcd-member, and delete what that leaves in /etc/kubernetes. Your static pods belong in the setting staticPods"
}

# has_files DIRECTORY TEST...: succeeds if `find` with these tests finds something. An unreadable directory is recorded as a problem,
# because it may have files that a later reset of the node would delete.
has_files() {
  local found=''
  [[ ! -e $1 ]] || found=$(find "$1/" "${@:2}" 2>/dev/null) || finding "not checked: what is in $1; make it readable"
  [[ -n $found ]]
}

# refuse_as_taken TEXT: ends the preflight of a machine that has another owner. Most later checks are left out, because their fixes would
# take that owner's node apart, or put its settings into this stack file.
refuse_as_taken() {
  finding "$1"
  check_ports
  fail_if_findings
}

# check_ports: reports the role's ports that are in use on a new host.
check_ports() {
  local port listening program
  ! is_prepared_or_adoptee || return 0
  for port in $PORTS; do
    listening=$(ss -Hltnp "sport = :$port")
    [[ -n $listening ]] || continue
    program=$(sed -nE 's/.*users:\(\("([^"]+)",pid=([0-9]+),.*/: \1, process \2/p' <<<"$listening" | head -n 1)
    finding "already has a program that listens on port $port$program"
  done
}
