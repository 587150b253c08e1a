# What deploy/shipper.yaml is rendered from.
s3: {existingSecret: logstore-s3}
shipper: {enabled: true}
