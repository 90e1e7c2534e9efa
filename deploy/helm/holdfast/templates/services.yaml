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
      appProtocol: tcp
    {{- if include "holdfast.servesRedis" . }}
    - name: redis
      port: 6379
      targetPort: redis
      appProtocol: tcp
    {{- end }}
    {{- if .Values.tls.enabled }}
    - name: https
      port: 8400
      targetPort: http
      appProtocol: {{ ternary "https" "http" .Values.tls.enabled }}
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
      appProtocol: tcp
    - name: http
      port: 8400
      targetPort: http
      appProtocol: {{ ternary "https" "http" .Values.tls.enabled }}
    {{- if include "holdfast.servesRedis" . }}
    - name: redis
      port: 6379
      targetPort: redis
      appProtocol: tcp
    - name: sentinel
      port: 26379
      targetPort: sentinel
      appProtocol: tcp
    {{- end }}
