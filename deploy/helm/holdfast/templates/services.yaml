apiVersion: v1
kind: Service
metadata:
  name: {{ include "holdfast.fullname" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "holdfast.selector" . | nindent 4 }}
  ports:
    - name: holdfast
      port: 7400
      targetPort: holdfast
    - name: redis
      port: 6379
      targetPort: redis
    {{- if .Values.tls.enabled }}
    - name: https
      port: 8400
      targetPort: http
    {{- end }}
---
# Stable DNS names. Nodes must find each other before they can be ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "holdfast.fullname" . }}-nodes
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "holdfast.selector" . | nindent 4 }}
  clusterIP: None
  publishNotReadyAddresses: true
  ports:
    - name: holdfast
      port: 7400
      targetPort: holdfast
    - name: http
      port: 8400
      targetPort: http
    - name: redis
      port: 6379
      targetPort: redis
    - name: sentinel
      port: 26379
      targetPort: sentinel
