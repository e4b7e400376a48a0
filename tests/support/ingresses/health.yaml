# An Ingress that takes the place of the health check. Unless it is refused, the ports 80 and 443 lose all their nodes.
apiVersion: v1
kind: Service
metadata: { name: empty, namespace: default }
spec: { selector: { app: nobody }, ports: [{ port: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: odd
  namespace: default
  annotations:
    traefik.ingress.kubernetes.io/router.entrypoints: health
    traefik.ingress.kubernetes.io/router.priority: "1000"
spec:
  rules:
    - http:
        paths:
          - {
              path: /,
              pathType: Prefix,
              backend: { service: { name: empty, port: { number: 8080 } } },
            }
