apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  selector:
    matchLabels: { app: web }
  template:
    metadata:
      labels: { app: web }
      annotations:
        checksum/password: {{ .Values.password | sha256sum | quote }}
    spec:
      containers:
        - name: web
          image: registry.lab/lab/web:1
          args: [serve]
          readinessProbe: { tcpSocket: { port: 8080 }, initialDelaySeconds: 3, periodSeconds: 1 }
          securityContext: {{ include "shop.restricted" . }}
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: { app: web }
  ports: [{ port: 8080 }]
