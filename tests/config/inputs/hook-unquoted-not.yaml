config:
  kubernetes:
    version: 1.37.2
    rollout:
      beforeNode:
        - name: no-backup
          run: ! kubectl -n shop get job/backup
  ssh: { user: admin, agent: true, checkHostKeys: false }
  loadBalancer: { kind: haproxy, hosts: [{ name: lb, address: 192.168.1.10 }] }
  controlPlanes: [{ name: cp1, address: 192.168.1.11 }]
  workers: [{ name: w1, address: 192.168.1.21 }]
