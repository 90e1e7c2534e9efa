{{/* The labels of a part other than the nodes, which no Service may select. Takes the root context and the part. */}}
{{- define "holdfast.partLabels" -}}
app.kubernetes.io/name: {{ include "holdfast.fullname" .root }}-{{ .part }}
{{ include "holdfast.commonLabels" .root }}
{{- end -}}

{{/* The metadata of such a part's pods. */}}
{{- define "holdfast.partPodMetadata" -}}
labels:
  {{- include "holdfast.partLabels" . | nindent 2 }}
  {{- with .root.Values.podLabels }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with .root.Values.jobs.podAnnotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* Takes the hooks of Helm and of Argo CD, which ignores Helm's annotations where it finds its own. `isKept` keeps a Job's log. */}}
{{- define "holdfast.hook" -}}
helm.sh/hook: {{ .helm }}
helm.sh/hook-delete-policy: before-hook-creation{{ if not .isKept }},hook-succeeded{{ end }}
argocd.argoproj.io/hook: {{ .argo }}
argocd.argoproj.io/hook-delete-policy: BeforeHookCreation{{ if not .isKept }},HookSucceeded{{ end }}
{{- end -}}

{{/* The variables with which `holdfast` reaches the nodes. It needs the volume below at /etc/holdfast. */}}
{{- define "holdfast.clientEnv" -}}
- name: NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
- name: HOLDFAST_NODE
  value: {{ include "holdfast.addresses" . | indent 2 | trim }}
- name: HOLDFAST_TOKEN_FILE
  value: /etc/holdfast/token
{{- end -}}

{{- define "holdfast.rootSecretVolume" -}}
- name: token
  secret:
    secretName: {{ include "holdfast.rootSecret" . }}
    defaultMode: 256 # 0400; fsGroup adds group read
{{- end -}}

{{/* Runs one step of files/rollout.mjs. Takes the root context, the step and its hooks. */}}
{{- define "holdfast.job" -}}
{{- $step := .step }}
{{- $hook := include "holdfast.hook" . }}
{{- with .root -}}
{{- $name := include "holdfast.fullname" . -}}
{{- $part := dict "root" . "part" "rollout" -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ $step }}
  labels:
    {{- include "holdfast.partLabels" $part | nindent 4 }}
  annotations:
    {{- $hook | nindent 4 }}
spec:
  backoffLimit: 2
  activeDeadlineSeconds: 3600
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      {{- include "holdfast.partPodMetadata" $part | nindent 6 }}
    spec:
      restartPolicy: Never
      # As process 1, Node.js would lose a signal that arrives while it starts.
      shareProcessNamespace: true
      serviceAccountName: {{ $name }}-rollout
      {{- include "holdfast.podSettings" . | nindent 6 }}
      containers:
        - name: {{ $step }}
          {{- include "holdfast.containerSettings" . | nindent 10 }}
          command: [node, /etc/holdfast-rollout/rollout.mjs, {{ $step }}, {{ $name }}, "{{ .Values.replicas }}"]
          env:
            {{- include "holdfast.clientEnv" . | nindent 12 }}
            {{- if .Values.rollout.force }}
            - name: FORCE
              value: "true"
            {{- end }}
            {{- if and (eq $step "prepare") (not (include "holdfast.plaintext" .)) }}
            - name: PLAINTEXT_REFUSAL
              value: {{ include "holdfast.choosePlaintext" . | quote }}
            {{- end }}
            {{- with and (eq $step "prepare") (include "holdfast.generatedSecrets" .) }}
            - name: GENERATED_SECRETS
              value: {{ quote . }}
            {{- end }}
          resources:
            {{- toYaml .Values.jobs.resources | nindent 12 }}
          volumeMounts:
            - name: script
              mountPath: /etc/holdfast-rollout
              readOnly: true
            - name: token
              mountPath: /etc/holdfast
              readOnly: true
      volumes:
        - name: script
          configMap:
            name: {{ $name }}-rollout
        {{- include "holdfast.rootSecretVolume" . | nindent 8 }}
            {{- if eq $step "prepare" }}
            # Before an installation, it does not exist yet and is not needed.
            optional: true
            {{- end }}
{{- end }}
{{- end -}}
