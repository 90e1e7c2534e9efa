# The cluster's DNS for namespaces.sh. As with kubeadm, it caches names for 30 s.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: coredns }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
subjects: [{ kind: ServiceAccount, name: default, namespace: kube-system }]
---
apiVersion: v1
kind: Service
metadata: { name: kube-dns, namespace: kube-system }
spec:
  clusterIP: 10.96.0.10
  selector: { app: coredns }
  ports: [{ name: udp, port: 53, protocol: UDP }, { name: tcp, port: 53 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: coredns, namespace: kube-system }
spec:
  replicas: 1
  selector: { matchLabels: { app: coredns } }
  template:
    metadata:
      labels: { app: coredns }
      annotations:
        Corefile: |
          . {
            errors
            ready
            kubernetes cluster.local {
              ttl 30
            }
            forward . /etc/resolv.conf
            cache 30
          }
    spec:
      dnsPolicy: Default
      nodeSelector: { app: web }
      tolerations: [{ key: web, operator: Exists }]
      containers:
        - name: coredns
          image: lab.test/coredns:1
          args: [-conf, /etc/coredns/Corefile]
          readinessProbe: { httpGet: { path: /ready, port: 8181 }, periodSeconds: 3, timeoutSeconds: 3 }
          resources: { requests: { cpu: 100m } }
          volumeMounts: [{ name: config, mountPath: /etc/coredns }]
      volumes:
        - name: config
          downwardAPI: { items: [{ path: Corefile, fieldRef: { fieldPath: "metadata.annotations['Corefile']" } }] }
