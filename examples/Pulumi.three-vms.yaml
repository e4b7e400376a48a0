# yaml-language-server: $schema=../docs/stack-file.schema.json
# Three virtual machines in a private network behind a jump host. The platform's load balancer forwards TCP port 6443 to them, with the
# health check HTTPS GET /readyz, status 200.
#
# Each control plane runs etcd too. The cluster tolerates the failure of any single machine. To run your own pods, add workers below and
# run `pulumi up` again.
config:
  # For production. The repository needs the secret `backupCredentials`, and `scrapers` has the address of your Prometheus.
  protect: true
  profile: hardened
  backup: { repository: "s3:https://s3.example.com/prod-etcd" }
  monitoring: { scrapers: [10.0.1.40] }
  kubernetes:
    version: 1.36.8
  ssh:
    user: debian
    # The key for the jump host and for all machines. To use an SSH agent instead, set `agent: true`.
    privateKeyFile: ~/.ssh/id_ed25519
    bastion: { host: jump.example.com, user: jumper }
  loadBalancer:
    kind: existing
    # A DNS name stays the same if you replace the load balancer.
    endpoint: api.example.com
  controlPlanes:
    - { name: vm1, address: 10.0.1.11 }
    - { name: vm2, address: 10.0.1.12 }
    - { name: vm3, address: 10.0.1.13 }
  workers: []
