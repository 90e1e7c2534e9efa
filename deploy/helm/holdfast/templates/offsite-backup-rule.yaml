{{- $backup := .Values.offsiteBackup -}}
{{- $metrics := .Values.metrics -}}
{{- /* Unlike the other rules, this one belongs to its release, so a ServiceMonitor alone turns it on too. */ -}}
{{- if and $backup.enabled (or $metrics.prometheusRule.enabled $metrics.serviceMonitor.enabled) -}}
{{- $name := printf "%s-offsite-backup" (include "holdfast.fullname" .) -}}
{{- $cronJob := printf "{namespace=%q, cronjob=%q}" .Release.Namespace $name -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels:
    {{- toYaml (merge (dict) ($metrics.prometheusRule.labels | default $metrics.serviceMonitor.labels) (include "holdfast.labels" . | fromYaml)) | nindent 4 }}
spec:
  groups:
    - name: {{ $name }}
      rules:
        - alert: HoldfastOffsiteBackupOld
          # A job that has never succeeded counts from its creation.
          expr: |
            time() - max by (namespace, cronjob) (
              kube_cronjob_status_last_successful_time{{ $cronJob }}
              or kube_cronjob_created{{ $cronJob }})
              > {{ include "holdfast.alertAfterSeconds" . }}
          for: 1m
          labels: { severity: warning }
          annotations:
            summary: "{{ $name }} in {{ .Release.Namespace }} has copied no backup for more than {{ $backup.alertAfter }}. The log of its last pod shows the cause."
            command: kubectl --namespace {{ .Release.Namespace }} logs --selector app.kubernetes.io/name={{ $name }} --all-containers --ignore-errors
        - alert: HoldfastOffsiteBackupAbsent
          expr: absent(kube_cronjob_created{{ $cronJob }})
          for: {{ include "holdfast.alertAfterSeconds" . }}s
          labels: { severity: warning }
          annotations:
            summary: "The CronJob {{ $name }} in {{ .Release.Namespace }} is not reported. Either awaitRestore is still set, or Prometheus does not scrape kube-state-metrics."
            command: kubectl --namespace {{ .Release.Namespace }} get cronjob {{ $name }}
{{- end }}
