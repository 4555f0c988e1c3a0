# Valid objects that the fuzzer mutates: at least one for each kind that can be created, in order of creation.
# `$N` is empty in the base cluster and a unique suffix in the copies that the fuzzer creates.
v1:
  - {kind: Namespace, metadata: {name: team$N, labels: {pod-security.kubernetes.io/warn: restricted}}}
  - {kind: ConfigMap, metadata: {name: config$N, finalizers: [example.com/hold]}, data: {key: value}, binaryData: {bin: YQ==}}
  - {kind: Secret, metadata: {name: secret$N}, data: {key: YQ==}, stringData: {other: b}}
  - {kind: ServiceAccount, metadata: {name: robot$N}, secrets: [{name: secret}], imagePullSecrets: [{name: secret}]}
  - {kind: Secret, metadata: {name: token$N, annotations: {kubernetes.io/service-account.name: robot}}, type: kubernetes.io/service-account-token}
  - {kind: LimitRange, metadata: {name: limits$N}, spec: {limits: [{type: Container, max: {cpu: '2'}, default: {cpu: 100m}, defaultRequest: {cpu: 10m}}]}}
  - {kind: ResourceQuota, metadata: {name: quota$N}, spec: {hard: {pods: '200', requests.cpu: '50', count/secrets: '100'}}}
  - kind: ResourceQuota
    metadata: {name: scoped$N}
    spec: {hard: {pods: '200'}, scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [high]}]}}
  - kind: Node
    metadata: {name: extra$N, labels: {topology.kubernetes.io/zone: b}}
    spec: {taints: [{key: dedicated, value: a, effect: NoSchedule}]}
    status:
      capacity: {cpu: '1', memory: 1Gi, pods: '10'}
      conditions: [{type: Ready, status: 'True'}]
      addresses: [{type: InternalIP, address: 10.0.0.9}]
      images: [{names: [nginx], sizeBytes: 1000}]
  - kind: PersistentVolume
    metadata: {name: volume$N}
    spec:
      capacity: {storage: 1Gi}
      accessModes: [ReadWriteOnce]
      storageClassName: manual$N
      csi: {driver: disk.example.com, volumeHandle: handle$N}
      nodeAffinity:
        required: &nodes {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: In, values: [linux]}]}]}
  - {kind: PersistentVolume, metadata: {name: host$N}, spec: {capacity: {storage: 1Gi}, accessModes: [ReadOnlyMany], hostPath: {path: /data}}}
  - kind: PersistentVolumeClaim
    metadata: {name: claim$N}
    spec: {accessModes: [ReadWriteOnce], storageClassName: manual$N, resources: {requests: {storage: 1Gi}}}
  - kind: Pod
    metadata: {name: configured$N, labels: {app: web}, annotations: {note: a}}
    spec:
      serviceAccountName: robot
      containers:
        - name: main
          image: nginx
          args: [$(LITERAL)]
          env:
            - {name: LITERAL, value: a}
            - {name: CONFIG, valueFrom: {configMapKeyRef: {name: config, key: key}}}
            - {name: SECRET, valueFrom: {secretKeyRef: {name: secret, key: key}}}
            - {name: FIELD, valueFrom: {fieldRef: {fieldPath: "metadata.labels['app']"}}}
            - {name: CPU, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
          envFrom: [{configMapRef: {name: config}}, {prefix: S_, secretRef: {name: secret}}]
          volumeMounts: [{name: files, mountPath: /files}, {name: all, mountPath: /all}, {name: scratch, mountPath: /tmp}]
      volumes:
        - {name: files, configMap: {name: config, items: [{key: key, path: file}]}}
        - {name: scratch, emptyDir: {}}
        - {name: host, hostPath: {path: /data}}
        - name: all
          projected: {sources: [{secret: {name: secret}}, {downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}, {path: cpu, resourceFieldRef: {containerName: main, resource: limits.cpu}}]}}]}
  - kind: Pod
    metadata: {name: probed$N, labels: {app: web}}
    spec:
      initContainers: [{name: init, image: busybox, command: ['true']}, {name: sidecar, image: redis, restartPolicy: Always}]
      containers:
        - name: main
          image: nginx
          ports: [{name: http, containerPort: 80}]
          resources: {requests: {cpu: 10m, memory: 8Mi}, limits: {memory: 64Mi}}
          readinessProbe: {httpGet: {port: http}}
          livenessProbe: {exec: {command: ['true']}}
          startupProbe: {tcpSocket: {port: 80}}
          lifecycle: {postStart: {exec: {command: ['true']}}, preStop: {sleep: {seconds: 1}}}
          securityContext: {runAsUser: 1, capabilities: {drop: [ALL]}}
  - kind: Pod
    metadata: {name: placed$N, labels: {app: placed}}
    spec:
      containers: &containers [{name: main, image: nginx}]
      nodeSelector: {kubernetes.io/os: linux}
      tolerations: [{key: other, operator: Exists, effect: NoExecute, tolerationSeconds: 5}]
      affinity:
        nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: *nodes}
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - &term {topologyKey: kubernetes.io/hostname, labelSelector: &web {matchExpressions: [{key: app, operator: In, values: [web]}]}}
        podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: *term}]}
      topologySpreadConstraints:
        - {maxSkew: 5, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: *web}
        - {maxSkew: 1, topologyKey: kubernetes.io/os, whenUnsatisfiable: ScheduleAnyway, labelSelector: *web, matchLabelKeys: [tier]}
  - kind: Pod
    metadata: {name: stored$N}
    spec:
      containers: *containers
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: claim$N}}
        - {name: temp, ephemeral: {volumeClaimTemplate: {spec: &claim {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}}
  - {kind: Pod, metadata: {name: pending$N}, spec: {containers: *containers, nodeSelector: {disk: ssd}}}
  - kind: Pod
    metadata: {name: windows$N}
    spec: {os: {name: windows}, containers: [{name: main, image: nginx, securityContext: {windowsOptions: {runAsUserName: a}}}], securityContext: {runAsNonRoot: true}}
  - kind: Pod
    metadata: {name: gated$N}
    spec:
      schedulingGates: [{name: example.com/a}]
      restartPolicy: Never
      nodeSelector: {disk: ssd}
      affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: *nodes}}
      dnsConfig: {nameservers: [10.0.0.2], searches: [example.com]}
      containers: [{name: main, image: nginx, securityContext: {allowPrivilegeEscalation: false}}]
  - {kind: Binding, metadata: {name: pending}, target: {kind: Node, name: node-1}}
  - {kind: PodTemplate, metadata: {name: template$N}, template: {spec: {containers: *containers}}}
  - kind: ReplicationController
    metadata: {name: rc$N}
    spec: {selector: {app: rc$N}, template: {metadata: {labels: {app: rc$N}}, spec: {containers: *containers}}}
  - {kind: Service, metadata: {name: web$N}, spec: {selector: {app: web}, ports: [{name: http, port: 80, targetPort: http}]}}
  - {kind: Service, metadata: {name: manual$N}, spec: {type: LoadBalancer, sessionAffinity: ClientIP, ports: [{port: 80}]}}
  - {kind: Service, metadata: {name: db$N}, spec: {clusterIP: None, selector: {app: db}}}
  - {kind: Endpoints, metadata: {name: manual$N}, subsets: [{addresses: [{ip: 10.1.0.1}], ports: [{port: 80}]}]}
  - {kind: Event, metadata: {name: event$N}, involvedObject: &subject {kind: Pod, namespace: default, name: probed}, reason: Test}
apps/v1:
  - kind: Deployment
    metadata: {name: web$N}
    spec: {selector: {matchLabels: {run: web$N}}, template: {metadata: {labels: {app: web, run: web$N}}, spec: {containers: *containers}}}
  - kind: ReplicaSet
    metadata: {name: rs$N}
    spec: {selector: {matchLabels: {app: rs$N}}, template: {metadata: {labels: {app: rs$N}}, spec: {containers: *containers}}}
  - kind: DaemonSet
    metadata: {name: agent$N}
    spec: {selector: {matchLabels: {app: agent$N}}, template: {metadata: {labels: {app: agent$N}}, spec: {containers: *containers}}}
  - kind: StatefulSet
    metadata: {name: db$N}
    spec:
      serviceName: db
      selector: {matchLabels: {app: db$N}}
      template: {metadata: {labels: {app: db$N}}, spec: {containers: *containers}}
      volumeClaimTemplates: [{metadata: {name: data}, spec: *claim}]
  # The real server compares `data` byte by byte, and a patch sorts its keys.
  - {kind: ControllerRevision, metadata: {name: db-old$N, labels: {app: db}}, revision: 1, data: &revision {spec: {template: {spec: {containers: [{image: nginx, name: main}]}}}}}
  - {kind: ControllerRevision, metadata: {name: agent-old$N, labels: {app: agent}}, revision: 1, data: *revision}
batch/v1:
  - kind: Job
    metadata: {name: job$N}
    spec: &job {template: {spec: {restartPolicy: Never, containers: [{name: main, image: busybox, command: [sleep, '50']}]}}}
  - kind: Job
    metadata: {name: indexed$N}
    spec:
      completionMode: Indexed
      completions: 2
      backoffLimitPerIndex: 2
      ttlSecondsAfterFinished: 30
      successPolicy: {rules: [{succeededIndexes: '0'}]}
      podFailurePolicy: {rules: [{action: Count, onExitCodes: {operator: In, values: [2]}}, {action: Ignore, onPodConditions: [{type: DisruptionTarget, status: 'True'}]}]}
      template: {spec: {restartPolicy: Never, containers: [{name: main, image: busybox, command: ['false']}]}}
  - {kind: CronJob, metadata: {name: cron$N}, spec: {schedule: '* * * * *', jobTemplate: {spec: *job}}}
autoscaling/v2:
  - kind: HorizontalPodAutoscaler
    metadata: {name: web$N}
    spec:
      scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
      maxReplicas: 3
      metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 50}}}]
      behavior: {scaleUp: {policies: [{type: Pods, value: 1, periodSeconds: 15}]}}
autoscaling/v1:
  - kind: HorizontalPodAutoscaler
    metadata:
      name: rs$N
      annotations:
        autoscaling.alpha.kubernetes.io/metrics: '[{"type":"Pods","pods":{"metricName":"qps","targetAverageValue":"1"}}]'
        autoscaling.alpha.kubernetes.io/behavior: '{"ScaleUp":{"SelectPolicy":"Max","Policies":[{"Type":"Pods","Value":1,"PeriodSeconds":15}]}}'
    spec: {scaleTargetRef: {apiVersion: apps/v1, kind: ReplicaSet, name: rs}, maxReplicas: 3}
policy/v1:
  - {kind: PodDisruptionBudget, metadata: {name: budget$N}, spec: {minAvailable: 1, selector: *web}}
events.k8s.io/v1:
  - {kind: Event, metadata: {name: note$N}, eventTime: '2025-01-01T00:00:00.000000Z', regarding: *subject, type: Normal, reason: Test, action: Test, reportingController: example.com/a, reportingInstance: a}
authentication.k8s.io/v1:
  - {kind: SelfSubjectReview, metadata: {}}
  - {kind: TokenReview, metadata: {}, spec: {token: a.b.c, audiences: [a]}}
authorization.k8s.io/v1:
  - {kind: LocalSubjectAccessReview, metadata: {}, spec: {user: alice, resourceAttributes: &access {namespace: default, verb: get, resource: pods}}}
  - {kind: SelfSubjectAccessReview, metadata: {}, spec: {resourceAttributes: *access}}
  - {kind: SelfSubjectRulesReview, metadata: {}, spec: {namespace: default}}
  - {kind: SubjectAccessReview, metadata: {}, spec: {user: alice, groups: [a], nonResourceAttributes: {verb: get, path: /healthz}}}
certificates.k8s.io/v1:
  - kind: CertificateSigningRequest
    metadata: {name: csr$N}
    spec:
      signerName: example.com/signer
      usages: [client auth]
      request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHT01FSUNBUUF3RHpFTk1Bc0dBMVVFQXd3RVpuVjZlakFxTUFVR0F5dGxjQU1oQUtLTFlvVk9pMmRPdHp1Vwpxd1QyMGw0ZGNPQlV2Q1dWUlNnRUo4bVVRcmZXb0FBd0JRWURLMlZ3QTBFQTBwaXBtdzUxN2lvbGhIMGhBUmZ1ClY5SU9lZjEvZjFnZlV4blF1MThSdnp4YmZYeStUSUtlcjFpVWw4SXhIcXE4ejNFblNJbTNFamRoazgrbmMvS1YKQmc9PQotLS0tLUVORCBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0K
networking.k8s.io/v1:
  - {kind: ServiceCIDR, metadata: {name: range$N}, spec: {cidrs: [10.200.0.0/24]}}
  - {kind: IPAddress, metadata: {name: 10.200.0.9}, spec: {parentRef: {resource: services, namespace: default, name: web}}}
  - {kind: IngressClass, metadata: {name: class$N}, spec: {controller: example.com/ingress}}
  - kind: Ingress
    metadata: {name: ingress$N}
    spec: {rules: [{host: example.com, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]}
  - kind: NetworkPolicy
    metadata: {name: network$N}
    spec: {podSelector: *web, ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8}}, {podSelector: {}}], ports: [{port: 80}]}]}
rbac.authorization.k8s.io/v1:
  - {kind: Role, metadata: {name: reader$N}, rules: &rules [{apiGroups: [''], resources: [pods], verbs: [get, list]}]}
  - {kind: ClusterRole, metadata: {name: reader$N, labels: {app: web}}, rules: *rules}
  - {kind: ClusterRole, metadata: {name: aggregate$N}, aggregationRule: {clusterRoleSelectors: [*web]}}
  - {kind: RoleBinding, metadata: {name: reader$N}, roleRef: {kind: Role, name: reader}, subjects: [{kind: Group, name: 'system:authenticated'}]}
  - {kind: ClusterRoleBinding, metadata: {name: reader$N}, roleRef: {kind: ClusterRole, name: aggregate}, subjects: [{kind: User, name: alice}]}
storage.k8s.io/v1:
  - {kind: CSINode, metadata: {name: node-1$N}, spec: {drivers: [{name: disk.example.com, nodeID: a, topologyKeys: [zone], allocatable: {count: 5}}]}}
  - {kind: CSIDriver, metadata: {name: disk$N.example.com}, spec: {storageCapacity: true}}
  - {kind: CSIStorageCapacity, metadata: {name: capacity$N}, storageClassName: manual$N, capacity: 10Gi, nodeTopology: {}}
  - kind: StorageClass
    metadata: {name: manual$N}
    provisioner: disk.example.com
    volumeBindingMode: WaitForFirstConsumer
    allowedTopologies: [{matchLabelExpressions: [{key: kubernetes.io/os, values: [linux]}]}]
  - {kind: VolumeAttributesClass, metadata: {name: fast$N}, driverName: disk.example.com, parameters: {iops: '500'}}
  - {kind: VolumeAttachment, metadata: {name: attachment$N}, spec: {attacher: disk.example.com, nodeName: node-1, source: {persistentVolumeName: volume}}}
admissionregistration.k8s.io/v1:
  - kind: MutatingWebhookConfiguration
    metadata: {name: hook$N}
    webhooks: &webhooks
      - name: hook.example.com
        clientConfig: {url: 'https://127.0.0.1:1'}
        sideEffects: None
        failurePolicy: Ignore
        admissionReviewVersions: [v1]
        rules: &matches [{apiGroups: [''], apiVersions: [v1], operations: ['*'], resources: [configmaps, services, pods/eviction]}]
  - {kind: ValidatingWebhookConfiguration, metadata: {name: hook$N}, webhooks: *webhooks}
  - kind: ValidatingAdmissionPolicy
    metadata: {name: policy$N}
    spec:
      paramKind: {apiVersion: v1, kind: ConfigMap}
      matchConstraints: {resourceRules: *matches}
      variables: [{name: name, expression: object.metadata.name}]
      validations: [{expression: variables.name != params.data.key}]
  - kind: ValidatingAdmissionPolicyBinding
    metadata: {name: policy$N}
    spec: {policyName: policy, validationActions: [Warn], paramRef: {name: config, parameterNotFoundAction: Allow}}
  - kind: MutatingAdmissionPolicy
    metadata: {name: policy$N}
    spec:
      matchConstraints: {resourceRules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]}
      reinvocationPolicy: Never
      mutations: [{patchType: ApplyConfiguration, applyConfiguration: {expression: "Object{metadata: Object.metadata{labels: {'mutated': 'yes'}}}"}}]
  - {kind: MutatingAdmissionPolicyBinding, metadata: {name: policy$N}, spec: {policyName: policy}}
resource.k8s.io/v1:
  - kind: DeviceClass
    metadata: {name: gpu$N}
    spec:
      selectors: &selectors [{cel: {expression: device.driver == 'gpu.example.com'}}]
      config: [{opaque: &opaque {driver: gpu.example.com, parameters: {mode: shared}}}]
  - kind: ResourceClaim
    metadata: {name: gpu$N}
    spec: &devices
      devices:
        requests:
          - {name: main, exactly: {deviceClassName: gpu, selectors: *selectors}}
          - {name: other, firstAvailable: [{name: large, deviceClassName: gpu, count: 2}]}
        constraints: [{requests: [main, other/large], matchAttribute: gpu.example.com/model}]
        config: [{requests: [main], opaque: *opaque}]
    status:
      allocation: {devices: {results: [{request: main, driver: gpu.example.com, pool: node-1, device: gpu-0}]}}
      reservedFor: [{resource: pods, name: pending, uid: a}]
      devices: [{driver: gpu.example.com, pool: node-1, device: gpu-0, networkData: {ips: [10.0.0.1/24]}}]
  - {kind: ResourceClaimTemplate, metadata: {name: gpu$N}, spec: {metadata: {labels: {app: web}}, spec: *devices}}
  - kind: ResourceSlice
    metadata: {name: gpus$N}
    spec:
      driver: gpu.example.com
      nodeName: node-1
      pool: {name: node-1, generation: 1, resourceSliceCount: 1}
      devices: [{name: gpu-0, attributes: {model: {string: a}}, capacity: {memory: {value: 1Gi}}}]
apiregistration.k8s.io/v1:
  - {kind: APIService, metadata: {name: v1.api$N.example.com}, spec: {group: api$N.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1}}
scheduling.k8s.io/v1:
  - {kind: PriorityClass, metadata: {name: high$N}, value: 100}
coordination.k8s.io/v1:
  - {kind: Lease, metadata: {name: lease$N}, spec: {holderIdentity: a, leaseDurationSeconds: 10}}
node.k8s.io/v1:
  - {kind: RuntimeClass, metadata: {name: high$N}, handler: runc, overhead: {podFixed: {cpu: 1m}}, scheduling: {nodeSelector: {kubernetes.io/os: linux}}}
discovery.k8s.io/v1:
  - kind: EndpointSlice
    metadata: {name: slice$N, labels: {kubernetes.io/service-name: web}}
    addressType: IPv4
    endpoints: [{addresses: [10.1.0.2], conditions: {ready: true}}]
    ports: [{name: http, port: 80}]
flowcontrol.apiserver.k8s.io/v1:
  - {kind: PriorityLevelConfiguration, metadata: {name: level$N}, spec: {type: Limited, limited: {limitResponse: {type: Queue, queuing: {}}}}}
  - kind: FlowSchema
    metadata: {name: flow$N}
    spec:
      priorityLevelConfiguration: {name: level}
      rules:
        - subjects: [{kind: User, user: {name: alice}}]
          resourceRules: [{verbs: [get], apiGroups: [''], resources: [pods], namespaces: ['*']}]
          nonResourceRules: [{verbs: [get], nonResourceURLs: ['*']}]
apiextensions.k8s.io/v1:
  - kind: CustomResourceDefinition
    metadata: {name: widgets.fuzz$N.example.com}
    spec:
      group: fuzz$N.example.com
      scope: Namespaced
      names: {plural: widgets, kind: Widget}
      versions:
        - name: v1
          served: true
          storage: true
          subresources: {status: {}, scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas, labelSelectorPath: .status.selector}}
          additionalPrinterColumns: [{name: Color, type: string, jsonPath: .spec.color}, {name: Size, type: integer, jsonPath: .spec.free.size}]
          selectableFields: [{jsonPath: .spec.color}]
          schema:
            openAPIV3Schema:
              type: object
              properties:
                status: &free {type: object, x-kubernetes-preserve-unknown-fields: true}
                spec:
                  type: object
                  required: [color]
                  properties:
                    replicas: {type: integer, minimum: 0, default: 1, x-kubernetes-validations: [{rule: self < 100}]}
                    color: {type: string, enum: [red, blue]}
                    since: {type: string, format: date-time, nullable: true}
                    port: {x-kubernetes-int-or-string: true, anyOf: [{type: integer}, {type: string}]}
                    tags: {type: array, items: {type: string, pattern: '^\w+$'}, x-kubernetes-list-type: set}
                    env: {type: object, additionalProperties: {type: string}, x-kubernetes-validations: [{rule: size(self) < 9}]}
                    free: *free
                    embedded: {type: object, x-kubernetes-embedded-resource: true, x-kubernetes-preserve-unknown-fields: true}
                    parts:
                      type: array
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [part]
                      items: {type: object, required: [part], properties: {part: {type: string}, weight: {type: number}}}
fuzz.example.com/v1:
  - kind: Widget
    metadata: {name: widget$N}
    spec:
      color: red
      port: 80
      tags: [a]
      env: {key: value}
      free: {size: 1}
      embedded: {apiVersion: v1, kind: Pod, metadata: {name: a, labels: {app: web}}}
      parts: [{part: a, weight: 1.5}]
    status: {replicas: 1, selector: app=web}
