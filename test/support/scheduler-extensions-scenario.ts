/**
 * A scenario for scheduler extension points: an extender for filtering, scoring and preemption, a binding extender, and
 * a Permit plugin that allows pods in pairs and rejects one.
 */
import { setup } from 'xstate'
import { createActionHelpers, initialContext, respond, send } from '#actor-model/contract'
import type { ExtenderRequest, PermitRequest, PermitResponse } from '#protocol/extender'
import { type Cluster, type ClusterOptions, createCluster } from '#runtime/public-api/index'

const schedulerConfiguration = {
  apiVersion: 'kubescheduler.config.k8s.io/v1',
  kind: 'KubeSchedulerConfiguration',
  profiles: [{ plugins: { permit: { enabled: [{ name: 'by-twos' }] } } }],
  extenders: [
    {
      urlPrefix: 'http://outside',
      filterVerb: 'filter',
      prioritizeVerb: 'prioritize',
      preemptVerb: 'preempt',
      weight: 1,
      nodeCacheCapable: true,
    },
    { urlPrefix: 'http://binder', bindVerb: 'bind', managedResources: [{ name: 'example.com/gpu' }] },
  ],
}
const CAPACITY = { cpu: '4', memory: '8Gi', pods: '110', 'example.com/gpu': '2' }

/** Runs the scenario. `onCreate` receives the cluster before simulated time advances. */
export function runSchedulerExtensionsScenario(options: ClusterOptions, onCreate: (cluster: Cluster) => void): Cluster {
  const schedulerOptions = {
    schedulerConfiguration,
    permitPlugins: [pairingPermitMachine],
    machines: [extenderMachine],
    capacity: CAPACITY,
  }
  const cluster = createCluster({ nodes: 2, ready: false, ...schedulerOptions, ...options })
  onCreate(cluster)
  cluster.runUntil(({ revision }) => revision > 0 && cluster.node('node-2').ready, { within: '1m' })
  for (const name of ['outside', 'binder'])
    cluster.system.operate({ op: 'spawn', address: `extender/workstation/${name}`, machine: 'outside', input: {} })
  cluster.apply(PRIORITY_CLASS + podManifest('one', '{ cpu: "3" }'))
  cluster.run('5s')
  cluster.apply(
    podManifest('two', '{ cpu: "3" }') +
      podManifest('gpu', '{ example.com/gpu: "1" }') +
      podManifest('refused', '{ cpu: 10m }'),
  )
  cluster.runUntil((c) => c.pod('one').ready && c.pod('two').ready, { within: '1m' })
  cluster.apply(podManifest('urgent', '{ cpu: "2" }', 'priorityClassName: urgent,'))
  cluster.run('40s')
  return cluster
}

const PRIORITY_CLASS = `
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: urgent }
value: 1000
---`
const podManifest = (name: string, limits: string, extraSpec = '') => `
apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec: { ${extraSpec} containers: [{ name: c, image: nginx, resources: { limits: ${limits} } }] }
---`

interface ExtenderContext {
  readonly type: string
}
const extenderHelpers = createActionHelpers<ExtenderContext, ExtenderRequest>()

/** An extender that accepts every node and victim, prefers node-2 and fails every bind. */
const extenderMachine = setup({
  types: { context: {} as ExtenderContext, events: {} as ExtenderRequest, input: {} as unknown },
  actions: {
    'respond to scheduler': extenderHelpers.effect('extender.request', (_, { url, body }, { from, call }) =>
      respond(from, call, {
        type: 'extender.response',
        code: 200,
        body: buildResponseBody(url, body as Record<string, unknown>),
      }),
    ),
  },
}).createMachine({
  id: 'outside',
  context: initialContext(() => ({ type: '' })),
  initial: 'listening',
  states: { listening: { on: { 'extender.request': { actions: 'respond to scheduler' } } } },
})

function buildResponseBody(url: string, body: Record<string, unknown>): unknown {
  if (url.endsWith('/prioritize')) return [{ Host: 'node-2', Score: 10 }]
  return url.endsWith('/bind') ? { Error: 'no' } : body
}

interface PermitContext {
  readonly waiting: readonly string[]
}
const permitHelpers = createActionHelpers<PermitContext, PermitRequest>()

const pairingPermitMachine = setup({
  types: { context: {} as PermitContext, events: {} as PermitRequest, input: {} as unknown },
  actions: {
    'permit pods in pairs': permitHelpers.updateWithEffects(
      'permit.request',
      ({ waiting }, { pod: incomingPod, waiter }, { from, call }) => {
        const reply = (permit: Omit<PermitResponse, 'type'>) =>
          respond(from, call, { type: 'permit.response', ...permit })
        if (incomingPod.metadata.name === 'refused')
          return [{ waiting }, reply({ verdict: 'reject', message: 'not this one' })]
        if (waiting.length === 0) return [{ waiting: [waiter] }, reply({ verdict: 'wait', timeout: '30s' })]
        const allowed = waiting.map((address) => send(address, { type: 'permit.allowed', plugin: 'by-twos' }))
        return [{ waiting: [] }, [reply({ verdict: 'allow' }), ...allowed]]
      },
    ),
  },
}).createMachine({
  id: 'by-twos',
  context: initialContext(() => ({ waiting: [] })),
  initial: 'counting',
  states: { counting: { on: { 'permit.request': { actions: 'permit pods in pairs' } } } },
})
