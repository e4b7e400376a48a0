apiVersion: v1
kind: Config
clusters:
  - name: prod
    cluster:
      server: https://api.example.com:6443
      certificate-authority-data: dGhlIENBJ3MgY2VydGlmaWNhdGUK
users:
  - name: kubernetes-admin
    user:
      client-certificate-data: dGhlIGNsaWVudCdzIGNlcnRpZmljYXRlCg==
      client-key-data: dGhlIGNsaWVudCdzIGtleQo=
contexts:
  - name: kubernetes-admin@prod
    context:
      cluster: prod
      user: kubernetes-admin
current-context: kubernetes-admin@prod
