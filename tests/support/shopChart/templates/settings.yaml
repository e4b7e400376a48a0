apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
data:
  version: {{ .Chart.Version | quote }}
  url: {{ printf "postgres://shop:%s@db" .Values.password | quote }}
  authorization: {{ printf "shop:%s" .Values.password | b64enc | quote }}
---
apiVersion: v1
kind: Secret
metadata:
  name: login
data:
  password: {{ .Values.password | b64enc | quote }}
{{- if .Values.extra }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: extra
{{- end }}
{{- if .Capabilities.APIVersions.Has "shop.test/v1/Order" }}
---
apiVersion: shop.test/v1
kind: Order
metadata:
  name: first
{{- end }}
