apiVersion: apps/v1
kind: StatefulSet
metadata: { name: ledger, namespace: default }
spec:
  replicas: 1
  serviceName: ledger
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete }
  selector: { matchLabels: { app: ledger } }
  template:
    metadata: { labels: { app: ledger } }
    spec:
      containers:
        - name: web
          image: registry.lab/lab/web:1
          args: [serve]
          readinessProbe: { tcpSocket: { port: 8080 }, initialDelaySeconds: 1, periodSeconds: 2 }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        {
          accessModes: [ReadWriteOnce],
          storageClassName: ledger,
          resources: { requests: { storage: 1Mi } },
        }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: ledger-w2 }
spec:
  capacity: { storage: 1Mi }
  accessModes: [ReadWriteOnce]
  storageClassName: ledger
  claimRef: { namespace: default, name: data-ledger-0 }
  hostPath: { path: /srv/ledger, type: DirectoryOrCreate }
  nodeAffinity:
    {
      required:
        {
          nodeSelectorTerms:
            [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [w2] }] }],
        },
    }
