# Replaces outdated pods without losing the quorum, and ends when every pod is an up-to-date voter.
{{ include "holdfast.job" (dict "root" . "step" "rollout" "hooks" "post-install,post-upgrade,post-rollback") }}
