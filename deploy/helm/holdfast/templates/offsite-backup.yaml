{{- $backup := .Values.offsiteBackup -}}
{{- if $backup.enabled -}}
{{- $name := printf "%s-offsite-backup" (include "holdfast.fullname" .) -}}
{{- $part := dict "root" . "part" "offsite-backup" -}}
{{- if gt (len $name) 52 -}}
{{- fail (printf "the name %s is longer than the 52 characters that a CronJob allows: use a shorter name for a new release, but do not rename an existing one, which would start an empty cluster" $name) -}}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels:
    {{- include "holdfast.partLabels" $part | nindent 4 }}
data:
  holdfast-offsite-backup: |
    {{- .Files.Get "files/holdfast-offsite-backup" | trim | nindent 4 }}
---
# Holds the newest chains between runs, so that most backups are incremental. It may have the only copy of the last one.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels:
    {{- include "holdfast.partLabels" $part | nindent 4 }}
spec:
  accessModes: [ReadWriteOnce]
  {{- with $backup.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests:
      storage: {{ $backup.size }}
{{- if not .Values.awaitRestore }}
---
# A zonal storage class binds a claim only for its first pod, and `helm --wait`, Flux and Argo CD wait until it is bound.
apiVersion: batch/v1
kind: Job
metadata:
  # A Job's pod is immutable, so another pod needs another name.
  name: {{ $name }}-{{ include "holdfast.bindClaimPod" . | sha256sum | trunc 8 }}
  labels:
    {{- include "holdfast.partLabels" $part | nindent 4 }}
spec:
  template:
    {{- include "holdfast.bindClaimPod" . | nindent 4 }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  labels:
    {{- include "holdfast.partLabels" $part | nindent 4 }}
spec:
  schedule: {{ quote $backup.schedule }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 2
      # A run that hangs would block all later ones.
      activeDeadlineSeconds: {{ include "holdfast.alertAfterSeconds" . }}
      template:
        metadata:
          {{- include "holdfast.partPodMetadata" $part | nindent 10 }}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          {{- include "holdfast.podSettings" . | nindent 10 }}
          initContainers:
            - name: holdfast
              {{- include "holdfast.backupContainer" . | nindent 14 }}
              command: [sh, /etc/holdfast-offsite-backup/holdfast-offsite-backup, stage, take]
            - name: rclone
              {{- include "holdfast.rcloneContainer" . | nindent 14 }}
              command: [sh, /etc/holdfast-offsite-backup/holdfast-offsite-backup, stage, copy]
          containers:
            - name: report
              {{- include "holdfast.backupContainer" . | nindent 14 }}
              command: [sh, /etc/holdfast-offsite-backup/holdfast-offsite-backup, stage, report, {{ quote $backup.alertAfter }}]
          volumes:
            - name: backups
              persistentVolumeClaim:
                claimName: {{ $name }}
            {{- include "holdfast.backupVolumes" . | nindent 12 }}
{{- end }}
{{- end }}
