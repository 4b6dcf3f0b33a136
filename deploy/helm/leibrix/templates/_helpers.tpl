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
