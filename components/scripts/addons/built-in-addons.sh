# Checks that the cluster has no rival of the built-in add-ons `ingress` and `localStorage`, before apply-manifests installs them.
# Uses addons/manifests.sh (OBJECT_FUNCTIONS), api/kube.sh (kube), lib/commands.sh (RUN_AGAIN), lib/lib.sh (die).

# refuse_other_classes ADD-ON...: ends the step if somebody else's StorageClass or IngressClass is in the way of one of these add-ons. A
# class that comes from the stack's own add-ons is ignored here, because the validation of the stack file has checked it.
refuse_other_classes() {
  if [[ " $* " == *" kubeadm-ha.local-storage "* ]]; then
    refuse_rival_class storageclasses '.metadata.name == "local-path" or .provisioner == "rancher.io/local-path"' \
      "local-path-provisioner" "remove it in the way that it was installed, or remove localStorage"
    refuse_rival_class storageclasses 'any(.metadata.annotations // {} | to_entries[]; (.key | endswith("/is-default-class")) and .value == "true")' \
      "default StorageClass" "remove its annotation storageclass.kubernetes.io/is-default-class, or remove localStorage"
  fi
  [[ " $* " != *" kubeadm-ha.ingress "* ]] || refuse_rival_class ingressclasses '.spec.controller == "traefik.io/ingress-controller"' \
    Traefik "remove it in the way that it was installed, or remove ingress and use loadBalancer.ports"
}

# refuse_rival_class RESOURCE JQ-CONDITION WHAT FIX: ends the step if an object that is not ours meets the condition.
refuse_rival_class() {
  local found
  # `owner` (OBJECT_FUNCTIONS in manifests.sh) reads the annotation that kubeadm-ha puts on the objects that it creates.
  found=$(kube get "$1" -o json | jq -r "$OBJECT_FUNCTIONS"'
    def is_ours: owner or .metadata.labels["app.kubernetes.io/managed-by"] == "kubeadm-ha";
    [.items[] | select((is_ours | not) and ('"$2"')) | "\(.kind) \(.metadata.name)"] | join(", ")')
  [[ -z $found ]] || die "the cluster has another $3 ($found); no add-on was changed" "$4, then $RUN_AGAIN"
}
