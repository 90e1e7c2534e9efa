# Three nodes in the current namespace. A change reaches the pods only when you run rollout.yaml.
# Generated from deploy/helm/holdfast. See docs/reference/kubernetes.md.

apiVersion: v1
kind: Service
metadata:
  name: holdfast
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "holdfast"
    app.kubernetes.io/part-of: holdfast
spec:
  selector:
    app.kubernetes.io/name: holdfast
  ports:
    - name: holdfast
      port: 7400
      targetPort: holdfast
      appProtocol: tcp
---
# Stable DNS names. Nodes must find each other before they can be ready.
apiVersion: v1
kind: Service
metadata:
  name: holdfast-nodes
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "holdfast"
    app.kubernetes.io/part-of: holdfast
spec:
  selector:
    app.kubernetes.io/name: holdfast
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
      appProtocol: http
---
# One pod may be evicted at a time. The count is absolute, so that pods which were scaled away by hand count as missing.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: holdfast
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "holdfast"
    app.kubernetes.io/part-of: holdfast
spec:
  minAvailable: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: holdfast
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "holdfast"
    app.kubernetes.io/part-of: holdfast
spec:
  serviceName: holdfast-nodes
  replicas: 3
  # No pod is ready without a quorum, so ordered startup would deadlock.
  podManagementPolicy: Parallel
  # A rolling update would delete a pod while another is down. The rollout Job replaces the pods instead.
  updateStrategy:
    type: OnDelete
  # The pause between two pods of a rollout.
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: holdfast
  template:
    metadata:
      labels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: "holdfast"
        app.kubernetes.io/part-of: holdfast
    spec:
      automountServiceAccountToken: false
      # Shutdown transfers leadership and flushes the state.
      terminationGracePeriodSeconds: 60
      # Service link variables would look like options.
      enableServiceLinks: false
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      # Voters belong on different hosts, and in different zones where possible.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: holdfast
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: holdfast
      containers:
        - name: holdfast
          image: holdfast:0.12.0
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env:
            - name: HOLDFAST_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            # Clients in other namespaces use these addresses too.
            - name: HOLDFAST_ADVERTISE
              value: $(HOLDFAST_NAME).holdfast-nodes.$(NAMESPACE).svc.cluster.local:7400
            - name: HOLDFAST_JOIN
              value: >-
                holdfast-0.holdfast-nodes.$(NAMESPACE).svc.cluster.local:7400,
                holdfast-1.holdfast-nodes.$(NAMESPACE).svc.cluster.local:7400,
                holdfast-2.holdfast-nodes.$(NAMESPACE).svc.cluster.local:7400
            - name: HOLDFAST_EXPECT
              value: "3"
            # A pod with an empty volume replaces the member of the same name.
            - name: HOLDFAST_REPLACE_LOST
              value: "true"
            - name: HOLDFAST_TOKEN_FILE
              value: /etc/holdfast/token
            # An image of 0.11.0 would otherwise give all rights to a sidecar, which connects from loopback.
            - name: HOLDFAST_AUTH
              value: always
          ports:
            - name: holdfast
              containerPort: 7400
            - name: http
              containerPort: 8400
          # Succeeds while data is loading, so a slow start causes no restart.
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          startupProbe:
            httpGet:
              path: /livez
              port: http
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          # Tests reads: with low disks, reads and logouts still work. The disruption budget must not count a learner.
          readinessProbe:
            httpGet:
              path: /readyz?probe=read&voter
              port: http
              scheme: HTTP
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          lifecycle:
            # Services take a moment to drop a deleted pod. Until then it must accept connections, and send no client away.
            preStop:
              exec:
                # The pod stops whatever the check finds.
                command:
                  - sh
                  - -c
                  - sleep 5; holdfast drain "$HOLDFAST_NAME" --timeout 10s --force || true
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 2Gi
          volumeMounts:
            - name: data
              mountPath: /var/lib/holdfast
            - name: token
              mountPath: /etc/holdfast
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        # Scratch space for restores and backup verification.
        - name: tmp
          emptyDir: {}
        - name: token
          secret:
            secretName: holdfast
            defaultMode: 256 # 0400; fsGroup adds group read
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
