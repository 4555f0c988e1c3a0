/** Builders for small inputs. Unless changed, each describes a sound application named `web`. */
import type { Finding } from '#machines/testing'

const labels = { app: 'web' }
export const selector = { matchLabels: labels }
export const object = (apiVersion: string, kind: string, spec: object, metadata = {}) => ({
  apiVersion,
  kind,
  metadata: { name: 'web', ...metadata },
  spec,
})
const server = {
  name: 'web',
  image: 'nginx',
  ports: [{ containerPort: 80 }],
  readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 2 },
  lifecycle: { preStop: { sleep: { seconds: 5 } } },
}
export const web = (spec = {}, pod = {}, container = {}) =>
  object('apps/v1', 'Deployment', {
    replicas: 2,
    selector,
    template: { metadata: { labels }, spec: { containers: [{ ...server, ...container }], ...pod } },
    ...spec,
  })
export const service = (spec = {}) => object('v1', 'Service', { selector: labels, ports: [{ port: 80 }], ...spec })
export const budget = (spec = {}, metadata = {}) =>
  object('policy/v1', 'PodDisruptionBudget', { selector, maxUnavailable: 1, ...spec }, metadata)
export const script = (text: string) => ({ image: 'busybox', command: ['sh', '-c', text] })
export const job = (text: string) => ({
  backoffLimit: 0,
  template: { spec: { restartPolicy: 'Never', containers: [{ name: 'c', ...script(text) }] } },
})
export const client = (value: string) => pod('client', {}, { env: [{ name: 'API_URL', value }] })
export const together = {
  affinity: {
    podAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: 'kubernetes.io/hostname', labelSelector: selector },
      ],
    },
  },
}
export const autoscaler = (name: string) =>
  object('autoscaling/v2', 'HorizontalPodAutoscaler', {
    maxReplicas: 4,
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name },
  })

export const unknown = { image: 'shop/web' }
export const slow = { readinessProbe: { ...server.readinessProbe, initialDelaySeconds: 40 } }
export const targeting = (targetPort: number | string) => service({ ports: [{ port: 80, targetPort }] })
export const probing = (port: number) => web({}, {}, { ...unknown, livenessProbe: { httpGet: { port } } })
export const daemonSet = (os: string) => ({
  ...web({ replicas: undefined }, { nodeSelector: { 'kubernetes.io/os': os } }),
  kind: 'DaemonSet',
})
/** A DaemonSet, and a Deployment whose pods can fill a node. */
export const crowded = (agent = {}) => [
  { ...web({ replicas: undefined }, agent, { resources: { requests: { cpu: '500m' } } }), kind: 'DaemonSet' },
  object(
    'apps/v1',
    'Deployment',
    {
      replicas: 2,
      selector: { matchLabels: { app: 'worker' } },
      template: {
        metadata: { labels: { app: 'worker' } },
        spec: { containers: [{ name: 'worker', image: 'nginx', resources: { requests: { cpu: '2' } } }] },
      },
    },
    { name: 'worker' },
  ),
]
export const stopping = (terminationGracePeriodSeconds: number) =>
  web(
    {},
    { terminationGracePeriodSeconds },
    script('trap "sleep 20; exit 0" TERM; httpd -p 80; while true; do sleep 1; done'),
  )
export const waiting = web(
  {},
  { initContainers: [{ name: 'wait', ...script('until nslookup web.default.svc.cluster.local; do sleep 5; done') }] },
)
export const abrupt = web({ replicas: 4 }, {}, { lifecycle: undefined })

const idle = script('sleep 9999')
export const pod = (name: string, spec = {}, container = {}) =>
  object(
    'v1',
    'Pod',
    { terminationGracePeriodSeconds: 1, containers: [{ name: 'c', ...idle, ...container }], ...spec },
    { name },
  )
export const statefulSet = (spec = {}, pod = {}) => ({
  ...web({ serviceName: 'web', podManagementPolicy: 'Parallel', ...spec }, pod),
  kind: 'StatefulSet',
})
export const cronJob = (text: string, spec = {}) =>
  object('batch/v1', 'CronJob', { schedule: '@yearly', jobTemplate: { spec: job(text) }, ...spec })
export const configMap = (fields = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'web' },
  data: { a: 'b' },
  ...fields,
})
/** Mounts `configMap()`. */
export const configured = (mount = {}) =>
  web(
    {},
    { volumes: [{ name: 'v', configMap: { name: 'web' } }] },
    { volumeMounts: [{ name: 'v', mountPath: '/v', ...mount }] },
  )
export const annotatePods = (workload: ReturnType<typeof web>, annotations: object) => {
  const { template } = workload.spec as { template: object }
  return { ...workload, spec: { ...workload.spec, template: { ...template, metadata: { labels, annotations } } } }
}
const RBAC = 'rbac.authorization.k8s.io'
/** The ServiceAccount `web`, and a binding that lets the one of that name in `namespace` read pods. */
export const access = (namespace: string) => [
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'web' } },
  {
    apiVersion: `${RBAC}/v1`,
    kind: 'Role',
    metadata: { name: 'web' },
    rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get', 'list'] }],
  },
  {
    apiVersion: `${RBAC}/v1`,
    kind: 'RoleBinding',
    metadata: { name: 'web' },
    roleRef: { apiGroup: RBAC, kind: 'Role', name: 'web' },
    subjects: [{ kind: 'ServiceAccount', name: 'web', namespace }],
  },
]
export const calling = (command: string, serviceAccountName = 'web') =>
  web({}, { serviceAccountName, initContainers: [{ name: 'wait', ...script(command), image: 'example.com/tools' }] })
export const networkPolicy = (spec = {}) =>
  object('networking.k8s.io/v1', 'NetworkPolicy', { podSelector: selector, ...spec })

/** Denies the requests for which `expression` is false. */
export const policy = (operation: string, resource: string, expression = 'false') => [
  object('admissionregistration.k8s.io/v1', 'ValidatingAdmissionPolicy', {
    matchConstraints: {
      resourceRules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: [operation], resources: [resource] }],
    },
    validations: [{ expression }],
  }),
  object('admissionregistration.k8s.io/v1', 'ValidatingAdmissionPolicyBinding', {
    policyName: 'web',
    validationActions: ['Deny'],
  }),
]

export const crd = object(
  'apiextensions.k8s.io/v1',
  'CustomResourceDefinition',
  {
    group: 'example.test',
    scope: 'Namespaced',
    names: { kind: 'Release', plural: 'releases' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
  { name: 'releases.example.test' },
)
export const release = { apiVersion: 'example.test/v1', kind: 'Release', metadata: { name: 'db' } }

/** What a finding tells the user, without the evidence and the measured numbers, which vary with the simulation. */
export const describeFindings = (findings: readonly Finding[]): string =>
  findings
    .flatMap(({ severity, property, object, message, assumption, fix, recoversWithFix, patch }) => [
      `${severity} ${property} ${object}: ${message.replace(/\b\d+(\.\d+)?(?=m?s\b| of \d+ requests)|\d+(?= requests)/g, 'N').replace(/Pod web-\S+/, 'Pod web-…')}`,
      ...(assumption === undefined ? [] : [`  Assumes: ${assumption}`]),
      `  Fix: ${fix}`,
      ...(recoversWithFix === undefined ? [] : [`  Recovers with it: ${recoversWithFix}`]),
      ...(patch === undefined ? [] : [`  Patch: ${patch.description} ${JSON.stringify(patch.patch)}`]),
    ])
    .join('\n')

/** A workload `worker` whose pods have the label `app: web` too, and declare no port. */
export const worker = (annotations = {}, container: object = { image: 'shop/worker' }) => {
  const metadata = { labels: { ...labels, role: 'worker' }, annotations }
  const template = { metadata, spec: { containers: [{ name: 'c', ...container }] } }
  return object('apps/v1', 'Deployment', { selector: { matchLabels: metadata.labels }, template }, { name: 'worker' })
}
