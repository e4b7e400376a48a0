# Only its weight brings it before the Jobs, whose names come first.
apiVersion: v1
kind: Secret
metadata:
  name: temporary
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: hook-succeeded
stringData:
  password: {{ .Values.password | quote }}
---
{{ include "shop.job" (dict "name" "setup" "events" "pre-install") }}
---
{{ include "shop.job" (dict "name" "migrate" "events" "pre-upgrade") }}
---
{{ include "shop.job" (dict "name" "greet" "events" "post-install,post-upgrade" "url" "http://web:8080") }}
---
{{ include "shop.job" (dict "name" "uninstall" "events" "pre-delete") }}
