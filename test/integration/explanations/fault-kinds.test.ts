/** Each kind of fault harms an object, and the explanation of that object must name the fault. */
import { expect, test } from 'vitest'
import { memoize } from '#base/collections/memoize'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import { describeFault, FAULT_KINDS, type Fault, getFaultDefinition } from '#faults/kinds'
import { explainObject } from '#inspection/explanations/explain'
import { formatExplanation } from '#inspection/explanations/format'
import { recordTrace } from '#inspection/recorder'
import { web } from './questions.ts'

interface Case {
  readonly fault: Fault
  /** What the user does once the fault has started. */
  readonly act?: (cluster: Cluster) => unknown
  /** When the user asks. Default 5. */
  readonly seconds?: number
  /** Default `deployment/web`. */
  readonly target?: string
  /** The words that name the fault. Default: its description. */
  readonly line?: string
  readonly topology?: keyof typeof TOPOLOGIES
}

const TOPOLOGIES = { plain: {}, cloud: { cloud: 'gcp', zones: 1 } } as const
const WEB = web({
  container: `readinessProbe: { httpGet: { port: 80 }, periodSeconds: 2, failureThreshold: 1 },
      resources: { limits: { cpu: 100m, memory: 100Mi, ephemeral-storage: 1Gi } },`,
})

const boot = memoize((topology: keyof typeof TOPOLOGIES) => {
  const cluster = createCluster({ nodes: 1, images: [{ image: 'nginx', requestCpuMs: 5 }], ...TOPOLOGIES[topology] })
  cluster.apply(WEB)
  cluster.kubectl('expose deployment web --port=80')
  cluster.waitForReady()
  return cluster
})

const kubectl = (command: string) => (cluster: Cluster) => cluster.kubectl(command)
const scale = kubectl('scale deployment web --replicas=2')
const pods = 'deployment/web'
const MANAGER = 'kube-controller-manager/cp-1'
const REFLECTOR = 'reflector/cp-1/kube-controller-manager/deployments.apps'
const CREATE_PODS = { verb: 'create', resource: 'pods' } as const
const LOST_NODE = { target: 'node/node-1', seconds: 60 }
const LOST_INSTANCE = { topology: 'cloud', target: 'node/node-1' } as const
const CLIENT = {
  act: kubectl('run client --image=busybox --restart=Never -- wget -T 1 web'),
  target: 'pod/client',
  seconds: 10,
}
const LOAD_BALANCER = {
  topology: 'cloud',
  act: kubectl('expose deployment web --name=public --port=80 --type=LoadBalancer'),
  target: 'service/public',
} as const

const CASES: readonly Case[] = [
  { fault: { kind: 'crash', process: MANAGER }, act: scale, line: 'kube-controller-manager on cp-1 crashed' },
  { fault: { kind: 'restart', process: MANAGER }, act: scale, line: 'kube-controller-manager on cp-1 was started' },
  { fault: { kind: 'stop', process: MANAGER }, act: scale, line: 'kube-controller-manager on cp-1 was stopped' },
  { fault: { kind: 'pause', process: MANAGER }, act: scale, line: 'kube-controller-manager on cp-1 was paused' },
  { fault: { kind: 'power', host: 'node-1' }, line: 'node-1 lost power' },
  { fault: { kind: 'shutdown', host: 'node-1' } },
  { fault: { kind: 'slow-disk', host: 'cp-1', latency: '20s' }, target: MANAGER, seconds: 15, line: 'slow disk cp-1' },
  { fault: { kind: 'fill-disk', host: 'cp-1' }, target: 'etcd/cp-1', line: 'fill disk cp-1' },
  { fault: { kind: 'consume-memory', host: 'node-1', quantity: '500Gi' }, seconds: 20 },
  { fault: { kind: 'consume-disk', host: 'node-1', quantity: '5000Gi' }, seconds: 20 },
  { fault: { kind: 'partition', from: 'node-1', to: 'cp-1' }, ...LOST_NODE, line: 'node-1 was partitioned from cp-1' },
  { fault: { kind: 'delay', from: 'node-1', to: 'cp-1', latency: '2m' }, ...LOST_NODE, line: 'delay node-1 – cp-1' },

  { fault: { kind: 'crash', pods } },
  { fault: { kind: 'pause', pods } },
  { fault: { kind: 'delete', pods } },
  { fault: { kind: 'consume-memory', pods, quantity: '1Gi' } },
  { fault: { kind: 'consume-disk', pods, quantity: '2Gi' }, seconds: 20 },
  {
    fault: { kind: 'consume-cpu', pods, quantity: '4' },
    act: (cluster) => cluster.traffic('http://web', { perSecond: 15 }),
  },
  { fault: { kind: 'fail-probe', pods, probe: 'readiness' } },
  { fault: { kind: 'fail-http', pods }, ...CLIENT },
  { fault: { kind: 'slow-http', pods, latency: '5s' }, ...CLIENT },
  { fault: { kind: 'partition', pods }, ...CLIENT },
  { fault: { kind: 'delay', pods, latency: '5s' }, ...CLIENT },
  { fault: { kind: 'fail-dns' }, ...CLIENT },
  { fault: { kind: 'fail-image-pull' }, ...CLIENT },
  { fault: { kind: 'delete', object: 'deployment/web' } },

  { fault: { kind: 'fail-request', ...CREATE_PODS }, act: scale },
  { fault: { kind: 'delay-request', ...CREATE_PODS, delay: '1m' }, act: scale },
  { fault: { kind: 'hold-request', ...CREATE_PODS }, act: scale },
  { fault: { kind: 'delay-response', ...CREATE_PODS, delay: '1m' }, act: scale },
  { fault: { kind: 'lose-response', ...CREATE_PODS, silent: true }, act: scale },
  { fault: { kind: 'conflict', resource: 'replicasets' }, act: scale },
  {
    fault: {
      kind: 'concurrent-write',
      ...CREATE_PODS,
      times: 1,
      action: { verb: 'delete', resource: 'services', namespace: 'default', name: 'web' },
    },
    act: scale,
    target: 'service/web',
    line: 'a fault deleted the Service',
  },
  { fault: { kind: 'hold-watch', resource: 'deployments' }, act: scale },
  { fault: { kind: 'drop-watch', resource: 'deployments' }, act: scale },
  { fault: { kind: 'stale-cache', address: REFLECTOR }, act: scale, line: `hold watches of ${REFLECTOR}` },
  { fault: { kind: 'missed-event', address: REFLECTOR }, act: scale, line: `hold watches of ${REFLECTOR}` },
  {
    fault: { kind: 'downtime', process: MANAGER, verb: 'delete', resource: 'services' },
    act: scale,
    line: 'kube-controller-manager on cp-1 was stopped',
  },

  { fault: { kind: 'zone-outage', zone: 'europe-west1-b' }, ...LOST_INSTANCE, line: 'zone outage europe-west1-b' },
  { fault: { kind: 'stop-instance', node: 'node-1' }, ...LOST_INSTANCE, line: 'the instance of node-1 was stopped' },
  { fault: { kind: 'delete-instance', node: 'node-1' }, ...LOST_INSTANCE, line: 'the instance of node-1 was deleted' },
  {
    fault: { kind: 'interrupt-spot', node: 'node-1' },
    ...LOST_INSTANCE,
    seconds: 35,
    line: 'interrupt spot instance node-1',
  },
  { fault: { kind: 'fail-cloud-api' }, ...LOAD_BALANCER },
]

const getForm = (fault: Fault): string =>
  'pods' in fault && getFaultDefinition(fault.kind).inPods ? `${fault.kind} in pods` : fault.kind
const FORMS = FAULT_KINDS.flatMap((kind) => (getFaultDefinition(kind).inPods ? [kind, `${kind} in pods`] : kind))

/** The faults without a case, and why. docs/reference/inspection.md lists the known gaps. */
const EXEMPT = {
  'duplicate-events': 'It harms only a controller that is not idempotent.',
  resync: 'It harms only a controller that is not idempotent.',
  reset: 'Built-in clients reconnect at once.',
  'break-watch': 'Built-in clients list again within seconds.',
  'stale-list': 'The watch of a built-in client catches up at once.',
  'reset in pods': "It acts only on the connections of a user's program.",
  'crash-client': 'It acts on a process outside the simulation.',
  'stale-client-restart': 'It acts on a process outside the simulation.',
  'lose-disk': 'Known gap: only the restart that follows is named.',
  skew: 'Known gap: the trace does not show who has read a clock.',
  'stale-restart': 'Known gap: a frozen API server is not linked to its watchers.',
  'throttle-cloud-api': "Known gap: only the provider's error is quoted.",
}

function explain({ fault, act, seconds = 5, target = 'deployment/web', topology = 'plain' }: Case): string {
  const cluster = boot(topology).fork()
  const trace = recordTrace(cluster, () => {
    cluster.faults.inject(fault)
    act?.(cluster)
    cluster.run(1_000 * seconds)
  })
  return formatExplanation(explainObject(trace, target))
}

test('every kind of fault has either a case or a reason for having none', () => {
  const handled = [...CASES.map(({ fault }) => getForm(fault)), ...Object.keys(EXEMPT)]
  expect(handled.toSorted()).toEqual(FORMS.toSorted())
})

test.each(CASES.map((each) => [getForm(each.fault), each] as const))('why names the fault %s', (_, each) => {
  const text = explain(each)
  expect(text, text).toContain(each.line ?? describeFault(each.fault))
})

test.each<Fault>([
  { kind: 'drop-watch', resource: 'deployments', duration: '1s' },
  { kind: 'stale-cache', address: REFLECTOR, duration: '1s' },
  { kind: 'stale-cache', address: 'reflector/cp-1/kube-controller-manager/services' },
  { kind: 'stale-cache', address: 'reflector/cp-1/kube-controller-manager/pods' },
])('why does not blame %j for a pod that fits nowhere', (fault) => {
  const act = kubectl('set resources deployment web --requests=cpu=500 --limits=cpu=500')
  const text = explain({ fault, act, seconds: 20 })
  expect(text, text).toContain('Insufficient cpu')
  expect(text, text).not.toMatch(/fault: (drop|hold)|a fault/)
})
