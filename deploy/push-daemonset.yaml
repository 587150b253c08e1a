# Ships the logs of all pods. See docs/kubernetes-logs.md.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: logstore-push, namespace: logs}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: logstore-push}
  template:
    metadata:
      labels: {app.kubernetes.io/name: logstore-push}
    spec:
      automountServiceAccountToken: false
      tolerations: [{operator: Exists}]
      containers:
        - name: push
          image: REGISTRY/logstore:TAG
          args: [push, -follow, "-host=$(NODE)", -positions=/var/lib/logstore-push/positions.json, /var/log/pods]
          env:
            - {name: LOKI_ADDR, value: "http://logstore.logs:3100"}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          # Only root may read the files.
          securityContext: {runAsUser: 0, readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: pods, mountPath: /var/log/pods, readOnly: true}
            - {name: positions, mountPath: /var/lib/logstore-push}
      volumes:
        - {name: pods, hostPath: {path: /var/log/pods}}
        # On the machine, so that a new pod of the shipper continues where the old one stopped.
        - {name: positions, hostPath: {path: /var/lib/logstore-push, type: DirectoryOrCreate}}
