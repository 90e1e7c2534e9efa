# Three nodes in the current namespace:
#
#   kubectl create secret generic holdfast --from-file=token=holdfast.token
#   kubectl apply -f deploy/kubernetes/holdfast.yaml
#
# Applications connect to holdfast:7400, from other namespaces to holdfast.NAMESPACE:7400.

apiVersion: v1
kind: Service
metadata:
  name: holdfast
  labels: { app.kubernetes.io/name: holdfast }
spec:
  selector: { app.kubernetes.io/name: holdfast }
  ports:
    - name: holdfast
      port: 7400
      targetPort: holdfast
---
# Gives each pod a name of its own. Nodes look for each other before they are ready: together they become it.
apiVersion: v1
kind: Service
metadata:
  name: holdfast-nodes
  labels: { app.kubernetes.io/name: holdfast }
spec:
  selector: { app.kubernetes.io/name: holdfast }
  clusterIP: None
  publishNotReadyAddresses: true
  ports:
    - name: holdfast
      port: 7400
      targetPort: holdfast
    - name: http
      port: 8400
      targetPort: http
---
# Maintenance of machines takes one node at a time. Three nodes can miss one.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: holdfast
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: holdfast }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
  labels: { app.kubernetes.io/name: holdfast }
spec:
  serviceName: holdfast-nodes
  replicas: 3
  # After all pods were gone, none is ready before a majority runs: they must not wait for each other.
  podManagementPolicy: Parallel
  # An update goes on to the next pod when this one has served for so long.
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: holdfast }
  template:
    metadata:
      labels: { app.kubernetes.io/name: holdfast }
    spec:
      automountServiceAccountToken: false
      # Else the service named holdfast would set variables that look like options of the node.
      enableServiceLinks: false
      # A stop hands over leadership and writes what is in memory.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # The loss of a machine must not take two nodes, nor that of a zone if it can be helped.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app.kubernetes.io/name: holdfast }
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: holdfast }
      containers:
        - name: holdfast
          image: holdfast:0.2.0
          env:
            - name: HOLDFAST_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            # With the namespace, since applications of others are told these addresses too.
            - name: HOLDFAST_ADVERTISE
              value: $(HOLDFAST_NAME).holdfast-nodes.$(NAMESPACE).svc:7400
            - name: HOLDFAST_JOIN
              value: >-
                holdfast-0.holdfast-nodes.$(NAMESPACE).svc:7400,
                holdfast-1.holdfast-nodes.$(NAMESPACE).svc:7400,
                holdfast-2.holdfast-nodes.$(NAMESPACE).svc:7400
            - name: HOLDFAST_EXPECT
              value: "3"
            # A pod whose volume is lost takes its old place: nobody else is called like it.
            - name: HOLDFAST_REPLACE_LOST
              value: "true"
            - name: HOLDFAST_TOKEN_FILE
              value: /etc/holdfast/token
          ports:
            - name: holdfast
              containerPort: 7400
            - name: http
              containerPort: 8400
          # Answers before the data is read: what takes long at a start is no reason to start again.
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          startupProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          lifecycle:
            preStop:
              exec:
                command: [sh, -c, 'holdfast drain "$HOLDFAST_NAME" --timeout 10s || true']
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 500m
              memory: 2Gi
            limits:
              memory: 2Gi
          volumeMounts:
            - name: data
              mountPath: /var/lib/holdfast
            - name: token
              mountPath: /etc/holdfast
              readOnly: true
      volumes:
        - name: token
          secret:
            secretName: holdfast
            defaultMode: 256 # 0400; the group of the pod may read it too
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
