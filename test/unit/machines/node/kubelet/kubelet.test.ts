import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { resolveFeatures } from '#api/versions/features'
import { kubeletMachine } from '#machines/node/kubelet/kubelet'
import type { ApiObject, Pod } from '#protocol/objects'
import {
  apiFailure,
  apiSuccess,
  callLostEvent,
  createContainerStatus,
  createSandboxStatus,
  criFailure,
  criResponse,
  KUBELET_DEPENDENCIES,
  makePendingPod,
} from '#test/support/fixtures/kubelet'
import { expectFullCoverage, type MachineHarness, startMachine } from '#test/support/machine-harness'

type KubeletHarness = MachineHarness<ReturnType<typeof kubeletMachine.getInitialSnapshot>['context']>
const launchKubelet = (clusterStartedAt = -1): KubeletHarness =>
  startMachine(
    kubeletMachine,
    {
      node: 'node-1',
      apiserver: KUBELET_DEPENDENCIES.apiserver,
      runtime: KUBELET_DEPENDENCIES.runtime,
      hostIP: KUBELET_DEPENDENCIES.hostIP,
      capacity: { cpu: '4', memory: '8Gi', pods: '110' },
      labels: {},
      taints: [],
      clusterStartedAt,
    },
    'kubelet/node-1',
  )
const startKubelet = () => launchKubelet().on(criResponse({ conditions: [] }))
const NODE = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'node-1', uid: 'n1' },
  status: { allocatable: { cpu: '1', pods: '110' } },
}
const runtimeListedEvent = (...containers: unknown[]) => ({
  type: 'runtime.listed',
  sandboxes: containers.length > 0 ? [createSandboxStatus()] : [],
  containers,
})
const cacheChangedEvent = (
  resource: string,
  deltas: readonly { key: string; previous?: ApiObject; current?: ApiObject }[],
  isInitialList = false,
) => ({
  type: 'cache.changed',
  resource,
  cache: {
    view: '',
    resourceVersion: '1',
    objects: SortedMap.of(deltas.flatMap(({ key, current }) => (current ? [[key, current] as const] : []))),
    indexes: {},
  },
  deltas,
  isInitialList,
})
const startServing = () =>
  startKubelet()
    .on(apiSuccess(NODE))
    .on(runtimeListedEvent())
    .on(cacheChangedEvent('pods', [], true))
const podAddedEvent = (current: Pod = makePendingPod()) => cacheChangedEvent('pods', [{ key: 'default/web', current }])
const getSpawnedAddresses = (actor: KubeletHarness) => actor.effectsOfType('spawn').map(({ address }) => address)

test('starts its components, records startup events and registers the Node', () => {
  const actor = startKubelet()
  expect(actor.state).toBe('node.registering, pods.waitingForRuntime')
  expect(getSpawnedAddresses(actor)).toContain('pleg/node-1')
  expect(actor.effectsOfType('send').map(({ event }) => (event as unknown as { reason: string }).reason)).toEqual([
    'Starting',
    'InvalidDiskCapacity',
    'NodeHasSufficientMemory',
    'NodeHasNoDiskPressure',
    'NodeHasSufficientPID',
    'NodeAllocatableEnforced',
  ])
  expect(actor.effectsOfType('call')).toMatchObject([{ event: { verb: 'create', resource: 'nodes' } }])
  expect(getSpawnedAddresses(actor.on(apiSuccess(NODE)))).toEqual(['node-lease/node-1', 'node-status/node-1'])
})

test('reuses an existing Node', () => {
  const actor = startKubelet().on(apiFailure(409, 'AlreadyExists'))
  expect(actor.effectsOfType('call')).toMatchObject([{ event: { verb: 'get' } }])
  expect(actor.on(apiSuccess(NODE)).state).toContain('node.registered')
})

test('retries registration with a new Node instead of the cached one', () => {
  const node: ApiObject = { ...NODE, metadata: { ...NODE.metadata, resourceVersion: '7' } }
  const withCachedNode = startKubelet()
    .on(callLostEvent('node'))
    .on({ ...cacheChangedEvent('nodes', [{ key: 'node-1', current: node }]) })
  const [call] = withCachedNode.after('registration backoff').effectsOfType('call')
  expect(call).toMatchObject({ event: { verb: 'create', body: { metadata: { name: 'node-1' } } } })
  expect(JSON.stringify(call)).not.toContain('resourceVersion')
})

test('retries registration when the API server is unavailable', () => {
  const gettingNode = startKubelet().on(apiFailure(409, 'AlreadyExists'))
  for (const actor of [
    startKubelet().on(apiFailure(503, 'Unavailable')),
    startKubelet().on(callLostEvent('node')),
    startKubelet().after('request timeout'),
    gettingNode.on(apiFailure(503, 'Unavailable')),
    gettingNode.on(callLostEvent('node')),
    gettingNode.after('request timeout'),
  ]) {
    expect(actor.state).toContain('node.backingOff')
    expect(actor.after('registration backoff').state).toContain('node.registering')
  }
})

test('forwards runtime readiness to the node status actor only after registration', () => {
  const event = { type: 'runtime.readiness', problems: [] }
  expect(startKubelet().on(event).effectsOfType('send')).toHaveLength(0)
  expect(startKubelet().on(apiSuccess(NODE)).on(event).effectsOfType('send')).toMatchObject([
    { to: 'node-status/node-1' },
  ])
})

test('watches pods after listing the runtime, and starts a worker for each', () => {
  const actor = startKubelet().on(runtimeListedEvent()).on({ type: 'podWatch.due' })
  expect(getSpawnedAddresses(actor)).toEqual(['reflector/node-1/kubelet/pods'])
  expect(actor.on(runtimeListedEvent()).state).toContain('pods.waitingForPods')
  expect(getSpawnedAddresses(startServing().on(podAddedEvent()))).toEqual(['pod-worker/node-1/default/web'])
})

test('after a restart, passes existing containers to their worker and kills orphans', () => {
  const withContainer = startKubelet().on(runtimeListedEvent(createContainerStatus()))
  const withPod = withContainer.on(cacheChangedEvent('pods', [{ key: 'default/web', current: makePendingPod() }], true))
  expect(withPod.effectsOfType('spawn')).toMatchObject([{ input: { runtimeState: { containers: [{ id: 'c0' }] } } }])
  const withOrphan = withContainer.on(cacheChangedEvent('pods', [], true))
  expect(withOrphan.effectsOfType('spawn')).toMatchObject([
    { input: { orphan: true, pod: { metadata: { name: 'web' } } } },
  ])
})

test('admits pods against the latest Node', () => {
  const actor = startServing().on(
    cacheChangedEvent('nodes', [
      { key: 'node-1', current: { ...NODE, metadata: { ...NODE.metadata, labels: { a: 'b' } } } },
    ]),
  )
  expect(actor.context.node.metadata.labels).toEqual({ a: 'b' })
  const oversized = makePendingPod({ containers: [{ name: 'c', image: 'x', resources: { requests: { cpu: '2' } } }] })
  expect(actor.on(podAddedEvent(oversized)).effectsOfType('spawn')).toMatchObject([
    { input: { rejection: { reason: 'OutOfcpu' } } },
  ])
})

test('defers pod changes while it reads the Node again, and uses the cached Node if that fails', () => {
  const environment = resolveFeatures({ kubernetesVersion: '1.35' })
  const reading = startServing()
    .on(podAddedEvent(makePendingPod({ nodeSelector: { a: 'b' } })), { environment })
    .on(runtimeListedEvent())
    .on(
      cacheChangedEvent('pods', [{ key: 'default/other', current: makePendingPod({}, { name: 'other', uid: 'u2' }) }]),
    )
  const admitted = { input: { rejection: undefined } }
  const labelled = { ...NODE, metadata: { ...NODE.metadata, labels: { a: 'b' } } }
  expect(reading.on(apiSuccess(labelled)).effectsOfType('spawn')).toMatchObject([admitted, admitted])
  for (const actor of [
    reading.on(apiSuccess(NODE)),
    reading.on(apiFailure(503, 'Unavailable')),
    reading.on(callLostEvent('node')),
    reading.after('request timeout'),
  ])
    expect(actor.effectsOfType('spawn')).toMatchObject([{ input: { rejection: { reason: 'NodeAffinity' } } }, admitted])
})

test('requests a status update when a Node condition becomes Unknown', () => {
  const conditions = [{ type: 'Ready', status: 'Unknown' }]
  const markedUnknown = startServing().on(
    cacheChangedEvent('nodes', [{ key: 'node-1', current: { ...NODE, status: { conditions } } as never }]),
  )
  expect(markedUnknown.effectsOfType('send')).toMatchObject([
    { to: 'node-status/node-1', event: { type: 'node.statusOverwritten', conditions, advertised: {} } },
  ])
  expect(markedUnknown.context.node.status?.conditions).toEqual(conditions)
})

test('releases the resources of a stopped pod but keeps tracking its name', () => {
  const big = makePendingPod({ containers: [{ name: 'c', image: 'x', resources: { requests: { cpu: '1' } } }] })
  const actor = startServing()
    .on(cacheChangedEvent('nodes', [{ key: 'node-1', current: NODE as ApiObject }]))
    .on(podAddedEvent(big))
  expect(actor.context.pods.used.amounts['cpu']).toBe(1_000)
  const podRef = { key: 'default/web', uid: 'u1' }
  const stopped = actor.on({ type: 'pod.stopped', ...podRef })
  expect(stopped.context.pods.used.amounts['cpu']).toBe(0)
  expect(stopped.on({ type: 'pod.stopped', ...podRef }).context.pods).toBe(stopped.context.pods)
  for (const ended of [actor, stopped].map((harness) => harness.on({ type: 'pod.terminated', ...podRef })))
    expect([ended.context.pods.used.amounts['cpu'], ended.context.pods.byKey.size]).toEqual([0, 1])
})

test('sends a full relist to all workers after the runtime reconnects', () => {
  const actor = startServing().on(podAddedEvent()).on(runtimeListedEvent(createContainerStatus()))
  expect(actor.effectsOfType('send')).toMatchObject([
    { event: { type: 'pod.relisted', isFullList: true, changed: { containers: [{ id: 'c0' }] } } },
  ])
})

test('passes a new Service only to the workers of its namespace', () => {
  const addService = (key: string) =>
    startServing()
      .on(podAddedEvent())
      .on(
        cacheChangedEvent('services', [
          { key, current: { apiVersion: 'v1', kind: 'Service', metadata: { name: 'db' } } },
        ]),
      ).effects
  expect(addService('default/db')).toMatchObject([{ event: { type: 'services.changed' } }])
  expect(addService('other/db')).toEqual([])
})

test('runs a static pod without the API server, and starts a new version only after the old one has terminated', () => {
  const key = 'default/web'
  const write = (uid: string) => ({ type: 'manifest.changed', key, pod: makePendingPod({}, { uid }) })
  const worker = 'pod-worker/node-1/default/web'
  const running = startKubelet().on(write('a')).on(runtimeListedEvent())
  expect(getSpawnedAddresses(running)).toContain(worker)
  const waiting = running.on(write('b')).on({ type: 'staticPod.due', key })
  expect(getSpawnedAddresses(waiting)).toEqual([])
  const replaced = waiting.on({ type: 'pod.terminated', key, uid: 'a' }).on({ type: 'staticPod.due', key })
  expect(getSpawnedAddresses(replaced)).toEqual([worker])
})

test.each([
  ['Evicted', { type: 'node.pressureChanged', pressure: ['DiskPressure'] }],
  ['NodeShutdown', { type: 'node.shutdown' }],
])('rejects new pods as %s', (reason, event) => {
  const actor = startServing().on(event).on(podAddedEvent())
  expect(actor.effectsOfType('spawn')).toMatchObject([{ input: { rejection: { reason } } }])
  expect(actor.on({ type: 'activePods.request' }).effects).toMatchObject([{ event: { pods: [] } }])
})

test.each([
  ['/healthz?verbose', 200],
  ['/metrics', 501],
  ['/metricsx', 404],
])('responds to %s with %d', (path, status) => {
  expect(startServing().on({ type: 'http.request', path }).effects).toMatchObject([{ event: { status } }])
})

test('exits at start if the runtime is absent or hangs, but not if it is starting', () => {
  expect(launchKubelet().effectsOfType('spawn')).toEqual([])
  for (const actor of [launchKubelet().on(callLostEvent('runtime')), launchKubelet().after('runtime connect timeout')])
    expect(actor.effectsOfType('stop')).toMatchObject([{ address: 'kubelet/node-1' }])
  expect(launchKubelet().on(criFailure('not initialized')).state).toContain('node.registering')
  expect(launchKubelet(launchKubelet().context.parts.startedAt).state).toContain('node.registering')
})

test('watches its pods one second after its start', () => {
  const actor = startKubelet().on(runtimeListedEvent())
  expect(actor.effectsOfType('setTimer')).toMatchObject([{ afterMs: 1_000 }])
  expect(getSpawnedAddresses(actor.on({ type: 'podWatch.due' }))).toEqual(['reflector/node-1/kubelet/pods'])
})

test('keeps the changes of containers only until the pods have workers', () => {
  const event = { type: 'runtime.podChanged', changed: { sandboxes: [], containers: [createContainerStatus()] } }
  const waiting = startKubelet().on({ type: 'runtime.listed', sandboxes: [createSandboxStatus()], containers: [] })
  expect(waiting.on(event).context.pods.runtimePods.values()).toMatchObject([{ containers: [{ id: 'c0' }] }])
  expect(startKubelet().on(runtimeListedEvent()).on(event).context.pods.runtimePods.size).toBe(0)
  expect(startServing().on(event).context.pods.runtimePods.size).toBe(0)
})

test('starts no pod until the sync loop resumes', () => {
  let actor = startServing().on({ type: 'syncLoop.suspended' })
  const manifest = {
    type: 'manifest.changed',
    key: 'default/static',
    pod: makePendingPod({}, { name: 'static', uid: 's' }),
  }
  for (const event of [podAddedEvent(), manifest, runtimeListedEvent()]) {
    actor = actor.on(event)
    expect(getSpawnedAddresses(actor)).toEqual([])
  }
  expect(getSpawnedAddresses(actor.on({ type: 'syncLoop.resumed' }))).toEqual(
    expect.arrayContaining(['pod-worker/node-1/default/web', 'pod-worker/node-1/default/static']),
  )
})

expectFullCoverage(kubeletMachine)
