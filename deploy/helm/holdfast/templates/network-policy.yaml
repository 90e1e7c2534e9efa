{{- if .Values.networkPolicy.enabled -}}
{{- $name := include "holdfast.fullname" . -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "holdfast.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchExpressions:
              - key: app.kubernetes.io/name
                operator: In
                values:
                  - {{ $name }}
                  - {{ $name }}-rollout
                  - {{ $name }}-tokens
                  {{- if .Values.offsiteBackup.enabled }}
                  - {{ $name }}-offsite-backup
                  - {{ $name }}-restore
                  {{- end }}
      ports:
        - port: 7400
    {{- /* A rule with an empty list would admit everyone. */}}
    {{- with .Values.networkPolicy.clients }}
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - port: 7400
        {{- if include "holdfast.servesRedis" $ }}
        - port: 6379
        - port: 26379
        {{- end }}
    {{- end }}
    {{- with .Values.networkPolicy.httpClients }}
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - port: 8400
    {{- end }}
    {{- with .Values.networkPolicy.extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
