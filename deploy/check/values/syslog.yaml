# Syslog from outside the cluster, also over TLS.
s3: {existingSecret: logstore-s3}
tls: {existingSecret: logstore-tls}
multiTenant: true
networkPolicy: {enabled: true}
syslog: {enabled: true, tenant: network, serviceType: LoadBalancer}
