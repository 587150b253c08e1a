# Three workloads that die in different ways, and a healthy one, whose container ends by SIGTERM at a rollout.
apiVersion: v1
kind: List
items:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: crash}
    spec:
      selector: {matchLabels: {app: crash}}
      template:
        metadata: {labels: {app: crash}}
        spec:
          containers: [{name: app, image: "busybox:dev", command: [sh, -c, "echo no database; sleep 2; exit 3"]}]
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: hungry}
    spec:
      selector: {matchLabels: {app: hungry}}
      template:
        metadata: {labels: {app: hungry}}
        spec:
          containers:
            - name: app
              image: busybox:dev
              command: [sh, -c, "echo loading cache; sleep 2; exec tail /dev/zero"]
              resources: {limits: {memory: 24Mi}}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: stuck}
    spec:
      selector: {matchLabels: {app: stuck}}
      template:
        metadata: {labels: {app: stuck}}
        spec:
          terminationGracePeriodSeconds: 1
          containers:
            - name: app
              image: busybox:dev
              command: [sleep, "9999"]
              livenessProbe: {tcpSocket: {port: 8080}, periodSeconds: 3, failureThreshold: 2}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec:
          containers:
            - name: app
              image: busybox:dev
              command: [sh, -c, "trap 'exit 143' TERM; echo INFO started; sleep 3; httpd -p 8080; sleep 9999 & wait"]
              readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
