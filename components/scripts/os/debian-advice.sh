# Words the fixes for a host that cannot get its packages.
# Uses lib/commands.sh (RUN_AGAIN), lib/lib.sh (STEP), os/debian-repositories.sh (has_our_repositories, has_package_mirror).
# Uses os/debian.sh (OUR_APT_DIRECTORY).

# This text ends the fix for a download from a mirror.
MIRROR_ADVICE="; \`kubeadm-ha plan --live\` lists all that the mirror lacks"
# APT_OUTDATED_KEY matches apt's report of an expired key, or of a key that was renewed after the repository was signed. The wording is that
# of gpgv, or of sqv on Debian 13. APT_OF_KUBERNETES recognizes Kubernetes' source in such a report, by its address or its key.
APT_OUTDATED_KEY='EXPKEYSIG|KEYEXPIRED|Expired on |No binding signature at time'
APT_OF_KUBERNETES='(pkgs|packages)\.k8s\.io|isv:kubernetes|234654DA9A296436'

# is_converting: succeeds in the step that downloads for `kubeadm-ha convert`. Its host has no stack yet, so no fix may name the stack file.
is_converting() {
  [[ $STEP == stage-conversion ]]
}

# source_advice: prints the fix for a package that cannot be downloaded.
source_advice() {
  if is_converting; then
    printf %s "check that the host reaches its package sources, and that they have this version, then $RUN_AGAIN"
  else
    printf %s "check that the package source answers and has all files ($OUR_APT_DIRECTORY on the host), then $RUN_AGAIN"
    if has_package_mirror; then printf %s "$MIRROR_ADVICE"; fi
  fi
}

# mirror_advice: prints how to do without a repository that the host cannot use.
mirror_advice() {
  if is_converting; then
    printf "add a mirror of the repository to the host's package sources, and update their lists"
  else
    printf "set mirror.apt"
  fi
}

# package_advice < OUTPUT: prints what to do if the package manager has met an expired or a renewed key, and otherwise nothing.
package_advice() {
  local lines url keys="the Release.key of the newest minor version, followed by that of the version in use"
  lines=$(grep -E "^[EW]: .*($APT_OUTDATED_KEY)") || return 0
  url=$(grep -m 1 -oE 'https?://\S+' <<<"$lines" | sed -n 1p) || true
  if [[ ! $lines =~ $APT_OF_KUBERNETES ]]; then
    printf 'the signing key of %s has expired or was renewed: update it on this host' "${url:-a package source}"
    ! has_package_mirror || printf '%s' "; for the stack's mirror, update mirror.apt.keyFile, and run \`pulumi up\`"
    return
  fi
  printf 'the signing key of Kubernetes has expired or was renewed'
  if apt_uses_fetched_key; then
    printf '%s' ", and no valid key could be fetched: check that this host reaches pkgs.k8s.io; until Kubernetes publishes a renewed key," \
      " $(mirror_advice)"
  elif is_converting; then
    printf '%s' ": give this host's entry for its mirror $keys, then $RUN_AGAIN"
  elif [[ $STEP == prepare-* ]]; then
    printf '%s' ": mirror.apt.keyFile must have $keys"
  else
    printf '%s' ": delete its entry in this host's own sources, which kubeadm-ha does not need (\`grep -r pkgs.k8s.io /etc/apt\` finds it)," \
      " or give that entry $keys"
  fi
}

# apt_uses_fetched_key: succeeds if this step fetches the key of Kubernetes itself.
apt_uses_fetched_key() {
  if is_converting; then has_our_repositories; else [[ $STEP == prepare-* ]] && ! has_package_mirror; fi
}
