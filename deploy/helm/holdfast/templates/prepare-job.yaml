# Removes members before their pods are scaled away. An image that cannot start fails here, before anything has changed.
{{ include "holdfast.job" (dict "root" . "step" "prepare" "hooks" "pre-upgrade,pre-rollback") }}
