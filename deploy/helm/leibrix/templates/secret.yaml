{{- if eq (empty .Values.admin.password) (empty .Values.admin.existingSecret) }}
{{- fail "set either admin.existingSecret or admin.password" }}
{{- end }}
{{- if not (or .Values.tls.allowPlaintext (and .Values.tls.gatewaySecret .Values.tls.clusterSecret)) }}
{{- fail "set tls.gatewaySecret and tls.clusterSecret, or tls.allowPlaintext on a network that you trust" }}
{{- end }}
{{- with .Values.admin.password }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "leibrix.metadata" (dict "root" $ "role" "admin") | nindent 2 }}
data:
  password: {{ b64enc . | quote }}
{{- end }}
