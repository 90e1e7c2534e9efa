# For the Prometheus Operator: scrapes every node.
# Generated from deploy/helm/holdfast. See docs/reference/kubernetes.md.

apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: holdfast
  labels:
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/part-of: holdfast
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: holdfast
  endpoints:
    # Only the headless Service has a port of this name. It also lists the pods that are not ready.
    - port: http
