{{- /* One word for sh, within a command in which Kubernetes expands $(NAME). */ -}}
{{- define "holdfast.word" -}}
'{{ kindIs "float64" . | ternary (int64 .) . | toString | replace "'" "'\\''" | replace "$" "$$" }}'
{{- end -}}
{{- if and (or .Values.tokens .Values.policies) (not .Values.awaitRestore) -}}
{{- $part := dict "root" . "part" "tokens" -}}
{{- $options := dict "role" "role" "prefix" "prefix" "db" "db" "expires" "expires" "maxSessions" "max-sessions" "maxBytes" "max-bytes" "evictAfter" "evict-after" -}}
# Sets the declared policies, and then creates the declared tokens, so that no application starts without its policy.
# It skips a token that was revoked, for which `token create` says so and exits with 10.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "holdfast.fullname" . }}-tokens
  labels:
    {{- include "holdfast.partLabels" $part | nindent 4 }}
  annotations:
    {{- /* In a later wave, Argo CD would first wait for applications that are not healthy without their token. */}}
    {{- include "holdfast.hook" (dict "helm" "post-install,post-upgrade" "argo" "Sync" "isKept" true) | nindent 4 }}
    helm.sh/hook-weight: "1"
    helm.sh/hook-output-log-policy: hook-failed,hook-succeeded
    argocd.argoproj.io/sync-wave: "0"
spec:
  backoffLimit: 2
  activeDeadlineSeconds: 3600
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      {{- include "holdfast.partPodMetadata" $part | nindent 6 }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "holdfast.podSettings" . | nindent 6 }}
      containers:
        - name: tokens
          {{- include "holdfast.containerSettings" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              trap 'exit 1' TERM
              {{- range .Values.tokens }}
              {{- $key := .key | default "token" }}
              if [ ! -s /etc/holdfast-tokens/{{ .existingSecret }}/{{ $key }} ]; then
                echo 'error: the Secret {{ .existingSecret }} is missing or has no key {{ $key }}; put the output of "holdfast token generate {{ .name }}" there' >&2
                exit 2
              fi
              {{- end }}
              {{- range .Values.policies }}
              holdfast policy set --timeout 5m --db {{ .db | default 0 }}
              {{- with .touchAfter }} --touch-after {{ . }}{{ end }}
              {{- with .stayDeleted }} --stay-deleted {{ . }}{{ end }} -- {{ include "holdfast.word" .pattern }} &
              wait $!
              {{- end }}
              {{- range $token := .Values.tokens }}
              holdfast token create --timeout 5m --from-file /etc/holdfast-tokens/{{ .existingSecret }}/{{ .key | default "token" }}
              {{- range $key, $option := $options }}{{ if hasKey $token $key }} --{{ $option }} {{ include "holdfast.word" (get $token $key) }}{{ end }}{{ end }} -- {{ .name }} &
              wait $! || [ $? = 10 ]
              {{- end }}
          env:
            {{- include "holdfast.clientEnv" . | nindent 12 }}
          resources:
            {{- toYaml .Values.jobs.resources | nindent 12 }}
          {{- $secrets := list }}
          {{- range .Values.tokens }}{{ $secrets = append $secrets .existingSecret | uniq }}{{ end }}
          volumeMounts:
            - name: token
              mountPath: /etc/holdfast
              readOnly: true
            {{- range $index, $secret := $secrets }}
            - name: declared-{{ $index }}
              mountPath: /etc/holdfast-tokens/{{ $secret }}
              readOnly: true
            {{- end }}
      volumes:
        {{- include "holdfast.rootSecretVolume" . | nindent 8 }}
        {{- range $index, $secret := $secrets }}
        - name: declared-{{ $index }}
          secret:
            secretName: {{ quote $secret }}
            defaultMode: 256
            # The script names a missing Secret, whereas the pod would only wait for it.
            optional: true
        {{- end }}
{{- end }}
