# The server reads and creates objects of all kinds, so it has `cluster-admin`, and runs only on control plane nodes.
apiVersion: v1
kind: ServiceAccount
metadata: { name: velero, namespace: velero }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: velero }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
subjects: [{ kind: ServiceAccount, name: velero, namespace: velero }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: velero-server, namespace: velero, labels: { component: velero } }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { deploy: velero } }
  template:
    metadata:
      labels: { component: velero, deploy: velero }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8085" }
    spec:
      serviceAccountName: velero
      nodeSelector: { node-role.kubernetes.io/control-plane: "" }
      tolerations: [{ key: node-role.kubernetes.io/control-plane, effect: NoSchedule }]
      initContainers:
        - name: plugin
          image: {{ .Values.pluginImage | quote }}
          volumeMounts: [{ name: plugins, mountPath: /target }]
      containers:
        - name: velero
          image: {{ .Values.image | quote }}
          command: [/velero, server]
          env:
            - { name: VELERO_NAMESPACE, value: velero }
            - { name: VELERO_SCRATCH_DIR, value: /scratch }
            - { name: HOME, value: /scratch }
          ports: [{ name: metrics, containerPort: 8085 }]
          resources: { requests: { cpu: 100m, memory: 128Mi } }
          volumeMounts:
            - { name: plugins, mountPath: /plugins }
            - { name: scratch, mountPath: /scratch }
      volumes:
        - { name: plugins, emptyDir: {} }
        - { name: scratch, emptyDir: {} }
---
# The server starts Jobs that delete expired files from the bucket. They can only run on workers, and take their account from the
# Deployment with this name. So this Deployment has the agent's account, and never a pod.
apiVersion: apps/v1
kind: Deployment
metadata: { name: velero, namespace: velero }
spec:
  replicas: 0
  selector: { matchLabels: { deploy: job-template } }
  template:
    metadata: { labels: { deploy: job-template } }
    spec:
      serviceAccountName: node-agent
      containers:
        - name: velero
          image: {{ .Values.image | quote }}
          env:
            - { name: VELERO_NAMESPACE, value: velero }
            - { name: VELERO_SCRATCH_DIR, value: /scratch }
            - { name: HOME, value: /scratch }
          volumeMounts: [{ name: scratch, mountPath: /scratch }]
      volumes: [{ name: scratch, emptyDir: {} }]
