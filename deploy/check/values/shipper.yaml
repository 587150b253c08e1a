s3: {existingSecret: logstore-s3}
multiTenant: true
tls: {existingSecret: members-tls}
auth: {existingSecret: members-auth}
shipper: {enabled: true, tenant: cluster, existingSecret: shipper-user, extraArgs: [-label=cluster=eu1]}
serviceMonitor: {enabled: true, bearer: {existingSecret: prometheus}}
prometheusRule: {enabled: true}
