{{/* A role's pod template. Takes a dict of `root`, `role` and `graceSeconds`. */}}
{{- define "leibrix.pod" -}}
{{- $values := .root.Values -}}
{{- $own := get $values .role -}}
{{- $secrets := dict -}}
{{- if eq .role "master" -}}
  {{- $_ := set $secrets "admin" ($values.admin.existingSecret | default (printf "%s-admin" (include "leibrix.name" .root))) -}}
{{- end -}}
{{- with $values.tls.clusterSecret }}{{ $_ := set $secrets "cluster-tls" . }}{{ end -}}
{{- if and (eq .role "gateway") $values.tls.gatewaySecret -}}
  {{- $_ := set $secrets "gateway-tls" $values.tls.gatewaySecret -}}
{{- end -}}
metadata:
  labels:
    {{- include "leibrix.selector" . | nindent 4 }}
    {{- with $own.podLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with $own.podAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  terminationGracePeriodSeconds: {{ .graceSeconds }}
  {{- include "leibrix.podDefaults" .root | nindent 2 }}
  {{- with $own.priorityClassName }}
  priorityClassName: {{ . | quote }}
  {{- end }}
  topologySpreadConstraints:
    {{- if $own.topologySpreadConstraints }}
    {{- toYaml $own.topologySpreadConstraints | nindent 4 }}
    {{- else }}
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- include "leibrix.selector" . | nindent 10 }}
    {{- end }}
  {{- with $own.nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with $own.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  affinity:
    {{- if $own.affinity }}
    {{- toYaml $own.affinity | nindent 4 }}
    {{- else }}
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels:
                {{- include "leibrix.selector" . | nindent 16 }}
    {{- end }}
  containers:
    - name: {{ .role }}
      {{- include "leibrix.containerDefaults" . | nindent 6 }}
      args: [{{ .role }}]
      {{- if ne .role "gateway" }}
      envFrom:
        - configMapRef: {name: {{ include "leibrix.name" .root }}-recovery}
      {{- end }}
      env:
        {{- include "leibrix.settings" . | nindent 8 }}
        {{- with $own.env }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        {{- range $name, $port := include "leibrix.ports" . | fromYaml }}
        - {name: {{ $name }}, containerPort: {{ $port }}}
        {{- end }}
      {{- /* A worker listens only once it has met a master and recovered its files. */}}
      startupProbe:
        httpGet: {path: /health, port: http}
        periodSeconds: 2
        timeoutSeconds: 2
        failureThreshold: 900
      livenessProbe:
        httpGet: {path: /health, port: http}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        {{- /* A dataset that cannot load would make all workers unready, and so block every eviction. */}}
        httpGet: {path: {{ ternary "/ready?exclude=datasets" "/ready" (eq .role "worker") | quote }}, port: http}
        periodSeconds: 5
        timeoutSeconds: 5
      {{- if eq .role "gateway" }}
      lifecycle:
        preStop:
          exec:
            command: [sleep, {{ int $own.preStopSeconds | quote }}]
      {{- end }}
      resources:
        {{- toYaml $own.resources | nindent 8 }}
      volumeMounts:
        - {name: tmp, mountPath: /tmp}
        {{- if ne .role "gateway" }}
        - {name: data, mountPath: /var/lib/leibrix}
        {{- if $values.backup.claim }}
        - {name: backups, mountPath: /backups}
        {{- end }}
        {{- end }}
        {{- /* Whole folders: a file that is mounted by subPath is never renewed. */}}
        {{- range $name, $_ := $secrets }}
        - {name: {{ $name }}, mountPath: /etc/leibrix/{{ $name }}, readOnly: true}
        {{- end }}
        {{- with $own.volumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - {name: tmp, emptyDir: {}}
    {{- if and $values.backup.claim (ne .role "gateway") }}
    - name: backups
      persistentVolumeClaim: {claimName: {{ $values.backup.claim | quote }}}
    {{- end }}
    {{- range $name, $secret := $secrets }}
    - name: {{ $name }}
      secret: {secretName: {{ $secret | quote }}, defaultMode: 288} # 0440
    {{- end }}
    {{- with $own.volumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
