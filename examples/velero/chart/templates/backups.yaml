# Where the backups go, and when.
apiVersion: v1
kind: Namespace
metadata:
  name: velero
  # The agent reads the directories of the kubelet.
  labels: { pod-security.kubernetes.io/enforce: privileged }
---
apiVersion: v1
kind: Secret
metadata: { name: cloud-credentials, namespace: velero }
stringData:
  cloud: |
    [default]
    aws_access_key_id={{ required "set accessKeyId" .Values.accessKeyId }}
    aws_secret_access_key={{ required "set secretAccessKey" .Values.secretAccessKey }}
---
# Without this Secret, Velero would use a password that everybody knows.
apiVersion: v1
kind: Secret
metadata: { name: velero-repo-credentials, namespace: velero }
stringData:
  repository-password: {{ required "set password" .Values.password | quote }}
---
apiVersion: velero.io/v1
kind: BackupStorageLocation
metadata: { name: default, namespace: velero }
spec:
  default: true
  provider: aws
  objectStorage: { bucket: {{ required "set bucket" .Values.bucket | quote }} }
  credential: { name: cloud-credentials, key: cloud }
  config:
    region: {{ .Values.region | quote }}
    {{- with .Values.url }}
    s3Url: {{ quote . }}
    s3ForcePathStyle: "true"
    # Many other object stores refuse Amazon's checksums.
    checksumAlgorithm: ""
    {{- end }}
---
apiVersion: velero.io/v1
kind: Schedule
metadata: { name: daily, namespace: velero }
spec:
  schedule: {{ .Values.schedule | quote }}
  template:
    excludedNamespaces: {{ toJson .Values.excludedNamespaces }}
    defaultVolumesToFsBackup: true
    snapshotVolumes: false
    ttl: {{ .Values.keep | quote }}
---
# A restore with these rules gives each claim a new volume. Otherwise a claim could get the directory of the original.
apiVersion: v1
kind: ConfigMap
metadata: { name: new-volumes, namespace: velero }
data:
  rules.yaml: |
    version: v1
    resourceModifierRules:
      - conditions: { groupResource: persistentvolumeclaims }
        mergePatches:
          - patchData: '{ "spec": { "volumeName": null } }'
