# The agent copies the volumes of its node. Velero's own installation gives it `cluster-admin`. Here it has an account of its own.
apiVersion: v1
kind: ServiceAccount
metadata: { name: node-agent, namespace: velero }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: velero-node-agent }
rules:
  - apiGroups: [""]
    resources: [events, nodes, persistentvolumeclaims, persistentvolumes, pods]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [csidrivers]
    verbs: [get, list, watch]
  - apiGroups: [velero.io]
    resources: ["*"]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: velero-node-agent }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: velero-node-agent }
subjects: [{ kind: ServiceAccount, name: node-agent, namespace: velero }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: node-agent, namespace: velero }
rules:
  - { apiGroups: [""], resources: [pods], verbs: [create, delete] }
  - { apiGroups: [""], resources: [events], verbs: [create, patch] }
  - { apiGroups: [""], resources: [secrets], resourceNames: [cloud-credentials, velero-repo-credentials], verbs: [get] }
  - { apiGroups: [apps], resources: [daemonsets], verbs: [get] }
  - { apiGroups: [velero.io], resources: [podvolumebackups, podvolumerestores], verbs: [patch, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: node-agent, namespace: velero }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: node-agent }
subjects: [{ kind: ServiceAccount, name: node-agent, namespace: velero }]
---
# The agent starts a pod for each copy. Without this policy, such a pod could have the server's account, or the files of another node.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: velero-node-agent }
spec:
  matchConstraints:
    resourceRules: [{ apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE] }]
  matchConditions:
    - { name: agent, expression: "request.userInfo.username == 'system:serviceaccount:velero:node-agent'" }
  validations:
    - message: Velero's agent may only start pods on its own node, and with its own account
      expression: >-
        object.spec.serviceAccountName == 'node-agent' &&
        [object.spec.?nodeName.orValue('')] == request.userInfo.extra[?'authentication.kubernetes.io/node-name'].orValue([])
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: velero-node-agent }
spec: { policyName: velero-node-agent, validationActions: [Deny] }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: node-agent, namespace: velero }
spec:
  selector: { matchLabels: { name: node-agent } }
  template:
    metadata:
      labels: { name: node-agent, role: node-agent }
    spec:
      serviceAccountName: node-agent
      securityContext: { runAsUser: 0 }
      tolerations: {{ toJson .Values.agentTolerations }}
      containers:
        - name: node-agent
          image: {{ .Values.image | quote }}
          command: [/velero, node-agent, server]
          env:
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - { name: VELERO_NAMESPACE, value: velero }
            - { name: VELERO_SCRATCH_DIR, value: /scratch }
          resources: { requests: { cpu: 20m, memory: 64Mi } }
          volumeMounts:
            - { name: host-pods, mountPath: /host_pods, mountPropagation: HostToContainer }
            - { name: scratch, mountPath: /scratch }
      volumes:
        - { name: host-pods, hostPath: { path: /var/lib/kubelet/pods } }
        - { name: scratch, emptyDir: {} }
