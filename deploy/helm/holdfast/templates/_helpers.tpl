{{- define "holdfast.fullname" -}}
{{- $name := .Values.fullnameOverride | default (ternary .Release.Name (printf "%s-holdfast" .Release.Name) (contains "holdfast" .Release.Name)) -}}
{{- if gt (len $name) 52 -}}
{{- fail (printf "the name %s is longer than the 52 characters that a StatefulSet allows: set fullnameOverride" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* A selector can never change. This one tells releases apart, and also matches the plain manifests of every version. */}}
{{- define "holdfast.selector" -}}
app.kubernetes.io/name: {{ include "holdfast.fullname" . }}
{{- end -}}

{{- define "holdfast.commonLabels" -}}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/part-of: holdfast
{{- end -}}

{{- define "holdfast.labels" -}}
{{ include "holdfast.selector" . }}
{{ include "holdfast.commonLabels" . }}
{{- end -}}

{{- define "holdfast.image" -}}
{{ required "set image.repository to where you pushed the image of deploy/Dockerfile" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end -}}

{{- define "holdfast.rootSecret" -}}
{{ .Values.auth.existingSecret | default (include "holdfast.fullname" .) }}
{{- end -}}

{{- define "holdfast.keysSecret" -}}
{{ .Values.encryption.existingSecret | default (printf "%s-keys" (include "holdfast.fullname" .)) }}
{{- end -}}

{{- define "holdfast.tlsSecret" -}}
{{ required "tls.enabled needs a certificate: set tls.existingSecret to a Secret with tls.crt and tls.key" .Values.tls.existingSecret }}
{{- end -}}

{{/* Full names resolve with every resolver and every value of ndots. The container defines NAMESPACE. */}}
{{- define "holdfast.domain" -}}
{{ include "holdfast.fullname" . }}-nodes.$(NAMESPACE).svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* The native addresses of all nodes, as a folded block. */}}
{{- define "holdfast.addresses" -}}
>-
{{- range $ordinal := until (int .Values.replicas) }}{{ if $ordinal }},{{ end }}
  {{ include "holdfast.fullname" $ }}-{{ $ordinal }}.{{ include "holdfast.domain" $ }}:7400
{{- end }}
{{- end -}}

{{/* What the pods of the nodes and of the Jobs have in common. */}}
{{- define "holdfast.podSettings" -}}
# Service link variables would look like options.
enableServiceLinks: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $key }}
{{ toYaml (dict $key .) }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "holdfast.containerSettings" -}}
image: {{ include "holdfast.image" . }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end -}}

{{- define "holdfast.rolloutLabels" -}}
app.kubernetes.io/name: {{ include "holdfast.fullname" . }}-rollout
{{ include "holdfast.commonLabels" . }}
{{- end -}}

{{/* Runs one step of files/rollout.mjs. Takes the root context, the step and its hooks. */}}
{{- define "holdfast.job" -}}
{{- $step := .step }}
{{- $hooks := .hooks }}
{{- with .root -}}
{{- $name := include "holdfast.fullname" . -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ $step }}
  labels:
    {{- include "holdfast.rolloutLabels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $hooks }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  activeDeadlineSeconds: 3600
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        {{- include "holdfast.rolloutLabels" . | nindent 8 }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ $name }}-rollout
      {{- include "holdfast.podSettings" . | nindent 6 }}
      containers:
        - name: {{ $step }}
          {{- include "holdfast.containerSettings" . | nindent 10 }}
          command: [node, /etc/holdfast-rollout/rollout.mjs, {{ $step }}, {{ $name }}, "{{ .Values.replicas }}"]
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: HOLDFAST_NODE
              value: {{ include "holdfast.addresses" . | indent 14 | trim }}
            - name: HOLDFAST_TOKEN_FILE
              value: /etc/holdfast/token
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 256Mi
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
        - name: token
          secret:
            secretName: {{ include "holdfast.rootSecret" . }}
            defaultMode: 256 # 0400; fsGroup adds group read
{{- end }}
{{- end -}}
