# yaml-language-server: $schema=../docs/stack-file.schema.json
# People log in with an ID token of your OpenID Connect provider, which kubectl gets from a plugin such as kubelogin. The control plane nodes
# must reach the provider. Client certificates keep working, also while it is down. docs/operate/certificates.md#login-with-oidc has the whole task.
#
# The file below takes the place of the hardened profile's own.
config:
  # For production. The repository needs the secret `backupCredentials`, and `scrapers` has the address of your Prometheus.
  protect: true
  profile: hardened
  backup: { repository: "s3:https://s3.example.com/prod-etcd" }
  monitoring: { scrapers: [192.168.1.40] }
  kubernetes:
    version: 1.36.8
    cluster:
      apiServer:
        extraArgs:
          authentication-config: /etc/kubernetes/files/authentication.yaml
    files:
      # Before Kubernetes 1.34 its apiVersion ends in v1beta1.
      authentication.yaml: |
        apiVersion: apiserver.config.k8s.io/v1
        kind: AuthenticationConfiguration
        # As in the hardened profile: without a login, only the health checks and the roster are answered. Before Kubernetes 1.32, leave this out.
        anonymous:
          enabled: true
          conditions:
            - { path: /healthz }
            - { path: /livez }
            - { path: /readyz }
            - { path: /api/v1/namespaces/kube-system/configmaps/kubeadm-ha-roster }
        jwt:
          - issuer:
              # If the provider has a private CA, add it in PEM as `certificateAuthority`.
              url: https://login.example.com
              # The client's ID at the provider.
              audiences: [kubernetes]
            # The prefix keeps the provider from naming users and groups of Kubernetes, such as system:masters.
            claimMappings:
              username: { claim: email, prefix: "oidc:" }
              groups: { claim: groups, prefix: "oidc:" }
  addons:
    - name: oidc-roles
      # The provider's group `developers` may read most objects, but no Secrets.
      manifest: |
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: { name: oidc-developers }
        roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
        subjects:
          - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: "oidc:developers" }
  ssh:
    user: admin
    privateKeyFile: ~/.ssh/id_ed25519
  loadBalancer:
    kind: haproxy
    hosts:
      - { name: lb, address: 192.168.1.10 }
  controlPlanes:
    - { name: cp1, address: 192.168.1.11 }
    - { name: cp2, address: 192.168.1.12 }
    - { name: cp3, address: 192.168.1.13 }
  workers:
    - { name: w1, address: 192.168.1.21 }
    - { name: w2, address: 192.168.1.22 }
