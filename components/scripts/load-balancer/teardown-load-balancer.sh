# Removes HAProxy or nginx, keepalived and their files from a host. The teardown does that, and so does the preparation of a control plane
# node that is no longer a load balancer.
# Uses guard/guards.sh (remove_guard), host/teardown-limits.sh (remove_at_end), lib/baseline.sh (BASELINES), lib/commands.sh (attempt).
# Uses lib/files.sh (return_original), lib/lib.sh (LIBRARY, PKI, STATE, note), os/packages.sh (installed_by_us).

# On a control plane node, this file says that this stack has set up the load balancer. A cluster that was released from a stack and adopted
# again lacks the file, and its load balancer counts as the user's.
OWN_LOAD_BALANCER=$STATE/load-balancer

# give_up_load_balancer: removes our load balancer from a control plane node, except for the packages, which stay until the teardown.
# Older releases did not write OWN_LOAD_BALANCER, so the load balancer also counts as ours if its step, `configure`, has left a baseline.
give_up_load_balancer() {
  [[ -f $OWN_LOAD_BALANCER || -d $BASELINES/configure ]] || return 0
  note "removing the load balancer"
  clean_load_balancer
  # The first two files are the load balancer's health check, and the CAs by which HAProxy verifies the API servers.
  rm -rf "$LIBRARY/check-load-balancer" "$PKI/trusted-ca.pem" "$BASELINES/configure" "$OWN_LOAD_BALANCER"
}

# clean_load_balancer: stops our load balancer and its guards, and restores the host's own configuration files. It removes no package.
clean_load_balancer() {
  local service drop_ins=/etc/systemd/system
  # On a control plane node, HAProxy or nginx may be the user's. Only a service that has our systemd drop-in is ours.
  [[ $ROLE == load-balancer || -f $drop_ins/haproxy.service.d/kubeadm-ha.conf || -f $drop_ins/nginx.service.d/kubeadm-ha.conf ]] || return 0
  remove_at_end /etc/haproxy /etc/nginx /etc/keepalived
  # keepalived stops first, so that a peer takes over the virtual IP while this load balancer still serves.
  for service in keepalived haproxy nginx; do
    [[ -f /etc/systemd/system/$service.service.d/kubeadm-ha.conf ]] || continue
    attempt systemctl disable --now "$service"
    rm -f "/etc/systemd/system/$service.service.d/kubeadm-ha.conf"
    rmdir "/etc/systemd/system/$service.service.d" 2>/dev/null || true
  done
  # These two guards watch the API servers, and the nodes behind the forwarded ports.
  remove_guard api
  remove_guard nodes
  # An interrupted installation leaves the services masked.
  attempt systemctl unmask --runtime haproxy nginx keepalived
  attempt systemctl daemon-reload
  rm -f /run/haproxy{.pid,.sock,-master.sock}
  # The teardown later removes the packages that we have installed, but that would leave these files behind.
  if installed_by_us haproxy; then rm -rf /run/haproxy /var/lib/haproxy/dev; fi
  if installed_by_us nginx; then
    rm -f /var/www/html/index.nginx-debian.html
    remove_at_end /var/www/html /var/www
  fi
  rm -f /etc/keepalived/kubeadm-ha.nft /etc/{keepalived,haproxy,nginx}/*.new
  return_original /etc/haproxy/haproxy.cfg
  return_original /etc/nginx/nginx.conf
  return_original /etc/keepalived/keepalived.conf
}
