apiVersion: apps/v1
kind: StatefulSet
metadata: { name: store, namespace: default }
spec:
  replicas: 2
  serviceName: store
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete }
  selector: { matchLabels: { app: store } }
  template:
    metadata: { labels: { app: store } }
    spec:
      containers:
        - name: web
          image: registry.lab/lab/web:1
          args: [serve]
          readinessProbe: { tcpSocket: { port: 8080 }, initialDelaySeconds: 45, periodSeconds: 2 }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        {
          accessModes: [ReadWriteOnce],
          storageClassName: store,
          resources: { requests: { storage: 1Mi } },
        }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: store-w1 }
spec:
  capacity: { storage: 1Mi }
  accessModes: [ReadWriteOnce]
  storageClassName: store
  claimRef: { namespace: default, name: data-store-0 }
  hostPath: { path: /srv/store, type: DirectoryOrCreate }
  nodeAffinity:
    {
      required:
        {
          nodeSelectorTerms:
            [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [w1] }] }],
        },
    }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: store-w2 }
spec:
  capacity: { storage: 1Mi }
  accessModes: [ReadWriteOnce]
  storageClassName: store
  claimRef: { namespace: default, name: data-store-1 }
  hostPath: { path: /srv/store, type: DirectoryOrCreate }
  nodeAffinity:
    {
      required:
        {
          nodeSelectorTerms:
            [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [w2] }] }],
        },
    }
