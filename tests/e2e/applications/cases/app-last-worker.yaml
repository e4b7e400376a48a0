apiVersion: apps/v1
kind: Deployment
metadata: { name: front, namespace: default }
spec:
  replicas: 3
  selector: { matchLabels: { app: front } }
  template:
    metadata: { labels: { app: front } }
    spec:
      containers: [{ name: web, image: "registry.lab/lab/web:1", args: [serve] }]
