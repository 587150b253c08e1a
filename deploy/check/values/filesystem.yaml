# The installation of the README.
storage: filesystem
shipper: {enabled: true}
