# What teardown removes from a load balancer.

clean_load_balancer() {
  local service drop_ins=/etc/systemd/system
  # A control plane's HAProxy or nginx may be the user's.
  [[ $ROLE == load-balancer || -f $drop_ins/haproxy.service.d/kubeadm-ha.conf || -f $drop_ins/nginx.service.d/kubeadm-ha.conf ]] || return 0
  FOLDERS+=(/etc/haproxy /etc/nginx /etc/keepalived)
  # keepalived stops first, so that a peer takes over the virtual IP while this load balancer still serves.
  for service in keepalived haproxy nginx; do
    [[ -f /etc/systemd/system/$service.service.d/kubeadm-ha.conf ]] || continue
    attempt systemctl disable --now "$service"
    rm -f "/etc/systemd/system/$service.service.d/kubeadm-ha.conf"
    rmdir "/etc/systemd/system/$service.service.d" 2>/dev/null || true
  done
  # An interrupted installation leaves the services masked.
  attempt systemctl unmask --runtime haproxy nginx keepalived
  attempt systemctl daemon-reload
  rm -f /run/haproxy{.pid,.sock,-master.sock}
  # Removing the packages leaves these files behind.
  if brought haproxy; then rm -rf /run/haproxy /var/lib/haproxy/dev; fi
  if brought nginx; then
    rm -f /var/www/html/index.nginx-debian.html
    FOLDERS+=(/var/www/html /var/www)
  fi
  rm -f /etc/keepalived/kubeadm-ha.nft /etc/{keepalived,haproxy,nginx}/*.new
  return_original /etc/haproxy/haproxy.cfg
  return_original /etc/nginx/nginx.conf
  return_original /etc/keepalived/keepalived.conf
}
