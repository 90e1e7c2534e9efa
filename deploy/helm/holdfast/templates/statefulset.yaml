{{- $name := include "holdfast.fullname" . -}}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.tls.enabled -}}
{{- range .Values.extraEnv -}}
{{- if regexMatch "^(NAMESPACE|HOLDFAST_(NAME|DATA|LISTEN|HTTP|ADVERTISE|JOIN|EXPECT|REPLACE_LOST|TOKEN_FILE|AUTH|REDIS|REDIS_(SENTINEL|PLAINTEXT)|(HTTP|REDIS)_(CERT|KEY)|ENCRYPTION_KEY_FILE|BACKUP_(DIR|EVERY|KEEP)))$" .name -}}
{{- fail (printf "extraEnv cannot set %s, because the chart depends on it: remove it, and see values.yaml for TLS, plaintext, encryption and backups" .name) -}}
{{- end -}}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  # No pod is ready without a quorum, so ordered startup would deadlock.
  podManagementPolicy: Parallel
  # A rolling update would delete a pod while another is down. The rollout Job replaces the pods instead.
  updateStrategy:
    type: OnDelete
  # The pause between two pods of a rollout.
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "holdfast.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "holdfast.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      # Shutdown transfers leadership and flushes the state.
      terminationGracePeriodSeconds: 60
      {{- include "holdfast.podSettings" . | nindent 6 }}
      # Voters belong on different hosts, and in different zones where possible.
      affinity:
        podAntiAffinity:
          {{- if eq .Values.podAntiAffinity "preferred" }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "holdfast.selector" . | nindent 20 }}
          {{- else }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "holdfast.selector" . | nindent 18 }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "holdfast.selector" . | nindent 14 }}
      containers:
        - name: holdfast
          {{- include "holdfast.containerSettings" . | nindent 10 }}
          env:
            - name: HOLDFAST_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            # Clients in other namespaces use these addresses too.
            - name: HOLDFAST_ADVERTISE
              value: $(HOLDFAST_NAME).{{ include "holdfast.domain" . }}:7400
            - name: HOLDFAST_JOIN
              value: {{ include "holdfast.addresses" . | indent 14 | trim }}
            - name: HOLDFAST_EXPECT
              value: "{{ .Values.replicas }}"
            # A pod with an empty volume replaces the member of the same name.
            - name: HOLDFAST_REPLACE_LOST
              value: "true"
            - name: HOLDFAST_TOKEN_FILE
              value: /etc/holdfast/token
            # An image of 0.11.0 would otherwise give all rights to a sidecar, which connects from loopback.
            - name: HOLDFAST_AUTH
              value: always
            {{- if include "holdfast.servesRedis" . }}
            - name: HOLDFAST_REDIS
              value: "[::]:6379"
            - name: HOLDFAST_REDIS_SENTINEL
              value: "[::]:26379"
            - name: HOLDFAST_REDIS_PLAINTEXT
              value: {{ include "holdfast.plaintext" . | default "false" | quote }}
            {{- end }}
            {{- if .Values.tls.enabled }}
            {{- range list "HTTP" "REDIS" }}
            - name: HOLDFAST_{{ . }}_CERT
              value: /etc/holdfast-tls/tls.crt
            - name: HOLDFAST_{{ . }}_KEY
              value: /etc/holdfast-tls/tls.key
            {{- end }}
            {{- end }}
            {{- if .Values.encryption.enabled }}
            - name: HOLDFAST_ENCRYPTION_KEY_FILE
              value: /etc/holdfast-keys/keys
            {{- end }}
            {{- if .Values.backup.enabled }}
            - name: HOLDFAST_BACKUP_DIR
              value: /backups
            - name: HOLDFAST_BACKUP_EVERY
              value: {{ .Values.backup.every }}
            - name: HOLDFAST_BACKUP_KEEP
              value: "{{ .Values.backup.keep }}"
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: holdfast
              containerPort: 7400
            - name: http
              containerPort: 8400
            {{- if include "holdfast.servesRedis" . }}
            - name: redis
              containerPort: 6379
            - name: sentinel
              containerPort: 26379
            {{- end }}
          # Succeeds while data is loading, so a slow start causes no restart.
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: {{ $scheme }}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          startupProbe:
            httpGet:
              path: /livez
              port: http
              scheme: {{ $scheme }}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          # Tests reads: with low disks, reads and logouts still work. The disruption budget must not count a learner.
          readinessProbe:
            httpGet:
              path: /readyz?probe=read&voter
              port: http
              scheme: {{ $scheme }}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          lifecycle:
            # Services take a moment to drop a deleted pod. Until then it must accept connections, and send no client away.
            preStop:
              exec:
                # The pod stops whatever the check finds.
                command:
                  - sh
                  - -c
                  - sleep 5; holdfast drain "$HOLDFAST_NAME" --timeout 10s --force || true
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/holdfast
            - name: token
              mountPath: /etc/holdfast
              readOnly: true
            - name: tmp
              mountPath: /tmp
            {{- if .Values.tls.enabled }}
            - name: tls
              mountPath: /etc/holdfast-tls
              readOnly: true
            {{- end }}
            {{- if .Values.encryption.enabled }}
            - name: keys
              mountPath: /etc/holdfast-keys
              readOnly: true
            {{- end }}
            {{- if .Values.backup.enabled }}
            - name: backups
              mountPath: /backups
            {{- end }}
      volumes:
        # Scratch space for restores and backup verification.
        - name: tmp
          emptyDir: {}
        {{- include "holdfast.rootSecretVolume" . | nindent 8 }}
        {{- if .Values.tls.enabled }}
        - name: tls
          secret:
            secretName: {{ include "holdfast.tlsSecret" . }}
            defaultMode: 256
        {{- end }}
        {{- if .Values.encryption.enabled }}
        - name: keys
          secret:
            secretName: {{ include "holdfast.keysSecret" . }}
            defaultMode: 256
        {{- end }}
        {{- if .Values.backup.enabled }}
        - name: backups
          persistentVolumeClaim:
            claimName: {{ required "backup.enabled needs a volume: set backup.existingClaim to a ReadWriteMany claim" .Values.backup.existingClaim }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
