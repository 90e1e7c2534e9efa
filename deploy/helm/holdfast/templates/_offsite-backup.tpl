{{/* What the backup job and the restore pod have in common. Each adds names, commands, and a volume named `backups`. */}}

{{- define "holdfast.backupContainer" -}}
{{ include "holdfast.containerSettings" . }}
env:
  {{- include "holdfast.clientEnv" . | nindent 2 }}
  - name: BACKUP_DIR
    value: /backups/series
  - name: BACKUP_KEY_FILE
    value: /etc/holdfast-keys/keys
resources:
  {{- toYaml .Values.offsiteBackup.resources | nindent 2 }}
volumeMounts:
  - name: backups
    mountPath: /backups
  - name: tmp
    mountPath: /tmp
  - name: token
    mountPath: /etc/holdfast
    readOnly: true
  - name: keys
    mountPath: /etc/holdfast-keys
    readOnly: true
  - name: script
    mountPath: /etc/holdfast-offsite-backup
    readOnly: true
{{- end -}}

{{/* It gets neither the root secret nor the keys. */}}
{{- define "holdfast.rcloneContainer" -}}
{{- $backup := .Values.offsiteBackup -}}
image: {{ quote $backup.image }}
{{ include "holdfast.anyContainer" . }}
envFrom:
  - secretRef:
      name: {{ required "offsiteBackup needs credentials: set offsiteBackup.rcloneSecret to a Secret with RCLONE_* variables" $backup.rcloneSecret | quote }}
env:
  - name: RCLONE_CONFIG
    value: /dev/null
  - name: BACKUP_DIR
    # Beside it, a volume may have a lost+found that rclone cannot list.
    value: /backups/series
  - name: BACKUP_REMOTE
    value: {{ required "offsiteBackup needs a destination: set offsiteBackup.remote, such as :s3:my-bucket/holdfast" $backup.remote | quote }}
  - name: BACKUP_KEEP_DAYS
    value: "{{ int $backup.keepDays }}"
resources:
  {{- toYaml $backup.resources | nindent 2 }}
volumeMounts:
  - name: backups
    mountPath: /backups
  - name: tmp
    mountPath: /tmp
  - name: script
    mountPath: /etc/holdfast-offsite-backup
    readOnly: true
{{- end -}}

{{- define "holdfast.backupVolumes" -}}
{{ include "holdfast.rootSecretVolume" . }}
- name: keys
  secret:
    secretName: {{ required "off-site backups are encrypted: set offsiteBackup.keysSecret to a Secret with a key file under the key `keys`, and keep a copy elsewhere" .Values.offsiteBackup.keysSecret | quote }}
    defaultMode: 256
- name: script
  configMap:
    name: {{ include "holdfast.fullname" . }}-offsite-backup
- name: tmp
  emptyDir: {}
{{- end -}}

{{/* A pod that only mounts the backups' claim. */}}
{{- define "holdfast.bindClaimPod" -}}
metadata:
  {{- include "holdfast.partPodMetadata" (dict "root" . "part" "offsite-backup") | nindent 2 }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "holdfast.podSettings" . | nindent 2 }}
  containers:
    - name: bind
      {{- include "holdfast.containerSettings" . | nindent 6 }}
      args: [version]
      resources:
        {{- toYaml .Values.jobs.resources | nindent 8 }}
      volumeMounts:
        - name: backups
          mountPath: /backups
  volumes:
    - name: backups
      persistentVolumeClaim:
        claimName: {{ include "holdfast.fullname" . }}-offsite-backup
{{- end -}}

{{- define "holdfast.alertAfterSeconds" -}}
{{- $age := .Values.offsiteBackup.alertAfter -}}
{{- $unitSeconds := dict "us" 0.000001 "ms" 0.001 "s" 1 "m" 60 "h" 3600 "d" 86400 -}}
{{- $seconds := 0 -}}
{{- range regexFindAll "[0-9.]+[a-z]+" $age -1 -}}
{{- $seconds = addf $seconds (mulf (regexFind "[0-9.]+" .) (get $unitSeconds (regexFind "[a-z]+" .))) -}}
{{- end -}}
{{- if lt (int64 $seconds) 60 -}}
{{- fail (printf "offsiteBackup.alertAfter must be at least 1m, because it also limits a run of the job: raise it from %s" $age) -}}
{{- end -}}
{{ int64 $seconds }}
{{- end -}}
