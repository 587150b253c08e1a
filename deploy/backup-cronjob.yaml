# Backs the store of deploy/kubernetes up to another bucket, and restores it. See docs/backup.md.
apiVersion: v1
kind: ConfigMap
metadata: {name: logstore-backup, namespace: logs}
data:
  backup.yaml: |
    storage_config:
      aws:
        endpoint: ${BACKUP_ENDPOINT:}
        bucketnames: ${BACKUP_BUCKET}
        region: ${BACKUP_REGION:us-east-1}
        access_key_id: '${BACKUP_ACCESS_KEY:}'
        secret_access_key: '${BACKUP_SECRET_KEY:}'
        s3forcepathstyle: true
    schema_config:
      configs:
        - {from: 2020-01-01, object_store: s3, store: tsdb, schema: v13, index: {prefix: index_, period: 24h}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: logstore-backup, namespace: logs}
spec:
  schedule: "0 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          labels: {app.kubernetes.io/name: logstore-backup}
        spec:
          restartPolicy: Never
          serviceAccountName: logstore
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: backup
              image: REGISTRY/logstore:TAG
              args:
                - backup
                - -existing
                - -config.file=/etc/logstore/loki.yaml
                - -config.expand-env
                - -addr=http://logstore:3100
                - -to.config.file=/etc/logstore-backup/backup.yaml
              envFrom:
                - configMapRef: {name: logstore-s3}
                - secretRef: {name: logstore-s3}
                - secretRef: {name: logstore-backup, optional: true}
              resources:
                requests: {cpu: 200m, memory: 512Mi}
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: config, mountPath: /etc/logstore}
                - {name: backup-config, mountPath: /etc/logstore-backup}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - {name: config, configMap: {name: logstore}}
            - {name: backup-config, configMap: {name: logstore-backup}}
            - {name: tmp, emptyDir: {}}
---
# This one never runs by itself. It is the template for kubectl create job --from.
apiVersion: batch/v1
kind: CronJob
metadata: {name: logstore-restore, namespace: logs}
spec:
  schedule: "@yearly"
  suspend: true
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          labels: {app.kubernetes.io/name: logstore-restore}
        spec:
          restartPolicy: Never
          serviceAccountName: logstore
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: restore
              image: REGISTRY/logstore:TAG
              args:
                - restore
                - -config.file=/etc/logstore/loki.yaml
                - -config.expand-env
                - -from.config.file=/etc/logstore-backup/backup.yaml
              envFrom:
                - configMapRef: {name: logstore-s3}
                - secretRef: {name: logstore-s3}
                - secretRef: {name: logstore-backup, optional: true}
              resources:
                requests: {cpu: 200m, memory: 512Mi}
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: config, mountPath: /etc/logstore}
                - {name: backup-config, mountPath: /etc/logstore-backup}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - {name: config, configMap: {name: logstore}}
            - {name: backup-config, configMap: {name: logstore-backup}}
            - {name: tmp, emptyDir: {}}
