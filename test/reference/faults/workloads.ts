/** The application that was recorded. node-1 runs the client; node-2, the usual target, runs one pod of every app. */

import type * as core from 'kubernetes-types/core/v1.js'
import type { Manifest } from '#runtime/cluster-state/queries/resource-types'
import { makePod } from '#test/support/make-pod'
import type { Experiment } from './recording.ts'

export const SERVICE_IPS = { web: '10.96.0.50', db: '10.96.0.51' }

const HOSTNAME_LABEL = 'kubernetes.io/hostname'
const buildShell = (...command: string[]): core.Container => ({ name: 'main', image: 'busybox:1.36', command })
const IDLE = buildShell('sh', '-c', 'trap "exit 0" TERM; sleep 86400 & wait')
const HTTP_PROBE: core.Probe = { httpGet: { path: '/', port: 80 } }
const SERVER: core.Container = {
  name: 'main',
  image: 'nginx:1.27',
  ports: [{ containerPort: 80 }],
  readinessProbe: { ...HTTP_PROBE, periodSeconds: 5 },
  livenessProbe: HTTP_PROBE,
}

const selectApp = (app: string) => ({ matchLabels: { app } })
const preferNode = (node: string, weight: number): core.PreferredSchedulingTerm => ({
  weight,
  preference: { matchExpressions: [{ key: HOSTNAME_LABEL, operator: 'In', values: [node] }] },
})
const PREFER_NODE_2: core.Affinity = {
  nodeAffinity: {
    preferredDuringSchedulingIgnoredDuringExecution: [preferNode('node-2', 100), preferNode('node-3', 50)],
  },
}
const SPREAD_WEB: core.Affinity = {
  podAntiAffinity: {
    preferredDuringSchedulingIgnoredDuringExecution: [
      { weight: 100, podAffinityTerm: { topologyKey: HOSTNAME_LABEL, labelSelector: selectApp('web') } },
    ],
  },
}

function buildObject(apiVersion: string, kind: string, name: string, spec: object) {
  return { apiVersion, kind, metadata: { name, labels: { app: name } }, spec }
}

function makePodOnNode2(name: string, container: core.Container, spec: Partial<core.PodSpec> = {}): Manifest {
  return makePod(name, {
    metadata: { labels: { app: name } },
    spec: { affinity: PREFER_NODE_2, containers: [container], ...spec },
  })
}

function buildTemplate({ tolerationSeconds = 20 }: Experiment, app: string, spec: core.PodSpec): core.PodTemplateSpec {
  const tolerations = ['not-ready', 'unreachable'].map((taint) => ({
    key: `node.kubernetes.io/${taint}`,
    operator: 'Exists',
    effect: 'NoExecute',
    tolerationSeconds,
  }))
  return { metadata: { labels: { app } }, spec: { tolerations, ...spec } }
}

export function buildJob(experiment: Experiment, name: string, seconds: number): Manifest {
  const template = buildTemplate(experiment, name, {
    affinity: PREFER_NODE_2,
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 10,
    containers: [buildShell('sleep', String(seconds))],
  })
  return buildObject('batch/v1', 'Job', name, { template })
}

function buildRichWorkloads(): Manifest[] {
  const execProbe = { exec: { command: ['true'] }, periodSeconds: 5 }
  const volumes = [{ name: 'v', configMap: { name: 'settings' } }]
  const sidecar = { ...IDLE, name: 'side', restartPolicy: 'Always' }
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { MODE: 'fast' } },
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { password: 'example' } },
    makePodOnNode2('env', { ...IDLE, envFrom: [{ configMapRef: { name: 'settings' } }] }),
    makePodOnNode2('mount', { ...IDLE, volumeMounts: [{ name: 'v', mountPath: '/settings' }] }, { volumes }),
    makePodOnNode2('exec', { ...IDLE, readinessProbe: execProbe, livenessProbe: execProbe }),
    makePodOnNode2(
      'sidecar',
      { ...SERVER, startupProbe: { ...HTTP_PROBE, periodSeconds: 5 } },
      { initContainers: [sidecar] },
    ),
    makePodOnNode2('stubborn', buildShell('sleep', '86400'), { restartPolicy: 'OnFailure' }),
  ]
}

/** Returns the objects that are ready before an experiment starts. */
export function buildWorkloads(experiment: Experiment): Manifest[] {
  const password = { name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } }
  const web = buildTemplate(experiment, 'web', {
    affinity: SPREAD_WEB,
    containers: [{ ...SERVER, lifecycle: { preStop: { exec: { command: ['sleep', '3'] } } } }],
  })
  const db = buildTemplate(experiment, 'db', {
    affinity: PREFER_NODE_2,
    initContainers: [{ ...buildShell('sleep', '2'), name: 'init' }],
    containers: [experiment.rich ? { ...SERVER, env: [password] } : SERVER],
  })
  const agent = buildTemplate(experiment, 'agent', { tolerations: [], containers: [IDLE] })
  const services = Object.entries(SERVICE_IPS).map(([app, clusterIP]) =>
    buildObject('v1', 'Service', app, { clusterIP, selector: { app }, ports: [{ port: 80 }] }),
  )
  return [
    ...(experiment.rich ? buildRichWorkloads() : []),
    ...services,
    buildObject('apps/v1', 'Deployment', 'web', { replicas: 3, selector: selectApp('web'), template: web }),
    buildObject('policy/v1', 'PodDisruptionBudget', 'web', { minAvailable: 2, selector: selectApp('web') }),
    buildObject('apps/v1', 'StatefulSet', 'db', { serviceName: 'db', selector: selectApp('db'), template: db }),
    buildObject('apps/v1', 'DaemonSet', 'agent', { selector: selectApp('agent'), template: agent }),
    buildJob(experiment, 'long', 86_400),
    makePodOnNode2('bare', IDLE),
    buildObject('v1', 'Pod', 'client', { nodeSelector: { [HOSTNAME_LABEL]: 'node-1' }, containers: [IDLE] }),
  ]
}
