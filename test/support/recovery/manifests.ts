/** The parts of small, correct applications, which together use most of a node: volumes, probes, hooks and policies. */

import type { ApiObject } from '#protocol/objects'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'

export const IMAGES = [
  { image: 'shop/task', exitAfter: '3s' },
  { image: 'shop/web', cpu: '10m' },
] satisfies ClusterOptions['images']

export function createObject(apiVersion: string, kind: string, name: string, fields: object): ApiObject {
  return { apiVersion, kind, metadata: { name }, ...fields }
}

export function createWorkload(kind: string, name: string, spec: object, podSpec: object): ApiObject {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: podSpec }
  return createObject('apps/v1', kind, name, { spec: { ...spec, selector: { matchLabels: labels }, template } })
}

export const createService = (name: string, app: string, spec: object = {}): ApiObject =>
  createObject('v1', 'Service', name, { spec: { selector: { app }, ports: [{ port: 80 }], ...spec } })

export const createServer = (name: string, fields: object = {}): object => ({
  name,
  image: `shop/${name}:1`,
  ports: [{ containerPort: 80 }],
  resources: { requests: { cpu: '100m', memory: '64Mi' } },
  readinessProbe: { httpGet: { port: 80 } },
  livenessProbe: { httpGet: { port: 80 } },
  lifecycle: { preStop: { sleep: { seconds: 3 } } },
  ...fields,
})

export const SIDECAR = {
  name: 'proxy',
  image: 'shop/proxy:1',
  restartPolicy: 'Always',
  ports: [{ containerPort: 90 }],
  startupProbe: { httpGet: { port: 90 }, periodSeconds: 2, failureThreshold: 30 },
}

export const createSettings = (mode: string): ApiObject =>
  createObject('v1', 'ConfigMap', 'settings', { data: { mode } })

/** A pod with an init container and a sidecar, which mounts the settings at `/etc/web`. */
export const POD_WITH_SIDECAR = {
  initContainers: [{ name: 'prepare', image: 'shop/task:1' }, SIDECAR],
  containers: [createServer('web', { volumeMounts: [{ name: 'settings', mountPath: '/etc/web' }] })],
  volumes: [{ name: 'settings', configMap: { name: 'settings' } }],
}

/** A server on every node. It has no probes, whose results would make the kubelet sync it. */
export const AGENT = [
  createWorkload(
    'DaemonSet',
    'agent',
    {},
    { containers: [{ name: 'agent', image: 'shop/agent:1', ports: [{ containerPort: 80 }] }] },
  ),
  createService('agent', 'agent'),
]

export function createDatabase(replicas: number, podSpec: object = {}): ApiObject[] {
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  const spec = {
    replicas,
    serviceName: 'db',
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  }
  const containers = [createServer('db', { volumeMounts: [{ name: 'data', mountPath: '/data' }] })]
  return [
    createWorkload('StatefulSet', 'db', spec, { containers, ...podSpec }),
    createService('db', 'db', { clusterIP: 'None' }),
  ]
}

/** A fault can fail any pod, so the Job allows many retries. */
export function createJob(name: string, spec: object, podSpec: object = {}): ApiObject {
  const template = {
    spec: { restartPolicy: 'Never', containers: [{ name: 'task', image: 'shop/task:1' }], ...podSpec },
  }
  return createObject('batch/v1', 'Job', name, { spec: { backoffLimit: 30, ...spec, template } })
}

const WEB_PATH = { path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }
export const WEB_INGRESS = createObject('networking.k8s.io/v1', 'Ingress', 'web', {
  spec: { rules: [{ host: 'shop.example.com', http: { paths: [WEB_PATH] } }] },
})
