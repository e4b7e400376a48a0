config:
  kubernetes:
    version: 1.33.4
    cluster:
      apiServer:
        extraArgs: { authentication-config: /etc/kubernetes/files/authentication.yaml }
    files:
      authentication.yaml: |
        apiVersion: apiserver.config.k8s.io/v1
        kind: AuthenticationConfiguration
        jwt:
          - issuer: { url: "https://login.example.com", audiences: [kubernetes] }
            claimMappings: { username: { claim: email, prefix: "oidc:" } }
  ssh: { user: admin, agent: true, checkHostKeys: false }
  loadBalancer: { kind: haproxy, hosts: [{ name: lb, address: 192.168.1.10 }] }
  controlPlanes: [{ name: cp1, address: 192.168.1.11 }]
  workers: [{ name: w1, address: 192.168.1.21 }]
