{{/* A role's settings as variables, so that `leibrix cluster …` finds them in `kubectl exec` too. */}}
{{- define "leibrix.settings" -}}
{{- $values := .root.Values -}}
{{- $ports := include "leibrix.ports" . | fromYaml -}}
{{- $masters := include "leibrix.domain" (dict "root" .root "role" "master") -}}
{{- $peers := list -}}
{{- range until (int $values.master.replicas) -}}
  {{- $pod := printf "%s-master-%d" (include "leibrix.name" $.root) . -}}
  {{- $peers = append $peers (printf "%s=%s.%s:2380" $pod $pod $masters) -}}
{{- end -}}

{{- $settings := dict "cluster.store" (include "leibrix.store" .root) -}}
{{- range $port, $setting := dict "http" "http" "postgres" "pg" "link" "cluster.link" "mysql" "mysql" "flight" "flight" -}}
  {{- with get $ports $port }}{{ $_ := set $settings $setting (printf "0.0.0.0:%d" (int .)) }}{{ end -}}
{{- end -}}
{{- if ne .role "gateway" -}}
  {{- /* Below the volume's root, which may hold lost+found. */ -}}
  {{- $_ := merge $settings (dict "data" "/var/lib/leibrix/data" "cluster.name" "$(POD_NAME)") -}}
{{- end -}}
{{- if eq .role "master" -}}
  {{- $_ := set $settings "etcd.peers" (join "," $peers) -}}
  {{- $_ := set $settings "cluster.admin_password_file" "/etc/leibrix/admin/password" -}}
{{- else -}}
  {{- $_ := set $settings "drain_timeout" (printf "%ds" (int $values.drainSeconds)) -}}
  {{- $_ := set $settings "tls.allow_plaintext" $values.tls.allowPlaintext -}}
{{- end -}}
{{- if eq .role "worker" -}}
  {{- $_ := set $settings "cluster.advertise" (printf "$(POD_NAME).%s:5433" (include "leibrix.domain" .)) -}}
{{- end -}}
{{- if $values.tls.clusterSecret -}}
  {{- $_ := set $settings "cluster.ca" "/etc/leibrix/cluster-tls/ca.crt" -}}
  {{- $_ := set $settings "cluster.cert" "/etc/leibrix/cluster-tls/tls.crt" -}}
  {{- $_ := set $settings "cluster.key" "/etc/leibrix/cluster-tls/tls.key" -}}
{{- end -}}
{{- if and (eq .role "gateway") $values.tls.gatewaySecret -}}
  {{- $_ := set $settings "tls.cert" "/etc/leibrix/gateway-tls/tls.crt" -}}
  {{- $_ := set $settings "tls.key" "/etc/leibrix/gateway-tls/tls.key" -}}
{{- end -}}
{{- range $name, $value := (get $values .role).settings -}}
  {{- if hasKey $settings $name }}{{ fail (printf "%s.settings: the chart sets %s itself" $.role $name) }}{{ end -}}
  {{- $_ := set $settings $name $value -}}
{{- end -}}
{{- $zoneField := "" -}}
{{- if eq .role "worker" -}}
  {{- /* The server's own defaults are ceilings that add up to more than all memory. */ -}}
  {{- with dig "limits" "memory" "" $values.worker.resources -}}
    {{- $limit := include "leibrix.bytes" . -}}
    {{- range $name, $percent := dict "dataset_memory" 50 "memory" 25 "table_memory" 15 -}}
      {{- if not (hasKey $settings $name) }}{{ $_ := set $settings $name (div (mul $limit $percent) 100) }}{{ end -}}
    {{- end -}}
  {{- end -}}
  {{- if not (hasKey $settings "cluster.zone") -}}
    {{- $fields := dict "node" "spec.nodeName" "label" "metadata.labels['topology.kubernetes.io/zone']" -}}
    {{- $zoneField = get $fields $values.worker.zoneFrom -}}
  {{- end -}}
{{- end -}}

- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
{{- with $zoneField }}
- name: LEIBRIX_CLUSTER_ZONE
  valueFrom:
    fieldRef:
      fieldPath: {{ . | quote }}
{{- end }}
{{- range $name, $value := $settings }}
- name: LEIBRIX_{{ $name | replace "." "_" | upper }}
  {{- /* toJson writes a large number without an exponent. */}}
  value: {{ ternary $value (toJson $value) (kindIs "string" $value) | quote }}
{{- end }}
{{- end }}
