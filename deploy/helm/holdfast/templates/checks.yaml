{{- /* Refuses values that pass the schema, but would fail later or do less than they seem to. */ -}}
{{- $name := include "holdfast.fullname" . -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]*[a-z0-9])?$" $name) -}}
{{- fail (printf "%s is not a valid name for a Service: set fullnameOverride to lowercase letters, digits and dashes, with a letter first" $name) -}}
{{- end -}}
{{- if regexMatch ":[^/]*$" .Values.image.repository -}}
{{- fail "image.repository ends with a tag: move it to image.tag" -}}
{{- end -}}
{{- range $part, $key := dict "tls" "existingSecret" "encryption" "existingSecret" "backup" "existingClaim" "offsiteBackup" "remote" -}}
{{- $values := get $.Values $part -}}
{{- if and (get $values $key) (not $values.enabled) -}}
{{- fail (printf "%s.%s has no effect without %s.enabled: set both or neither" $part $key $part) -}}
{{- end -}}
{{- end -}}
{{- range $key, $_ := .Values.podLabels -}}
{{- if hasKey (include "holdfast.labels" $ | fromYaml) $key -}}
{{- fail (printf "podLabels cannot set %s, because the chart depends on it: remove it" $key) -}}
{{- end -}}
{{- end -}}
{{- $tokens := list -}}
{{- range .Values.tokens -}}
{{- if has .name $tokens -}}
{{- fail (printf "tokens lists %s twice: give each token a name of its own" .name) -}}
{{- end -}}
{{- $tokens = append $tokens .name -}}
{{- if and (pick . "maxSessions" "maxBytes" "evictAfter") (not (pick . "prefix" "db")) -}}
{{- fail (printf "the quota of the token %s needs a scope: add prefix or db" .name) -}}
{{- end -}}
{{- end -}}
{{- $policies := list -}}
{{- range .Values.policies -}}
{{- $keys := printf "%s in database %v" .pattern (.db | default 0) -}}
{{- if has $keys $policies -}}
{{- fail (printf "policies lists %s twice: remove one" $keys) -}}
{{- end -}}
{{- $policies = append $policies $keys -}}
{{- end -}}

{{- /* The chart of 0.11.0 opened Redis without asking. For a tool that only renders, the prepare Job makes this check. */ -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $variables := list -}}
{{- range dig "spec" "template" "spec" "containers" list $installed -}}
{{- range .env }}{{ $variables = append $variables .name }}{{ end -}}
{{- end -}}
{{- if and (has "HOLDFAST_REDIS" $variables) (not (has "HOLDFAST_REDIS_PLAINTEXT" $variables)) (not (include "holdfast.plaintext" .)) -}}
{{- fail (include "holdfast.choosePlaintext" .) -}}
{{- end -}}

{{- /* Volumes outlive a release. A tool that only renders finds none. */ -}}
{{- $isRunning := dig "spec" "replicas" 0 $installed -}}
{{- $keys := include "holdfast.keysSecret" . -}}
{{- $needsKeys := and .Values.encryption.enabled (not (lookup "v1" "Secret" .Release.Namespace $keys)) -}}
{{- range $ordinal := until 7 -}}
{{- $claim := printf "data-%s-%d" $name $ordinal -}}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim -}}
{{- if $needsKeys -}}
{{- fail (printf "the Secret %s is missing, and a new key cannot open the claim %s: recreate the Secret from your copy, or turn encryption off if the cluster was installed without it" $keys $claim) -}}
{{- end -}}
{{- if and (ge $ordinal (int $.Values.replicas)) (not $isRunning) -}}
{{- fail (printf "the claim %s belongs to a cluster of more than %v nodes: set replicas to its size and scale down afterward, or delete the claim if its member was removed" $claim $.Values.replicas) -}}
{{- end -}}
{{- end -}}
{{- end -}}
