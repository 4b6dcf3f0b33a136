{{- /* The masters' etcd keeps the members that it began with. Without a cluster, as in `helm template`, lookup finds nothing. */ -}}
{{- $masters := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-master" (include "leibrix.name" .)) | dig "spec" "replicas" 0 | int }}
{{- if and $masters (ne $masters (int .Values.master.replicas)) }}
{{- fail (printf "master.replicas cannot change from %d: save the definitions, and load them into a new release" $masters) }}
{{- end }}
{{- /* A worker waits for its successors, then for its homes, then for statements: up to 2.5 times drain_timeout. */ -}}
{{- range $role, $grace := dict "master" 30 "worker" (add 15 (mul 3 .Values.drainSeconds)) }}
{{- $own := get $.Values $role }}
{{- $context := dict "root" $ "role" $role "graceSeconds" $grace }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "leibrix.metadata" $context | nindent 2 }}
spec:
  clusterIP: None
  # The pods must reach each other to become ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "leibrix.selector" $context | nindent 4 }}
  ports:
    {{- range $name, $port := include "leibrix.ports" $context | fromYaml }}
    - {name: {{ $name }}, port: {{ $port }}, targetPort: {{ $name }}}
    {{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "leibrix.metadata" $context | nindent 2 }}
spec:
  serviceName: {{ include "leibrix.name" $ }}-{{ $role }}
  replicas: {{ $own.replicas }}
  # No pod becomes ready alone. Updates still replace one at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "leibrix.selector" $context | nindent 6 }}
  template:
    {{- include "leibrix.pod" $context | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $own.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $own.storage.size | quote }}
{{- end }}
