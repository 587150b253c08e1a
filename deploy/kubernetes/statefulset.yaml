# Rendered from deploy/helm/logstore by make manifests.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
spec:
  replicas: 3
  serviceName: logstore-gossip
  # With OrderedReady an update stops no member while another is not ready. The policy of a StatefulSet cannot change.
  podManagementPolicy: Parallel
  # An update goes on to the next member when this one has been seen as ready by the others.
  minReadySeconds: 15
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: logstore
      app.kubernetes.io/instance: logstore
  template:
    metadata:
      labels:
        app.kubernetes.io/name: logstore
        app.kubernetes.io/instance: logstore
    spec:
      serviceAccountName: logstore
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: logstore
          image: "logstore:0.17.0"
          imagePullPolicy: IfNotPresent
          args:
            - -config.file=/etc/logstore/loki.yaml
            - -config.expand-env=true
            - -ingester.lifecycler.ID=$(POD_NAME)
            - -ingester.availability-zone=$(ZONE)
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # Empty where the pod has no such label.
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            # The garbage collector works harder before the limit of memory is met.
            - {name: GOMEMLIMIT, value: "1932735283"}
          envFrom:
            - configMapRef: {name: logstore-s3}
            - secretRef: {name: logstore-s3}
          ports:
            - {name: http, containerPort: 3100}
            - {name: grpc, containerPort: 9095}
            - {name: gossip-tcp, containerPort: 7946}
            - {name: gossip-udp, containerPort: 7946, protocol: UDP}
          # A member that replays its log, or has lost its bucket, is not ready, and a restart would not help it. So it is
          # restarted only when its port is closed.
          livenessProbe:
            tcpSocket: {port: http}
            initialDelaySeconds: 10
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: http, scheme: HTTP}
            periodSeconds: 5
            timeoutSeconds: 3
            # Before Kubernetes 1.34, an update with the policy Parallel ignores minReadySeconds. This waits as long.
            successThreshold: 4
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 1Gi
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/logstore}
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: logstore
                    app.kubernetes.io/instance: logstore
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: logstore
              app.kubernetes.io/instance: logstore
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - name: config
          configMap: {name: logstore}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
