# One pod may be evicted at a time. The count is absolute, so that pods which were scaled away by hand count as missing.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "holdfast.fullname" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
spec:
  minAvailable: {{ sub .Values.replicas 1 }}
  selector:
    matchLabels:
      {{- include "holdfast.selector" . | nindent 6 }}
