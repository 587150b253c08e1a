# Rendered from deploy/helm/logstore by make manifests.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: logstore
      app.kubernetes.io/instance: logstore

---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
