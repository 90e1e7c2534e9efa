{{- if .Values.metrics.serviceMonitor.enabled -}}
{{- $name := include "holdfast.fullname" . -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels:
    {{- toYaml (merge (dict) .Values.metrics.serviceMonitor.labels (include "holdfast.labels" . | fromYaml)) | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "holdfast.selector" . | nindent 6 }}
  endpoints:
    # Only the headless Service has a port of this name. It also lists the pods that are not ready.
    - port: http
      {{- if .Values.tls.enabled }}
      scheme: https
      tlsConfig:
        {{- with .Values.metrics.serviceMonitor.tlsConfig }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        serverName: {{ $name }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
        ca:
          secret:
            name: {{ include "holdfast.tlsSecret" . }}
            key: ca.crt
        {{- end }}
      {{- end }}
      {{- if not (hasPrefix "holdfast-" (printf "%s-nodes" $name)) }}
      # The alerting rules look for jobs whose names start with "holdfast-".
      relabelings:
        - action: replace
          targetLabel: job
          replacement: holdfast-{{ $name }}
      {{- end }}
{{- end }}
