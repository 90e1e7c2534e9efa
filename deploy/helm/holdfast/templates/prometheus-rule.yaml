{{- if .Values.metrics.prometheusRule.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "holdfast.fullname" . }}
  labels:
    {{- toYaml (merge (dict) .Values.metrics.prometheusRule.labels (include "holdfast.labels" . | fromYaml)) | nindent 4 }}
spec:
  {{- .Files.Get "files/alerts.yml" | trim | nindent 2 }}
{{- end }}
