{{- if and .Values.awaitRestore .Values.offsiteBackup.enabled -}}
{{- $name := printf "%s-restore" (include "holdfast.fullname" .) -}}
# An idle pod with the backup job's programs and Secrets, in which an operator downloads and restores a chain.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels:
    {{- include "holdfast.partLabels" (dict "root" . "part" "restore") | nindent 4 }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ $name }}
  template:
    metadata:
      {{- include "holdfast.partPodMetadata" (dict "root" . "part" "restore") | nindent 6 }}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      {{- include "holdfast.podSettings" . | nindent 6 }}
      containers:
        - name: holdfast
          {{- include "holdfast.backupContainer" . | nindent 10 }}
          command: [sleep, 365d]
        - name: rclone
          {{- include "holdfast.rcloneContainer" . | nindent 10 }}
          command: [sleep, 365d]
      volumes:
        - name: backups
          persistentVolumeClaim:
            claimName: {{ include "holdfast.fullname" . }}-offsite-backup
        {{- include "holdfast.backupVolumes" . | nindent 8 }}
{{- end }}
