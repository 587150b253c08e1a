# Readers that are scaled by load, behind the gateway.
s3: {existingSecret: logstore-s3}
readers:
  enabled: true
  resources:
    requests: {cpu: "2", memory: 4Gi}
    limits: {memory: 4Gi}
  autoscaling: {enabled: true, maxReplicas: 20}
gateway: {enabled: true}
networkPolicy: {enabled: true}
serviceMonitor: {enabled: true}
podManagementPolicy: OrderedReady
