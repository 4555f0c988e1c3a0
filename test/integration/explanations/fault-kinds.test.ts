/** Each kind of fault harms an object, and the explanation of that object must name the fault. */

import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { memoize } from '#base/collections/memoize'
import { describeUnsupportedHost } from '#cli/programs/node-versions'
import { formatFailure } from '#cli/testing/runs/verdict'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { describeFault, FAULT_KINDS, type Fault, getFaultDefinition } from '#runtime/faults/kinds'
import { type FaultOwner, type FaultState, nameChosenPods } from '#runtime/faults/schedule'
import { listChanges } from '#runtime/inspection/changes/changes'
import { explainObject } from '#runtime/inspection/explanations/explain'
import { listFaultsAt } from '#runtime/inspection/explanations/faults'
import { formatCauses } from '#runtime/inspection/explanations/format'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { defineController, runKubectl } from '#runtime/public-api/index'
import { explainFailure } from '#runtime/testing/engine/diagnostics/explain'
import { createDiagnostic } from '#runtime/testing/engine/verdict'
import { loadSource } from '#test/support/program-instance'
import { takeTurns } from '#test/support/soak'
import { web } from './questions.ts'

interface Case {
  readonly fault: Fault
  /** What the user does before the fault. */
  readonly prepare?: (cluster: Cluster) => unknown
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

/** This controller is not idempotent: it counts its own runs. */
const counter = defineController({
  name: 'counter',
  for: 'deployments',
  reconcile({ metadata }, { client }) {
    if (metadata.name !== 'web') return
    const runs = String(Number(client.get('configmaps', 'runs')?.data?.['runs'] ?? 0) + 1)
    client.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'runs' }, data: { runs } })
  },
})

const scaler = createMachine({
  id: 'scaler',
  initial: 'waiting',
  states: {
    waiting: { after: { 500: 'scaling' } },
    scaling: { invoke: { src: runKubectl, input: 'scale deployment web --replicas=2', onError: 'waiting' } },
  },
})

const runsPrograms = describeUnsupportedHost(process) === undefined
/** This program crashes when its connection is reset. */
const PEER = `import net from 'node:net'
  if (process.env.PEER) net.connect(80, process.env.PEER)
  else net.createServer((socket) => socket.on('error', () => {})).listen(80)`
const programImages = runsPrograms ? [{ image: 'peer', program: await loadSource(PEER) }] : []

const TOPOLOGIES = {
  plain: {},
  cloud: { cloud: 'gcp', zones: 1 },
  autoscaled: { cloud: 'gcp', nodePools: [{ name: 'large', size: 0, maxSize: 1, capacity: { cpu: '8' } }] },
  replicated: { controlPlanes: 3 },
  counter: { controllers: [counter] },
} as const
const WEB = web({
  container: `readinessProbe: { httpGet: { port: 80 }, periodSeconds: 2, failureThreshold: 1 },
      resources: { limits: { cpu: 100m, memory: 100Mi, ephemeral-storage: 1Gi } },`,
})

const boot = memoize((topology: keyof typeof TOPOLOGIES) => {
  const cluster = createCluster({
    nodes: 1,
    images: [{ image: 'nginx', cpuPerRequest: '5ms' }, ...programImages],
    ...TOPOLOGIES[topology],
  })
  cluster.apply(WEB)
  cluster.kubectl('expose deployment web --port=80')
  cluster.waitForReady()
  return cluster
})

const kubectl = (command: string) => (cluster: Cluster) => cluster.kubectl(command)
const scale = kubectl('scale deployment web --replicas=2')
const oversize = kubectl('set resources deployment web --requests=cpu=500 --limits=cpu=500')
const inject = (fault: Fault) => (cluster: Cluster) => cluster.faults.inject(fault)
const wait = (seconds: number) => (cluster: Cluster) => cluster.run(1_000 * seconds)
const inOrder =
  (...actions: ((cluster: Cluster) => unknown)[]) =>
  (cluster: Cluster) => {
    for (const action of actions) action(cluster)
  }
const RESET: Fault = { kind: 'reset', from: 'node-1', to: 'cp-1' }
const LOSE_DISK = { fault: { kind: 'lose-disk', process: 'etcd/cp-1' }, line: 'lose disk etcd/cp-1' } as const
const crashEtcd = inject({ kind: 'crash', process: 'etcd/cp-1' })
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
  // A reflector backs off only if its watch ends right after it has begun.
  {
    fault: RESET,
    act: inOrder(wait(0.2), inject(RESET)),
    target: 'reflector/node-1/kubelet/pods',
    seconds: 0.1,
    line: 'reset node-1 – cp-1',
  },
  { ...LOSE_DISK, act: crashEtcd },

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
  {
    fault: { kind: 'reset', pods: 'pod/client' },
    prepare: inOrder(
      kubectl('run server --image=peer'),
      kubectl('expose pod server --port=80'),
      wait(8),
      kubectl('run client --image=peer --restart=Never --env=PEER=server'),
      wait(5),
    ),
    target: 'pod/client',
  },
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
  {
    fault: { kind: 'disconnect', process: 'scaler/workstation', duration: '3s' },
    prepare: (cluster) => cluster.spawn(scaler),
  },
  { fault: { kind: 'break-watch', resource: 'deployments.apps', status: 410 }, target: REFLECTOR, seconds: 0.1 },
  { fault: { kind: 'resync', address: 'counter-controller/cp-1' }, topology: 'counter', target: 'configmap/runs' },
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
  {
    fault: { kind: 'fail-launch', pool: 'large' },
    topology: 'autoscaled',
    act: kubectl('set resources deployment web --requests=cpu=6 --limits=cpu=6'),
    seconds: 20,
  },
  { fault: { kind: 'fail-cloud-api' }, ...LOAD_BALANCER },
  { fault: { kind: 'throttle-cloud-api' }, ...LOAD_BALANCER, line: 'throttle cloud API to 0' },
]

const getForm = (fault: Fault): string =>
  'pods' in fault && getFaultDefinition(fault.kind).inPods ? `${fault.kind} in pods` : fault.kind
const FORMS = FAULT_KINDS.flatMap((kind) => (getFaultDefinition(kind).inPods ? [kind, `${kind} in pods`] : kind))

/** The faults that the trace cannot link to their harm. docs/reference/inspection.md lists them. */
const UNLINKED: readonly Case[] = [
  // The trace does not show who has read a clock.
  { fault: { kind: 'skew', host: 'node-1', offset: '1m' }, line: 'skew node-1' },
  // A copy of an event has the cause of the original.
  { fault: { kind: 'duplicate-events', process: MANAGER } },
  // The trace does not show what a list has left out, or which API server serves a watch behind the load balancer.
  { fault: { kind: 'stale-list', resource: 'deployments' } },
  {
    fault: { kind: 'stale-restart', process: 'kubelet/node-1', apiserver: 'kube-apiserver/cp-3', duration: '1s' },
    topology: 'replicated',
    line: 'hold watches of kube-apiserver/cp-3',
  },
  // These act on a process outside the simulation.
  { fault: { kind: 'crash-client', user: 'operator' } },
  { fault: { kind: 'stale-client-restart', user: 'operator', duration: '1s' } },
]

const fork = ({ topology = 'plain' }: Case): Cluster => boot(topology).fork()

function record(each: Case, cluster = fork(each), owner: FaultOwner = 'script') {
  const { fault, prepare, act, seconds = 5 } = each
  prepare?.(cluster)
  return recordTrace(cluster, () => {
    cluster.faults.inject(fault, { owner })
    act?.(cluster)
    cluster.run(1_000 * seconds)
  })
}

const explain = (each: Case): string => formatCauses(explainObject(record(each), each.target ?? 'deployment/web'))
const getLine = ({ fault, line }: Case): string => line ?? describeFault(fault)
const byForm = (cases: readonly Case[]) => cases.map((each) => [getForm(each.fault), each] as const)

test('every kind of fault has a case', () => {
  expect([...CASES, ...UNLINKED].map(({ fault }) => getForm(fault)).toSorted()).toEqual(FORMS.toSorted())
})

test.for(byForm(CASES))('why names the fault %s', ([form, each], { skip }) => {
  skip(form === 'reset in pods' && !runsPrograms, 'this host cannot run programs')
  const text = explain(each)
  expect(text, text).toContain(getLine(each))
})

test('why names the full disk that has evicted a pod', () => {
  expect(explain({ fault: { kind: 'fill-disk', host: 'node-1' }, seconds: 20 })).toContain('fill disk node-1')
})

test.each(byForm(UNLINKED))('the changes of a trace include the fault %s', (_, each) => {
  const sentences = listChanges(record({ ...each, seconds: 0.1 })).map(({ sentence }) => sentence)
  expect(sentences).toContainEqual(expect.stringContaining(`fault: ${getLine(each)}`))
})

// In CI, every third form has one of the owners.
for (const [turn, owner] of (['script', 'generated'] as const).entries())
  test.for(takeTurns(byForm([...CASES, ...UNLINKED]), 3 * turn, 6))(
    `a failure and an unrelated question list the ${owner} fault %s`,
    ([form, each], { skip }) => {
      skip(form === 'reset in pods' && !runsPrograms, 'this host cannot run programs')
      const cluster = fork(each)
      const trace = record({ ...each, seconds: 0.5 }, cluster, owner)
      const text = describeFault(nameChosenPods(cluster.faults.list()[0] as FaultState))
      const diagnostic = createDiagnostic({ kind: 'assertion', property: '', message: '', atMs: cluster.system.now })
      const failure = explainFailure(cluster, { ...diagnostic, programActivity: [] })
      expect(formatFailure('test', failure).filter((line) => line.includes(text))).toHaveLength(1)
      expect(explainObject(trace, 'namespace/default').faults.map(({ step, ...period }) => period)).toEqual(
        failure.recentFaults,
      )
      expect(listFaultsAt(trace, 0)).toEqual([])
    },
  )

test.each<Fault>([
  { kind: 'drop-watch', resource: 'deployments', duration: '1s' },
  { kind: 'stale-cache', address: REFLECTOR, duration: '1s' },
  { kind: 'stale-cache', address: 'reflector/cp-1/kube-controller-manager/services' },
  { kind: 'stale-cache', address: 'reflector/cp-1/kube-controller-manager/pods' },
])('why does not blame %j for a pod that fits nowhere', (fault) => {
  const text = explain({ fault, act: oversize, seconds: 20 })
  expect(text, text).toContain('Insufficient cpu')
  expect(text, text).not.toMatch(/fault: (drop|hold)|a fault/)
})

const LOSE_ONCE = { kind: 'lose-response', ...CREATE_PODS, silent: true, times: 1 } as const
const pauseManager = inject({ kind: 'pause', process: MANAGER })
const holdReplicaSets = inject({ kind: 'hold-watch', resource: 'replicasets' })

test.each<[string, Case]>([
  [
    'the lost response to a binding',
    { fault: { ...LOSE_ONCE, subresource: 'binding' }, act: inOrder(scale, wait(0.2), pauseManager) },
  ],
  [
    'a lost response to another controller',
    {
      fault: { kind: 'lose-response', resource: 'endpointslices', silent: true },
      act: inOrder(scale, wait(0.2), holdReplicaSets),
    },
  ],
  [
    'a lost response to a process that has ended',
    { fault: LOSE_ONCE, act: inOrder(scale, wait(1), inject({ kind: 'stop', process: MANAGER })) },
  ],
  [
    'a lost response for which the controller no longer waits',
    { fault: LOSE_ONCE, act: inOrder(scale, wait(100), pauseManager, kubectl('delete pods --all --force')) },
  ],
  [
    'a frozen reflector of a bystander',
    {
      fault: { kind: 'stale-cache', address: 'reflector/network/coredns/services' },
      ...LOAD_BALANCER,
      seconds: 1,
      line: 'hold watches',
    },
  ],
  [
    'a rate limit that no call exceeds',
    { fault: { kind: 'throttle-cloud-api', perSecond: 100 }, ...LOAD_BALANCER, seconds: 1, line: 'throttle' },
  ],
  [
    'a reflector that was frozen after it had seen the write',
    {
      fault: { kind: 'stale-cache', address: REFLECTOR, start: { after: '2s' } },
      act: inOrder(holdReplicaSets, scale),
      line: `hold watches of ${REFLECTOR}`,
    },
  ],
  [
    'a frozen reflector of a process that has ended',
    {
      fault: { kind: 'stale-cache', address: REFLECTOR },
      act: inOrder(inject({ kind: 'stop', process: MANAGER }), wait(1), scale),
      line: `hold watches of ${REFLECTOR}`,
    },
  ],
  ['an erased disk that etcd has not read', LOSE_DISK],
  ['the erased disk of one etcd member of three', { ...LOSE_DISK, act: crashEtcd, topology: 'replicated' }],
])('why does not blame %s', (_, each) => {
  const trace = record(each)
  expect(listChanges(trace).map(({ sentence }) => sentence)).toContainEqual(expect.stringContaining(getLine(each)))
  const text = formatCauses(explainObject(trace, each.target ?? 'deployment/web'))
  expect(text, text).not.toContain(getLine(each))
  expect(text, text).not.toContain('erased disk')
})
