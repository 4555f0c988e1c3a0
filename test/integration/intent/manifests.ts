type Fields = Record<string, unknown>

export interface PodOptions {
  image?: string
  /** A shell script to run instead of the image's server. */
  script?: string
  pod?: Fields
  container?: Fields
}

function template(name: string, { image, script, pod, container }: PodOptions) {
  const program = script
    ? { image: image ?? 'busybox:1.36', command: ['sh', '-c', script] }
    : {
        image: image ?? 'nginx:1.26',
        ports: [{ containerPort: 80 }],
        readinessProbe: { httpGet: { path: '/', port: 80 }, periodSeconds: 5 },
      }
  return {
    metadata: { labels: { app: name } },
    spec: { containers: [{ name, ...program, resources: { requests: { cpu: '100m' } }, ...container }], ...pod },
  }
}

export function deployment(name: string, replicas: number, options: PodOptions & { spec?: Fields } = {}) {
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: { replicas, selector: { matchLabels: { app: name } }, template: template(name, options), ...options.spec },
  }
}

export function statefulSet(name: string, replicas: number, options: PodOptions = {}) {
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name },
    spec: { replicas, serviceName: name, selector: { matchLabels: { app: name } }, template: template(name, options) },
  }
}

export function pod(name: string, options: PodOptions = {}) {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels: { app: name } },
    spec: template(name, options).spec,
  }
}

export function service(name: string, app = name) {
  return { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec: { selector: { app }, ports: [{ port: 80 }] } }
}

export function job(name: string, script: string, spec: Fields = {}) {
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name },
    spec: { template: template(name, { script, pod: { restartPolicy: 'Never' } }), ...spec },
  }
}

export function cronJob(name: string, schedule: string, script: string, spec: Fields = {}) {
  return {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name },
    spec: { schedule, jobTemplate: { spec: job(name, script, { backoffLimit: 0 }).spec }, ...spec },
  }
}

export function autoscaler(name: string, minReplicas: number, maxReplicas: number) {
  const metrics = [
    { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } } },
  ]
  return {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: { name },
    spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name }, minReplicas, maxReplicas, metrics },
  }
}

export function budget(name: string, minAvailable: number) {
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name },
    spec: { minAvailable, selector: { matchLabels: { app: name } } },
  }
}

export function configMap(name: string, data: Record<string, string> = {}, metadata: Fields = {}) {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, ...metadata }, data }
}

export const onNode = (node: string) => ({ nodeSelector: { 'kubernetes.io/hostname': node } })

export const onePerNode = (app: string) => ({
  affinity: {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app } } },
      ],
    },
  },
})

/** Tolerates a lost node for some seconds, or for ever. */
export const toleratesLostNode = (seconds?: number) => ({
  tolerations: ['unreachable', 'not-ready'].map((key) => ({
    key: `node.kubernetes.io/${key}`,
    operator: 'Exists',
    effect: 'NoExecute',
    ...(seconds ? { tolerationSeconds: seconds } : {}),
  })),
})

export const gracefulStop = { lifecycle: { preStop: { sleep: { seconds: 10 } } } }
