apiVersion: v1
kind: ServiceAccount
metadata:
  name: local-path-provisioner
  namespace: kube-system
  labels:
    k8s-app: local-path-provisioner
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: local-path-helper
  namespace: kube-system
  labels:
    k8s-app: local-path-provisioner
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kubeadm-ha:local-path-provisioner
  namespace: kube-system
rules:
  - apiGroups:
      - ''
    resources:
      - pods
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - ''
    resources:
      - configmaps
      - pods/log
    verbs:
      - get
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kubeadm-ha:local-path-provisioner
  namespace: kube-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kubeadm-ha:local-path-provisioner
subjects:
  - kind: ServiceAccount
    name: local-path-provisioner
    namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kubeadm-ha:local-path-provisioner
rules:
  - apiGroups:
      - ''
    resources:
      - nodes
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ''
    resources:
      - persistentvolumeclaims
    verbs:
      - get
      - list
      - watch
      - update
  - apiGroups:
      - ''
    resources:
      - persistentvolumes
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - ''
      - events.k8s.io
    resources:
      - events
    verbs:
      - create
      - patch
  - apiGroups:
      - storage.k8s.io
    resources:
      - storageclasses
    verbs:
      - get
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kubeadm-ha:local-path-provisioner
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kubeadm-ha:local-path-provisioner
subjects:
  - kind: ServiceAccount
    name: local-path-provisioner
    namespace: kube-system
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: local-path-provisioner
  namespace: kube-system
  labels:
    k8s-app: local-path-provisioner
data:
  config.json: '{"nodePathMap":[{"node":"DEFAULT_PATH_FOR_NON_LISTED_NODES","paths":["/var/lib/local-storage"]}]}'
  helperPod.yaml: '{"apiVersion":"v1","kind":"Pod","metadata":{"name":"helper-pod"},"spec":{"priorityClassName":"system-node-critical","tolerations":[{"operator":"Exists"}],"containers":[{"name":"helper-pod","image":"docker.io/library/busybox:1.37.0"}]}}'
  setup: |
    set -e
    marker="${VOL_DIR%/*}/.not-mounted"
    if [ -e "$marker" ]; then cat "$marker" >&2; exit 1; fi
    mkdir -p -m 0777 "${VOL_DIR:?}"
    cd "$VOL_DIR/.."
    for entry in *; do
      case $entry in pvc-* | lost+found) ;; *) exit 0 ;; esac
    done
    chmod o-rwx .
  teardown: |
    marker="${VOL_DIR%/*}/.not-mounted"
    if [ -e "$marker" ]; then cat "$marker" >&2; exit 1; fi
    rm -rf "${VOL_DIR:?}"
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: local-path-provisioner
  namespace: kube-system
  labels:
    k8s-app: local-path-provisioner
spec:
  replicas: 1
  selector:
    matchLabels:
      k8s-app: local-path-provisioner
  template:
    metadata:
      labels:
        k8s-app: local-path-provisioner
      annotations:
        kubeadm-ha/directory: /var/lib/local-storage
    spec:
      serviceAccountName: local-path-provisioner
      priorityClassName: system-cluster-critical
      nodeSelector:
        kubernetes.io/os: linux
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: node-role.kubernetes.io/control-plane
                    operator: Exists
      tolerations:
        - key: node-role.kubernetes.io/control-plane
          effect: NoSchedule
          operator: Exists
        - key: node.cloudprovider.kubernetes.io/uninitialized
          effect: NoSchedule
          operator: Exists
        - key: node.kubernetes.io/unreachable
          effect: NoExecute
          tolerationSeconds: 30
          operator: Exists
        - key: node.kubernetes.io/not-ready
          effect: NoExecute
          tolerationSeconds: 30
          operator: Exists
      containers:
        - name: local-path-provisioner
          image: docker.io/rancher/local-path-provisioner:v0.0.37
          command:
            - local-path-provisioner
            - start
            - '--config=/config/config.json'
            - '--service-account-name=local-path-helper'
            - '--configmap-name=local-path-provisioner'
            - '--helper-image=docker.io/library/busybox:1.37.0'
          env:
            - name: POD_NAMESPACE
              value: kube-system
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 512Mi
          readinessProbe:
            httpGet:
              port: 8080
              path: /ready
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            seccompProfile:
              type: RuntimeDefault
          volumeMounts:
            - name: config
              mountPath: /config
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: local-path-provisioner
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local-path
  labels:
    app.kubernetes.io/managed-by: kubeadm-ha
  annotations:
    storageclass.kubernetes.io/is-default-class: 'true'
    defaultVolumeType: local
provisioner: rancher.io/local-path
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
