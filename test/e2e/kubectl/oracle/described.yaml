# Objects that reach the optional parts of each description.
apiVersion: v1
kind: Pod
metadata:
  name: full
  labels: { a: b, c: d }
  annotations: { short: text, lines: "one\ntwo\n", long: xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx }
spec:
  priorityClassName: system-node-critical
  securityContext: { seccompProfile: { type: RuntimeDefault } }
  readinessGates: [{ conditionType: example.com/gate }]
  tolerations: [{ key: z, value: v, effect: NoSchedule }, { operator: Exists }]
  topologySpreadConstraints:
    - { maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway, labelSelector: { matchLabels: { a: b } } }
  initContainers: [{ name: init, image: busybox, command: [sh, -c], args: ["echo a\necho done > /dev/termination-log"] }]
  containers:
    - name: app
      image: nginx:1.27
      ports: [{ containerPort: 80 }, { containerPort: 53, protocol: UDP, hostPort: 5353 }]
      resources: { requests: { cpu: 250m, memory: 64Mi }, limits: { memory: 1Gi } }
      livenessProbe: { httpGet: { path: '/?a=b', port: 80 }, initialDelaySeconds: 3 }
      readinessProbe: { tcpSocket: { port: 80 } }
      startupProbe: { exec: { command: [echo, up] } }
      envFrom: [{ configMapRef: { name: settings }, prefix: P_ }, { secretRef: { name: login, optional: true } }]
      env:
        - { name: LINES, value: "a\nb" }
        - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        - { name: NS, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
        - { name: UID, valueFrom: { fieldRef: { fieldPath: metadata.uid } } }
        - { name: LABEL, valueFrom: { fieldRef: { fieldPath: "metadata.labels['a']" } } }
        - { name: NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
        - { name: CPU, valueFrom: { resourceFieldRef: { resource: limits.cpu } } }
        - { name: MEMORY, valueFrom: { resourceFieldRef: { resource: requests.memory, divisor: 1Mi } } }
        - { name: PORT, valueFrom: { configMapKeyRef: { name: settings, key: port } } }
        - { name: USER, valueFrom: { secretKeyRef: { name: login, key: user } } }
      volumeMounts: [{ name: config, mountPath: /z, subPath: port }, { name: secret, mountPath: /a, readOnly: true }]
  volumes:
    - { name: config, configMap: { name: settings } }
    - { name: secret, secret: { secretName: login } }
    - { name: host, hostPath: { path: /tmp } }
    - { name: memory, emptyDir: { medium: Memory, sizeLimit: 1Mi } }
    - { name: info, downwardAPI: { items: [{ path: labels, fieldRef: { fieldPath: metadata.labels } }] } }
    - { name: both, projected: { sources: [{ secret: { name: login } }] } }
---
apiVersion: v1
kind: Pod
metadata: { name: crashing }
spec: { containers: [{ name: app, image: busybox, command: ['false'] }] }
---
apiVersion: v1
kind: Pod
metadata: { name: pending }
spec:
  containers:
    - name: app
      image: nginx
      livenessProbe: { grpc: { port: 90 } }
      securityContext: { seccompProfile: { type: Localhost, localhostProfile: a.json } }
      volumeDevices: [{ name: claim, devicePath: /dev/x }]
  volumes:
    - { name: claim, persistentVolumeClaim: { claimName: absent } }
    - { name: share, nfs: { server: files, path: /x } }
---
apiVersion: v1
kind: Secret
metadata: { name: login }
stringData: { user: someone }
---
apiVersion: v1
kind: Service
metadata: { name: outside }
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  externalIPs: [192.0.2.1]
  loadBalancerIP: 192.0.2.2
  loadBalancerSourceRanges: [192.0.2.0/24]
  selector: { app: web }
  ports: [{ name: http, port: 80 }, { name: other, port: 81, targetPort: absent }]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: agent }
spec:
  selector: { matchExpressions: [{ key: app, operator: In, values: [agent] }] }
  template:
    metadata: { labels: { app: agent, b: c }, annotations: { a: b, c: d } }
    spec:
      serviceAccountName: default
      priorityClassName: system-node-critical
      topologySpreadConstraints: [{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway }]
      initContainers: [{ name: init, image: busybox, command: ['true'] }]
      containers: [{ name: app, image: nginx }]
      volumes: [{ name: scratch, emptyDir: {} }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: store }
spec:
  selector: { matchLabels: { app: store } }
  template: { metadata: { labels: { app: store } }, spec: { containers: [{ name: app, image: nginx }] } }
  volumeClaimTemplates:
    - { metadata: { name: data }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }
---
apiVersion: v1
kind: ReplicationController
metadata: { name: old }
spec: { template: { metadata: { labels: { app: old } }, spec: { containers: [{ name: app, image: nginx }] } } }
---
apiVersion: batch/v1
kind: Job
metadata: { name: indexed }
spec:
  completionMode: Indexed
  completions: 2
  activeDeadlineSeconds: 600
  ttlSecondsAfterFinished: 600
  template: { spec: { restartPolicy: Never, containers: [{ name: app, image: busybox, command: ['true'] }] } }
---
apiVersion: v1
kind: LimitRange
metadata: { name: limits, namespace: kube-public }
spec: { limits: [{ type: Container, max: { cpu: '1' } }] }
---
apiVersion: example.com/v1
kind: Widget
metadata: { name: first, finalizers: [example.com/hold] }
spec: { size: 1 }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: copy }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 1Gi } }
  dataSource: { kind: PersistentVolumeClaim, name: data-store-0 }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: many }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: absent }
  maxReplicas: 3
  behavior: { scaleDown: { stabilizationWindowSeconds: 60 } }
  metrics:
    - { type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 50 } } }
    - { type: Resource, resource: { name: memory, target: { type: AverageValue, averageValue: 1Gi } } }
    - type: ContainerResource
      containerResource: { name: cpu, container: app, target: { type: Utilization, averageUtilization: 60 } }
    - { type: Pods, pods: { metric: { name: jobs }, target: { type: AverageValue, averageValue: '3' } } }
    - { type: External, external: { metric: { name: lag }, target: { type: AverageValue, averageValue: '4' } } }
    - type: Object
      object: { metric: { name: hits }, describedObject: { kind: Service, name: a }, target: { type: Value, value: '5' } }
