{{/* What the Pod Security Standard `restricted` asks of a container. */}}
{{- define "shop.restricted" -}}
{ runAsNonRoot: true, runAsUser: 1000, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] }, seccompProfile: { type: RuntimeDefault } }
{{- end }}

{{/* A hook's Job. It takes a name, the events, and either a URL to ask, or nothing: then it needs the Secret of an earlier hook. */}}
{{- define "shop.job" -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .name }}
  annotations:
    helm.sh/hook: {{ .events }}
spec:
  backoffLimit: 3
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: hook
          securityContext: {{ include "shop.restricted" . }}
          {{- if .url }}
          image: registry.lab/lab/web:1
          args: [get, {{ .url | quote }}]
          {{- else }}
          image: ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3
          command: [sh, -c, 'test -n "$password"']
          envFrom: [{ secretRef: { name: temporary } }]
          {{- end }}
{{- end }}
