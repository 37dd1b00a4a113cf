apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: conclave
  labels:
    app.kubernetes.io/name: conclave
spec:
  # More than three: scale up, and the new pods join by themselves. Fewer: `conclave node remove` first, then scale down.
  replicas: 3
  serviceName: conclave-peers
  # All at once: none is ready before it has found the others. Updates still go one after the other.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: 5
  # A node's data outlives its pod; whoever wants it gone deletes the claim.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: conclave
  template:
    metadata:
      labels:
        app.kubernetes.io/name: conclave
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
        prometheus.io/path: /metrics
    spec:
      serviceAccountName: conclave
      automountServiceAccountToken: false
      enableServiceLinks: false
      # SIGTERM makes a node drain, hand over and stop within 10 s: no preStop hook is needed.
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        # Gives the nodes their volumes, and the secrets to read (root:10001, 0440).
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # A machine or a zone that fails takes as few nodes with it as can be.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: conclave
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: conclave
      containers:
        - name: conclave
          image: conclave
          args: [start]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            # The name of all nodes, and how many make the first cluster. Later ones join what they find.
            - name: CONCLAVE_DISCOVER
              value: conclave-peers.$(POD_NAMESPACE).svc:9080
            - name: CONCLAVE_BOOTSTRAP_EXPECT
              value: "3"
            - name: CONCLAVE_ADVERTISE_ADDRESS
              value: $(POD_NAME).conclave-peers.$(POD_NAMESPACE).svc:9080
            - name: CONCLAVE_AUTHORITY_FILE
              value: /run/secrets/conclave/authority.pem
            - name: CONCLAVE_KEY_FILE
              value: /run/secrets/conclave/conclave.kek
            # Endpoints lag behind: requests go on coming for a moment after the signal.
            - name: CONCLAVE_SHUTDOWN_GRACE
              value: 3s
            # The pod network of the ingress controller. Without it, all users share one rate limit.
            # - name: CONCLAVE_TRUSTED_PROXIES
            #   value: 10.42.0.0/16
            # The node's zone. Kubernetes 1.35 and later copy this label from the pod's Kubernetes node.
            # - name: CONCLAVE_ZONE
            #   valueFrom:
            #     fieldRef:
            #       fieldPath: metadata.labels['topology.kubernetes.io/zone']
            - name: CONCLAVE_LOG_FORMAT
              value: json
          ports:
            - name: http
              containerPort: 8080
            - name: peers
              containerPort: 9080
          # Starting is opening the log and, at the very first time, finding the others.
          startupProbe:
            httpGet:
              path: /health
              port: http
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 150
          # Ready: the node reaches a quorum that can commit, and its disk and log output work. During an election, /ready
          # can wait for `request_timeout`, which is 5 s.
          readinessProbe:
            httpGet:
              path: /ready
              port: http
            periodSeconds: 5
            timeoutSeconds: 6
            failureThreshold: 2
          # Alive: the process answers. Not whether there is a leader: restarting would not bring one.
          livenessProbe:
            httpGet:
              path: /health
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          # Memory holds the whole state, and 19 MiB for each password being hashed.
          resources:
            requests:
              cpu: 500m
              memory: 512Mi
            limits:
              memory: 2Gi
          volumeMounts:
            - name: data
              mountPath: /var/lib/conclave
            - name: secrets
              mountPath: /run/secrets/conclave
              readOnly: true
      volumes:
        - name: secrets
          secret:
            secretName: conclave
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/name: conclave
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
