/** The parts of an application, for the tests of `orrery init`. Each object is in the namespace `shop`. */
import type { ApiObject } from '#protocol/objects'

export const createObject = (apiVersion: string, kind: string, name: string, fields: object = {}, metadata = {}) =>
  ({ apiVersion, kind, metadata: { name, namespace: 'shop', ...metadata }, ...fields }) as ApiObject

export interface AppParts {
  readonly kind?: string
  readonly name?: string
  readonly namespace?: string
  readonly spec?: object
  readonly pod?: object
  readonly container?: object
}

/** Returns a workload with two replicas, whose probe and `preStop` hook let a rollout lose no request. */
export function createApp({ kind = 'Deployment', name = 'web', namespace = 'shop', ...parts }: AppParts = {}) {
  const labels = { app: name }
  const container = {
    name,
    image: `acme/${name}:1`,
    ports: [{ name: 'http', containerPort: 8080 }],
    readinessProbe: { httpGet: { port: 8080 } },
    lifecycle: { preStop: { sleep: { seconds: 5 } } },
    ...parts.container,
  }
  const template = { metadata: { labels }, spec: { containers: [container], ...parts.pod } }
  const replicas = kind === 'DaemonSet' ? {} : { replicas: 2 }
  const spec = { ...replicas, selector: { matchLabels: labels }, template, ...parts.spec }
  return createObject('apps/v1', kind, name, { spec }, { namespace })
}

export const createService = (name = 'web', spec: object = {}) =>
  createObject('v1', 'Service', name, {
    spec: { selector: { app: name }, ports: [{ name: 'http', port: 80, targetPort: 'http' }], ...spec },
  })

export const toBackend = (name = 'web') => ({ service: { name, port: { name: 'http' } } })

export const toRule = (host: string | undefined, path = '/', backend: object = toBackend()) => ({
  host,
  http: { paths: [{ path, pathType: 'ImplementationSpecific', backend }] },
})

export const createIngress = (spec: object = { rules: [toRule('shop.example.com')] }, annotations = {}) =>
  createObject('networking.k8s.io/v1', 'Ingress', 'shop', { spec }, { annotations })

export const createHttpRoute = (spec: object = {}, name = 'shop') =>
  createObject('gateway.networking.k8s.io/v1', 'HTTPRoute', name, {
    spec: {
      parentRefs: [{ name: 'public' }],
      hostnames: ['shop.example.com'],
      rules: [{ backendRefs: [{ name: 'web', port: 80 }] }],
      ...spec,
    },
  })

export const createGateway = (...listeners: object[]) =>
  createObject('gateway.networking.k8s.io/v1', 'Gateway', 'public', { spec: { gatewayClassName: 'envoy', listeners } })

export const createAutoscaler = (minReplicas: number) =>
  createObject('autoscaling/v2', 'HorizontalPodAutoscaler', 'web', {
    spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, minReplicas, maxReplicas: 10 },
  })

export const createClaim = (spec: object = {}) =>
  createObject('v1', 'PersistentVolumeClaim', 'data', {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
  })

/** Mounts the claim of `createClaim`. */
export const WITH_CLAIM = {
  pod: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] },
  container: { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
}

/** The fields of a pod spec with which no two pods of `web` share a node or a zone. */
export const keepApart = (topologyKey: string) => ({
  affinity: {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey, labelSelector: { matchLabels: { app: 'web' } } }],
    },
  },
})

export const spreadOver = (topologyKey: string, whenUnsatisfiable = 'DoNotSchedule') => ({
  topologySpreadConstraints: [
    { maxSkew: 1, topologyKey, whenUnsatisfiable, labelSelector: { matchLabels: { app: 'web' } } },
  ],
})

export const requireNode = (key: string, operator: string, ...values: string[]) => ({
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchExpressions: [{ key, operator, ...(values.length > 0 && { values }) }] }],
      },
    },
  },
})

export const readSecret = (name: string, key = 'url') => ({
  env: [{ name: 'URL', valueFrom: { secretKeyRef: { name, key } } }],
})
