# Answers a question of `kubeadm-ha upgrade`, and changes nothing. It brings its own program, so it also works before a run has installed
# the scripts of this release. ITEMS has a line for each thing that is asked about:
# - `packages`: apt's entries of package sources. It prints `name version` for each package of Kubernetes that they have;
# - `images`: it prints those that this host neither has nor can pull;
# - `archives`: URLs of etcd's archives. It prints the processor's architecture, and then those for it that cannot be fetched;
# - `apis`: a version of Kubernetes. It prints the APIs that clients have used and that version lacks.
: "${HOST_NAME:?}" "${QUESTION:?}" "${ITEMS?}" "${PROXY_EXCEPTIONS:?}"

export WITHOUT_LOCK=yes

main() {
  case $QUESTION in
    packages) use_proxy && offered_packages "$ITEMS" kubeadm kubectl kubelet ;;
    images) use_proxy && missing_images ;;
    archives) use_proxy && missing_archives ;;
    apis) used_apis ;;
  esac
}

# missing_images: asks for several at a time, because a host without internet access waits for each one that its mirror lacks.
missing_images() {
  # shellcheck disable=SC2034 # pull_with reads it
  local image have refused ONLY_MANIFEST=yes
  have=$(ctr -n k8s.io images ls -q)
  refused=$(
    for image in $ITEMS; do
      if grep -qxF "$image" <<<"$have"; then continue; fi
      { pull_with "$CERTS_D" "$image" &>/dev/null || printf '%s\n' "$image"; } &
      (($(jobs -pr | wc -l) < 8)) || wait -n || true
    done
    wait
  )
  # These take turns, because they share a folder.
  for image in $refused; do pull_with_token "$image" &>/dev/null || printf '%s\n' "$image"; done
}

missing_archives() {
  local url architecture=amd64
  [[ $(uname -m) != aarch64 ]] || architecture=arm64
  printf '%s\n' "$architecture"
  for url in $ITEMS; do
    [[ $url != *"-$architecture.tar.gz" ]] || curl -fsL --retry 2 --connect-timeout 10 -m 60 --range 0-0 -o /dev/null "$url" ||
      printf '%s\n' "$url"
  done
}

used_apis() {
  local members
  members=$(cluster_record members 2>/dev/null || true)
  [[ -n $members ]] || die "not checked: whether clients use APIs that $ITEMS lacks, because the Kubernetes API does not answer" \
    "see \`kubeadm-ha status\`, repair the cluster, then try again"
  # They are not set in front of the call: that would export them, and a large cluster's list is too long for the environment.
  # shellcheck disable=SC2034 # removed_apis reads them
  local MEMBERS=$members KUBERNETES_VERSION=$ITEMS
  removed_apis
}
