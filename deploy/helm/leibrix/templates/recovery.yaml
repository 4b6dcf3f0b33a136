{{- $force := .Values.recovery.forceNewCluster }}
{{- $restore := .Values.recovery.restore }}
{{- if or (ne (empty $force.pod) (empty $force.id)) (ne (empty $restore.pod) (empty $restore.from)) }}
{{- fail "recovery.forceNewCluster needs pod and id, and recovery.restore needs pod and from" }}
{{- end }}
{{- range $role, $pod := dict "master" $force.pod "worker" $restore.pod }}
{{- if and $pod (not (regexMatch (printf "^%s-%s-[0-9]+$" (include "leibrix.name" $) $role) $pod)) }}
{{- fail (printf "recovery: %s is not the pod of a %s" $pod $role) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "leibrix.metadata" (dict "root" . "role" "recovery") | nindent 2 }}
data:
  FORCE_NEW_CLUSTER_NODE: {{ $force.pod | quote }}
  FORCE_NEW_CLUSTER_ID: {{ $force.id | quote }}
  RESTORE_NODE: {{ $restore.pod | quote }}
  RESTORE_FROM: {{ $restore.from | quote }}
