# Rendered from deploy/helm/logstore by make manifests.
apiVersion: v1
kind: ServiceAccount
metadata: {name: logstore-events, namespace: "logs"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "logstore-events:logs:logstore"}
rules: [{apiGroups: [""], resources: [pods, events], verbs: [list, watch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "logstore-events:logs:logstore"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "logstore-events:logs:logstore"}
subjects: [{kind: ServiceAccount, name: logstore-events, namespace: "logs"}]

---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: logstore-shipper, namespace: "logs", labels: {"app.kubernetes.io/instance":"logstore","app.kubernetes.io/name":"logstore-shipper"}}
spec:
  selector: {matchLabels: {"app.kubernetes.io/instance":"logstore","app.kubernetes.io/name":"logstore-shipper"}}
  template:
    metadata: {labels: {"app.kubernetes.io/instance":"logstore","app.kubernetes.io/name":"logstore-shipper"}}
    spec:
      nodeSelector: {kubernetes.io/os: linux}
      automountServiceAccountToken: false
      # The kubelet evicts pods of any lower class when the node runs short, which is when its logs matter most.
      priorityClassName: system-node-critical
      tolerations: [{operator: Exists}]
      # A shipper that stops during an outage copies the unread lines of deleted pods.
      terminationGracePeriodSeconds: 60
      # Only root may read the pods' files.
      securityContext: {runAsUser: 0, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: push
          image: "logstore:0.17.0"
          imagePullPolicy: IfNotPresent
          args: ["push","-listen=:9100","-follow","-node=$(NODE)","-positions=/positions/positions.json","/var/log/pods"]
          env:
            - {name: LOKI_ADDR, value: "http://logstore:3100"}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          ports: [{name: push-metrics, containerPort: 9100}]
          resources: {"requests":{"cpu":"200m","memory":"128Mi"}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: pods, mountPath: /var/log/pods, readOnly: true}
            - {name: docker, mountPath: /var/lib/docker/containers, readOnly: true}
            - {name: positions, mountPath: /positions}
      volumes:
        - {name: pods, hostPath: {path: /var/log/pods}}
        # With Docker as the runtime, the pods' files are links to here.
        - {name: docker, hostPath: {path: /var/lib/docker/containers}}
        - {name: positions, hostPath: {path: /var/lib/logstore-shipper/logs/logstore, type: DirectoryOrCreate}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: logstore-events, namespace: "logs", labels: {"app.kubernetes.io/instance":"logstore","app.kubernetes.io/name":"logstore-events"}}
spec:
  selector: {matchLabels: {"app.kubernetes.io/instance":"logstore","app.kubernetes.io/name":"logstore-events"}}
  template:
    metadata: {labels: {"app.kubernetes.io/instance":"logstore","app.kubernetes.io/name":"logstore-events"}}
    spec:
      nodeSelector: {kubernetes.io/os: linux}
      serviceAccountName: logstore-events
      tolerations: []
      securityContext: {runAsNonRoot: true, runAsUser: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: push
          image: "logstore:0.17.0"
          imagePullPolicy: IfNotPresent
          args: ["push","-listen=:9100","-kubernetes-events"]
          env:
            - {name: LOKI_ADDR, value: "http://logstore:3100"}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          ports: [{name: push-metrics, containerPort: 9100}]
          resources: {"requests":{"cpu":"10m","memory":"64Mi"}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
      volumes:
