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
  {{- with $own.podAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  terminationGracePeriodSeconds: {{ .graceSeconds }}
  enableServiceLinks: false
  automountServiceAccountToken: false
  {{- with $values.serviceAccountName }}
  serviceAccountName: {{ . | quote }}
  {{- end }}
  {{- with $values.image.pullSecrets }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext:
    runAsNonRoot: true
    runAsUser: 999
    runAsGroup: 999
    fsGroup: 999
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault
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
      image: "{{ $values.image.repository }}:{{ $own.imageTag | default $values.image.tag | default .root.Chart.AppVersion }}"
      imagePullPolicy: {{ $values.image.pullPolicy }}
      args: [{{ .role }}]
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
        httpGet: {path: /ready, port: http}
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
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - {name: tmp, mountPath: /tmp}
        {{- if ne .role "gateway" }}
        - {name: data, mountPath: /var/lib/leibrix}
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
    {{- range $name, $secret := $secrets }}
    - name: {{ $name }}
      secret: {secretName: {{ $secret | quote }}, defaultMode: 288} # 0440
    {{- end }}
    {{- with $own.volumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
