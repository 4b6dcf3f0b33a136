{{- range $role := list "master" "worker" "gateway" }}
{{- $context := dict "root" $ "role" $role }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "leibrix.metadata" $context | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "leibrix.selector" $context | nindent 6 }}
{{- if and $.Values.networkPolicy (ne $role "gateway") }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "leibrix.metadata" $context | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "leibrix.selector" $context | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "leibrix.releaseLabels" $ | nindent 14 }}
    - ports:
        - port: http
{{- end }}
{{- end }}
