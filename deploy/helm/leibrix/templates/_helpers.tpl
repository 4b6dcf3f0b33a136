{{/* Short enough for a StatefulSet's name, with the role behind it. */}}
{{- define "leibrix.name" -}}
{{- $name := ternary .Release.Name (printf "%s-leibrix" .Release.Name) (contains "leibrix" .Release.Name) -}}
{{- if gt (len $name) 44 }}{{ fail "the release's name is too long: 36 characters at most" }}{{ end -}}
{{- $name -}}
{{- end }}

{{- define "leibrix.releaseLabels" -}}
app.kubernetes.io/name: leibrix
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* This and the following take a dict of `root` and `role`. */}}
{{- define "leibrix.selector" -}}
{{ include "leibrix.releaseLabels" .root }}
app.kubernetes.io/component: {{ .role }}
{{- end }}

{{- define "leibrix.metadata" -}}
name: {{ include "leibrix.name" .root }}-{{ .role }}
namespace: {{ .root.Release.Namespace | quote }}
labels:
  {{- include "leibrix.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ .root.Release.Service }}
{{- end }}

{{/* What follows a pod's name in its stable DNS name. */}}
{{- define "leibrix.domain" -}}
{{ include "leibrix.name" .root }}-{{ .role }}.{{ .root.Release.Namespace }}.svc.{{ .root.Values.clusterDomain }}
{{- end }}

{{/* A role's ports by name, as YAML. */}}
{{- define "leibrix.ports" -}}
http: 8080
{{- if eq .role "master" }}
etcd: 2379
etcd-peer: 2380
{{- else }}
postgres: 5433
{{- end }}
{{- if eq .role "worker" }}
link: 5434
{{- end }}
{{- if and (eq .role "gateway") .root.Values.gateway.mysql }}
mysql: 3307
{{- end }}
{{- if and (eq .role "gateway") .root.Values.gateway.flight }}
flight: 8815
{{- end }}
{{- end }}

{{/* cluster.store. Takes the root. */}}
{{- define "leibrix.store" -}}
{{- $masters := include "leibrix.domain" (dict "root" . "role" "master") -}}
{{- range $index := until (int .Values.master.replicas) -}}
{{ if $index }},{{ end }}{{ include "leibrix.name" $ }}-master-{{ $index }}.{{ $masters }}:2379
{{- end -}}
{{- end }}

{{/* A quantity of memory in bytes. */}}
{{- define "leibrix.bytes" -}}
{{- $text := ternary . (toJson .) (kindIs "string" .) -}}
{{- $number := regexFind "^[0-9.]+" $text -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- $unit := trimPrefix $number $text -}}
{{- if not (and $number (hasKey $units $unit)) }}{{ fail (printf "cannot read the memory limit %s" $text) }}{{ end -}}
{{- mulf $number (get $units $unit) | int64 -}}
{{- end }}

{{/* What the pods of all roles and jobs have in common. Takes the root. */}}
{{- define "leibrix.podDefaults" -}}
enableServiceLinks: false
automountServiceAccountToken: false
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ . | quote }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- end }}

{{/* The same for containers. Takes a dict of `root` and `role`. */}}
{{- define "leibrix.containerDefaults" -}}
{{- $values := .root.Values -}}
image: "{{ $values.image.repository }}:{{ (get $values .role).imageTag | default $values.image.tag | default .root.Chart.AppVersion }}"
imagePullPolicy: {{ $values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}
