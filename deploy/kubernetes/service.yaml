# Rendered from deploy/helm/logstore by make manifests.
apiVersion: v1
kind: Service
metadata:
  name: logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
  ports:
    - {name: http, port: 3100, targetPort: http}
---
# Members find each other here: headless, and with those that are not ready, since nobody is ready before it joined.
apiVersion: v1
kind: Service
metadata:
  name: logstore-gossip
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
  ports:
    - {name: gossip-tcp, port: 7946, targetPort: gossip-tcp}
    - {name: gossip-udp, port: 7946, targetPort: gossip-udp, protocol: UDP}
    - {name: grpc, port: 9095, targetPort: grpc}

