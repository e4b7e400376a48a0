apiVersion: apps/v1
kind: Deployment
metadata: { name: broker, namespace: default }
spec:
  replicas: 1
  selector: { matchLabels: { app: broker } }
  template:
    metadata: { labels: { app: broker } }
    spec:
      containers: [{ name: web, image: "registry.lab/lab/web:1", args: [serve] }]
      nodeSelector: { kubernetes.io/hostname: w1 }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: hold-broker }
spec:
  matchConstraints:
    resourceRules:
      [{ apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods/eviction] }]
  validations:
    - expression: "!request.name.startsWith('broker-')"
      message: partitions are still moving
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: hold-broker }
spec: { policyName: hold-broker, validationActions: [Deny] }
