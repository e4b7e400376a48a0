# A pod that starts while MODE of app-sick-ordinal.yaml is `wait` does not become Ready.
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: edge, namespace: default }
spec:
  selector: { matchLabels: { app: edge } }
  template:
    metadata: { labels: { app: edge } }
    spec:
      containers:
        - name: web
          image: registry.lab/lab/web:1
          args: ["$(MODE)"]
          envFrom: [{ configMapRef: { name: mode } }]
          readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 2 }
