{{- $grace := add 15 .Values.drainSeconds .Values.gateway.preStopSeconds }}
{{- $context := dict "root" . "role" "gateway" "graceSeconds" $grace }}
apiVersion: v1
kind: Service
metadata:
  {{- include "leibrix.metadata" $context | nindent 2 }}
  {{- with .Values.gateway.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.gateway.service.type }}
  sessionAffinity: {{ .Values.gateway.service.sessionAffinity | default "ClientIP" }}
  selector:
    {{- include "leibrix.selector" $context | nindent 4 }}
  ports:
    {{- range $name, $port := include "leibrix.ports" $context | fromYaml }}
    - {name: {{ $name }}, port: {{ $port }}, targetPort: {{ $name }}}
    {{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "leibrix.metadata" $context | nindent 2 }}
spec:
  replicas: {{ .Values.gateway.replicas }}
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      {{- include "leibrix.selector" $context | nindent 6 }}
  template:
    {{- include "leibrix.pod" $context | nindent 4 }}
