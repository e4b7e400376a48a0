config:
  kubernetes:
    version: 1.37.2
    rollout:
      afterNode: [{ name: broken, run: "if true; then" }]
  ssh: { user: admin, agent: true, checkHostKeys: false }
  loadBalancer: { kind: haproxy, hosts: [{ name: lb, address: 192.168.1.10 }] }
  controlPlanes: [{ name: cp1, address: 192.168.1.11 }]
  workers: [{ name: w1, address: 192.168.1.21 }]
