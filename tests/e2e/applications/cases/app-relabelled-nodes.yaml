apiVersion: apps/v1
kind: Deployment
metadata: { name: shop, namespace: default }
spec:
  replicas: 4
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec:
      containers: [{ name: web, image: "registry.lab/lab/web:1", args: [serve] }]
      nodeSelector: { tier: old }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: shop, namespace: default }
spec: { minAvailable: 3, selector: { matchLabels: { app: shop } } }
