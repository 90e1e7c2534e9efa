{{- define "holdfast.fullname" -}}
{{- $name := .Values.fullnameOverride | default (ternary .Release.Name (printf "%s-holdfast" .Release.Name) (contains "holdfast" .Release.Name)) -}}
{{- if gt (len $name) 52 -}}
{{- fail (printf "the name %s is longer than the 52 characters that a StatefulSet allows: set fullnameOverride" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* A selector can never change. This one tells releases apart, and also matches the plain manifests. */}}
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

{{/* `true`, `false`, or empty if it is unset. After `--reuse-values` from 0.11.0, the whole section is missing. */}}
{{- define "holdfast.plaintext" -}}
{{- if kindIs "bool" (.Values.redis).plaintext }}{{ .Values.redis.plaintext }}{{ end -}}
{{- end -}}

{{/* Empty unless the nodes open their Redis and Sentinel ports. */}}
{{- define "holdfast.servesRedis" -}}
{{- if or .Values.tls.enabled (.Values.redis).plaintext }}true{{ end -}}
{{- end -}}

{{- define "holdfast.choosePlaintext" -}}
the installed nodes accept Redis or Sentinel clients without TLS, and this chart does so only if asked: set redis.plaintext=false if all applications use the proxy, a native client or TLS, and otherwise redis.plaintext=true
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
  {{- if .Values.platformAssignsIds }}
  {{- toYaml (omit .Values.podSecurityContext "runAsUser" "runAsGroup" "fsGroup") | nindent 2 }}
  {{- else }}
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
  {{- end }}
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $key }}
{{ toYaml (dict $key .) }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "holdfast.containerSettings" -}}
image: {{ include "holdfast.image" . }}
{{ include "holdfast.anyContainer" . }}
{{- end -}}

{{- define "holdfast.anyContainer" -}}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end -}}

{{/* The Secrets that the prepare Job has to create. A tool that only renders finds none, and so lists all. */}}
{{- define "holdfast.generatedSecrets" -}}
{{- $wanted := dict -}}
{{- if not .Values.auth.existingSecret -}}
{{- $_ := set $wanted "token" (include "holdfast.rootSecret" .) -}}
{{- end -}}
{{- if and .Values.encryption.enabled (not .Values.encryption.existingSecret) -}}
{{- $_ := set $wanted "keys" (include "holdfast.keysSecret" .) -}}
{{- end -}}
{{- $missing := list -}}
{{- range $key, $name := $wanted -}}
{{- if not (lookup "v1" "Secret" $.Release.Namespace $name) -}}
{{- $missing = append $missing (dict "key" $key "metadata" (dict "name" $name "labels" (include "holdfast.labels" $ | fromYaml))) -}}
{{- end -}}
{{- end -}}
{{- with $missing }}{{ toJson . }}{{ end -}}
{{- end -}}
