{{- if .Values.backup.claim }}
{{- $name := include "leibrix.name" . }}
{{- /* One job saves the definitions, and one for each worker copies its data. */}}
{{- $jobs := dict "save" "" }}
{{- range until (int .Values.worker.replicas) }}
{{- $_ := set $jobs (printf "bk-%d" .) (printf "%s-worker-%d" $name .) }}
{{- end }}
{{- range $job, $pod := $jobs }}
{{- $role := ternary "master" "worker" (empty $pod) }}
{{- $secret := ternary $.Values.tls.clusterSecret "" (empty $pod) }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "leibrix.metadata" (dict "root" $ "role" $job) | nindent 2 }}
spec:
  schedule: {{ $.Values.backup.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels:
            {{- include "leibrix.selector" (dict "root" $ "role" "backup") | nindent 12 }}
        spec:
          restartPolicy: Never
          {{- include "leibrix.podDefaults" $ | nindent 10 }}
          {{- with (get $.Values $role).tolerations }}
          tolerations:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- if $pod }}
          {{- /* A ReadWriteOnce volume can be shared on one node. */}}
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels: {statefulset.kubernetes.io/pod-name: {{ $pod }}}
          {{- end }}
          containers:
            - name: backup
              {{- include "leibrix.containerDefaults" (dict "root" $ "role" $role) | nindent 14 }}
              args:
                - scheduled-backup
                - {{ ternary "definitions" "data" (empty $pod) }}
                - /backups/{{ $pod | default "definitions" }}
                - {{ int $.Values.backup.keep | quote }}
              env:
                {{- if $pod }}
                - {name: LEIBRIX_DATA, value: /var/lib/leibrix/data}
                {{- else }}
                - {name: LEIBRIX_CLUSTER_STORE, value: {{ include "leibrix.store" $ | quote }}}
                {{- end }}
                {{- if $secret }}
                - {name: LEIBRIX_CLUSTER_CA, value: /etc/leibrix/cluster-tls/ca.crt}
                - {name: LEIBRIX_CLUSTER_CERT, value: /etc/leibrix/cluster-tls/tls.crt}
                - {name: LEIBRIX_CLUSTER_KEY, value: /etc/leibrix/cluster-tls/tls.key}
                {{- end }}
              resources:
                {{- toYaml $.Values.backup.resources | nindent 16 }}
              volumeMounts:
                - {name: tmp, mountPath: /tmp}
                - {name: backups, mountPath: /backups}
                {{- if $pod }}
                - {name: data, mountPath: /var/lib/leibrix}
                {{- end }}
                {{- if $secret }}
                - {name: cluster-tls, mountPath: /etc/leibrix/cluster-tls, readOnly: true}
                {{- end }}
          volumes:
            - {name: tmp, emptyDir: {}}
            - name: backups
              persistentVolumeClaim: {claimName: {{ $.Values.backup.claim | quote }}}
            {{- if $pod }}
            - name: data
              persistentVolumeClaim: {claimName: data-{{ $pod }}}
            {{- end }}
            {{- if $secret }}
            - name: cluster-tls
              secret: {secretName: {{ $secret | quote }}, defaultMode: 288} # 0440
            {{- end }}
{{- end }}
{{- end }}
