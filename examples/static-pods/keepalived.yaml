# A part of a stack file. keepalived runs as a static pod, moves 192.168.1.9 between the control plane nodes, and prefers cp1.
# See docs/configure/load-balancers.md#static-pods-of-your-own.
config:
  loadBalancer: { kind: existing, endpoint: 192.168.1.9 }
  controlPlanes:
    - { name: cp1, address: 192.168.1.11, staticPodValues: { priority: 101 } }
    - { name: cp2, address: 192.168.1.12 }
    - { name: cp3, address: 192.168.1.13 }
  staticPods:
    - name: keepalived
      virtualIp: 192.168.1.9
      values: { priority: 100 }
      manifest: |
        apiVersion: v1
        kind: Pod
        metadata: { name: keepalived, namespace: kube-system }
        spec:
          hostNetwork: true
          containers:
            - name: keepalived
              # Any image with keepalived and curl.
              image: registry.example.com/keepalived:2.3.4
              command: [keepalived, --dont-fork, --log-console]
              securityContext:
                capabilities: { add: [NET_ADMIN, NET_BROADCAST, NET_RAW] }
              volumeMounts: [{ name: settings, mountPath: /etc/keepalived }]
          volumes: [{ name: settings, hostPath: { path: /etc/keepalived } }]
      files:
        - path: /etc/keepalived/check.sh
          mode: "0755"
          text: |
            #!/bin/sh
            exec curl -sfk -m 2 -o /dev/null https://{{host.address}}:6443/readyz
        - path: /etc/keepalived/keepalived.conf
          text: |
            vrrp_script api {
              script "/etc/keepalived/check.sh"
              interval 1
              fall 2
              init_fail
            }
            vrrp_instance api {
              interface eth0
              virtual_router_id 51
              priority {{values.priority}}
              unicast_src_ip {{host.address}}
              unicast_peer {
                {{peer.address}}
              }
              virtual_ipaddress {
                192.168.1.9
              }
              track_script {
                api
              }
            }
