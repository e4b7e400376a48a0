apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: team-label }
spec:
  matchConstraints:
    resourceRules:
      [{ apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps] }]
  validations:
    - expression: "object.metadata.name in ['kube-root-ca.crt', 'kubeadm-config', 'kubelet-config'] || (has(object.metadata.labels) && 'team' in object.metadata.labels)"
      message: a ConfigMap needs the label team
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: team-label }
spec: { policyName: team-label, validationActions: [Deny] }
