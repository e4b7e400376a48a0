# Checks that the cluster has no rival of the built-in add-ons `ingress` and `localStorage`, before apply-manifests installs them.
# Uses addons/manifests.jq (JQ_MANIFESTS), addons/rival-classes.jq (JQ_RIVAL_CLASSES), api/kube.sh (kube), lib/commands.sh (RUN_AGAIN).
# Uses lib/lib.sh (die).

# refuse_other_classes ADD-ON...: ends the step if somebody else's StorageClass or IngressClass is in the way of one of these add-ons. A
# class that comes from the stack's own add-ons is ignored here, because the validation of the stack file has checked it.
refuse_other_classes() {
  local found
  if [[ " $* " == *" kubeadm-ha.local-storage "* ]]; then
    found=$(kube get storageclasses -o json | jq -r "$JQ_MANIFESTS$JQ_RIVAL_CLASSES"' rival_classes(is_local_path)')
    refuse_rivals "$found" local-path-provisioner "remove it in the way that it was installed, or remove localStorage"
    found=$(kube get storageclasses -o json | jq -r "$JQ_MANIFESTS$JQ_RIVAL_CLASSES"' rival_classes(is_default_storage)')
    refuse_rivals "$found" "default StorageClass" "remove its annotation storageclass.kubernetes.io/is-default-class, or remove localStorage"
  fi
  if [[ " $* " == *" kubeadm-ha.ingress "* ]]; then
    found=$(kube get ingressclasses -o json | jq -r "$JQ_MANIFESTS$JQ_RIVAL_CLASSES"' rival_classes(is_class_of_traefik)')
    refuse_rivals "$found" Traefik "remove it in the way that it was installed, or remove ingress and use loadBalancer.ports"
  fi
}

# refuse_rivals FOUND WHAT FIX: ends the step unless FOUND is empty.
refuse_rivals() {
  [[ -z $1 ]] || die "the cluster has another $2 ($1); no add-on was changed" "$3, then $RUN_AGAIN"
}
