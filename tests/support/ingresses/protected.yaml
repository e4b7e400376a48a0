# Ingresses with ingress-nginx's protections. Unless they are refused, Traefik serves them to everybody.
# Each has one protection, so that none hides the failure of another. The Service is that of first-application.md.
apiVersion: v1
kind: Secret
metadata: { name: dashboard-users, namespace: default }
stringData: { auth: "nobody:{SHA}AAAAAAAAAAAAAAAAAAAAAAAAAAA=" }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: login
  namespace: default
  annotations:
    nginx.ingress.kubernetes.io/auth-type: basic
    nginx.ingress.kubernetes.io/auth-secret: dashboard-users
spec:
  rules:
    - host: login.example.com
      http:
        paths:
          - {
              path: /,
              pathType: Prefix,
              backend: { service: { name: hello, port: { number: 8080 } } },
            }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: login-without-secret
  namespace: default
  annotations:
    nginx.ingress.kubernetes.io/auth-type: basic
    nginx.ingress.kubernetes.io/auth-secret: missing
spec:
  rules:
    - host: login-without-secret.example.com
      http:
        paths:
          - {
              path: /,
              pathType: Prefix,
              backend: { service: { name: hello, port: { number: 8080 } } },
            }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: allow-list
  namespace: default
  annotations:
    nginx.ingress.kubernetes.io/whitelist-source-range: 10.9.9.0/24
spec:
  rules:
    - host: allow-list.example.com
      http:
        paths:
          - {
              path: /,
              pathType: Prefix,
              backend: { service: { name: hello, port: { number: 8080 } } },
            }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: deny-list
  namespace: default
  annotations:
    nginx.ingress.kubernetes.io/denylist-source-range: 0.0.0.0/0
spec:
  rules:
    - host: deny-list.example.com
      http:
        paths:
          - {
              path: /,
              pathType: Prefix,
              backend: { service: { name: hello, port: { number: 8080 } } },
            }
