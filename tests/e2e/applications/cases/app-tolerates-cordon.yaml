apiVersion: apps/v1
kind: Deployment
metadata: { name: operator, namespace: default }
spec:
  replicas: 1
  selector: { matchLabels: { app: operator } }
  template:
    metadata: { labels: { app: operator } }
    spec:
      containers:
        [
          {
            name: web,
            image: "registry.lab/lab/web:1",
            args: [serve],
            lifecycle: { preStop: { sleep: { seconds: 5 } } },
          },
        ]
      tolerations: [{ operator: Exists }]
      nodeSelector: { kubernetes.io/hostname: w1 }
