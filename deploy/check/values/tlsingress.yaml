# An ingress that speaks TLS to members and readers.
s3: {existingSecret: logstore-s3}
tls: {existingSecret: logstore-tls}
readers: {enabled: true}
ingress: {enabled: true, tlsSecret: logs-example-com}
