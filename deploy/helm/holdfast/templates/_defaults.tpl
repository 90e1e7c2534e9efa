{{/*
`helm upgrade --reuse-values` replaces values.yaml with that of the installed chart, which may lack these sections.
Their defaults are therefore repeated here. Takes the root context and the name of a section.
*/}}
{{- define "holdfast.section" -}}
{{- $section := get (include "holdfast.defaults" . | fromYaml) .name -}}
{{- range $key, $value := get .root.Values .name | default dict -}}
{{- $_ := set $section $key $value -}}
{{- end -}}
{{- toYaml $section -}}
{{- end -}}

{{- define "holdfast.defaults" -}}
jobs:
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 256Mi }
offsiteBackup:
  schedule: "0 * * * *"
  keepDays: 30
  alertAfter: 3h
  image: docker.io/rclone/rclone:1.73.3
  size: 10Gi
  resources:
    requests: { cpu: 100m, memory: 512Mi }
    limits: { memory: 512Mi }
{{- end -}}

{{- define "holdfast.jobs" -}}
{{ include "holdfast.section" (dict "root" . "name" "jobs") }}
{{- end -}}

{{- define "holdfast.offsiteBackup" -}}
{{ include "holdfast.section" (dict "root" . "name" "offsiteBackup") }}
{{- end -}}
