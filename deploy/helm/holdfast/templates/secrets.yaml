{{- /* Hooks that are rendered only while the Secret is missing: no upgrade, rollback or uninstall ever touches one. */ -}}
{{- $wanted := dict -}}
{{- if not .Values.auth.existingSecret -}}
{{- $_ := set $wanted "token" (include "holdfast.rootSecret" .) -}}
{{- end -}}
{{- if and .Values.encryption.enabled (not .Values.encryption.existingSecret) -}}
{{- $_ := set $wanted "keys" (include "holdfast.keysSecret" .) -}}
{{- end -}}
{{- range $key, $name := $wanted }}
{{- if not (lookup "v1" "Secret" $.Release.Namespace $name) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "holdfast.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-2"
data:
  {{ $key }}: {{ randBytes 32 | sha256sum | b64enc }}
{{- end }}
{{- end }}
