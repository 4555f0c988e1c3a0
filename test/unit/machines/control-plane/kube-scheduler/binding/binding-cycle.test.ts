import { describe, expect, test } from 'vitest'
import { bindingCycleMachine } from '#machines/control-plane/kube-scheduler/binding/binding-cycle'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const input = {
  pod: makePodWithRequests('web'),
  key: 'default/web',
  node: 'node-1',
  scheduler: 'scheduler/cp',
  apiserver: 'kube-apiserver/cp',
  user: { name: 'system:kube-scheduler', groups: [] },
  recorder: 'event-recorder/cp/kube-scheduler',
  waitMs: 20,
}
const startBinding = () =>
  startMachine(bindingCycleMachine, input, 'binding-cycle/cp/default/web').after('client rate limit')
const apiResponse = (code: number) => ({ type: 'api.response', code })
const callLost = (channel: string) => ({ type: 'call.lost', channel, reason: 'reset' })
const conflict = {
  type: 'api.response',
  code: 409,
  status: {
    message: 'Operation cannot be fulfilled on pods/binding "web": pod web is already assigned to node "node-2"',
  },
}

describe('the binding cycle', () => {
  test('waits for the rate limiter, then creates the Binding', () => {
    expect(startMachine(bindingCycleMachine, input).state).toBe('waitingForRateLimiter')
    expect(startMachine(bindingCycleMachine, { ...input, waitMs: 0 }).state).toBe('binding')
    expect(startBinding().effectsOfType('call')[0]).toMatchObject({
      to: 'kube-apiserver/cp',
      event: {
        verb: 'create',
        resource: 'pods',
        subresource: 'binding',
        namespace: 'default',
        name: 'web',
        body: { kind: 'Binding', metadata: { uid: 'uid-web' }, target: { kind: 'Node', name: 'node-1' } },
      },
    })
  })
  test('notifies the scheduler and emits a Scheduled event on success', () => {
    const bound = startBinding().on(apiResponse(201))
    expect([bound.state, bound.done]).toEqual(['bound', true])
    expect(bound.effectsOfType('send').map(({ event }) => event)).toMatchObject([
      { type: 'binding.finished', key: 'default/web', uid: 'uid-web', bound: true },
      { reason: 'Scheduled', message: 'Successfully assigned default/web to node-1' },
    ])
  })
  test('reports the error when the API server rejects the Binding', () => {
    const rejected = startBinding().on(conflict)
    expect(rejected.state).toBe('reportingFailure')
    expect(rejected.effectsOfType('send').map(({ event }) => event)).toMatchObject([
      { type: 'binding.finished', bound: false },
      { reason: 'FailedScheduling', message: `running Bind plugin "DefaultBinder": ${conflict.status.message}` },
    ])
    expect(rejected.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'patch', subresource: 'status' })
    expect(rejected.context.failure.reason).toBe('SchedulerError')
  })
  test('fails on a timeout or a lost connection', () => {
    expect(startBinding().after('request timeout').context.failure.message).toMatch(/context deadline exceeded/)
    const broken = startBinding().on(callLost('binding'))
    expect(broken.context.failure.message).toMatch(/connection reset/)
  })
  test('ends whether or not the condition could be written', () => {
    const rejected = startBinding().on(apiResponse(500))
    expect(rejected.on(apiResponse(200)).state).toBe('failed')
    expect(rejected.on(callLost('condition')).state).toBe('failed')
    expect(rejected.after('request timeout').state).toBe('failed')
  })
})

describe('volumes', () => {
  const meta = (name: string, resourceVersion: string, annotations: object = {}) => ({
    name,
    namespace: 'default',
    uid: name,
    resourceVersion,
    annotations,
  })
  const claimRef = { name: 'old', namespace: 'default', uid: 'old' }
  const volume = { kind: 'PersistentVolume', metadata: { name: 'pv', resourceVersion: '1' }, spec: { claimRef } }
  const bound = { 'pv.kubernetes.io/bind-completed': 'yes' }
  const selectedNodeAnnotation = { 'volume.kubernetes.io/selected-node': 'node-1' }
  const claim = { kind: 'PersistentVolumeClaim', metadata: meta('new', '1', selectedNodeAnnotation), spec: {} }
  const writes = { volumes: [volume], claims: [claim] }
  const startVolumeUpdates = (overrides: object = {}) =>
    startMachine(bindingCycleMachine, { ...input, writes, ...overrides }, 'binding-cycle/cp/default/web')
  const updateResponse = (object: object, resourceVersion: string) => ({
    type: 'api.response',
    code: 200,
    object: { ...object, metadata: { ...(object as typeof claim).metadata, resourceVersion } },
  })
  const startWaiting = (overrides: object = {}) =>
    startVolumeUpdates(overrides).on(updateResponse(volume, '7')).on(updateResponse(claim, '8'))
  const startPolling = (overrides: object = {}) => startWaiting(overrides).after('volume poll interval')
  const old = { kind: 'PersistentVolumeClaim', metadata: meta('old', '9', bound), spec: { volumeName: 'pv' } }
  const provisionedClaim = {
    kind: 'PersistentVolumeClaim',
    metadata: meta('new', '9', { ...selectedNodeAnnotation, ...bound }),
    spec: { volumeName: 'x' },
  }
  const volumeStatus = (overrides: object = {}) => ({
    type: 'volumes.response',
    claims: [old, provisionedClaim],
    volumes: [
      { ...volume, metadata: { name: 'pv', resourceVersion: '7' } },
      { metadata: { name: 'x' }, spec: {} },
    ],
    node: { name: 'node-1', labels: {} },
    podExists: true,
    ...overrides,
  })

  test('are updated sequentially, PVs before PVCs', () => {
    expect(startVolumeUpdates().effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'update',
      resource: 'persistentvolumes',
      name: 'pv',
    })
    const second = startVolumeUpdates().on(updateResponse(volume, '7'))
    expect(second.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'update',
      resource: 'persistentvolumeclaims',
      name: 'new',
    })
    expect(second.on(updateResponse(claim, '8')).state).toBe('preBinding.waitingForVolumes')
  })
  test('are polled until they are bound', () => {
    expect(startPolling().effectsOfType('call')[0]).toMatchObject({
      to: 'scheduler/cp',
      event: { type: 'volumes.request', volumes: ['pv'], claims: ['default/old', 'default/new'], key: 'default/web' },
    })
    const unbound = { ...provisionedClaim, spec: {} }
    expect(startPolling().on(volumeStatus({ claims: [old, unbound] })).state).toBe('preBinding.waitingForVolumes')
    expect(startPolling().on(volumeStatus()).state).toBe('waitingForRateLimiter')
  })
  test('fail the binding cycle if they are not bound in time', () => {
    const unbound = volumeStatus({ claims: [old, { ...provisionedClaim, spec: {} }] })
    const late = startPolling({ bindTimeoutMs: 0 }).on(unbound)
    expect([late.state, late.context.failure.message]).toEqual([
      'reportingFailure',
      'running PreBind plugin "VolumeBinding": binding volumes: context deadline exceeded',
    ])
    expect(startPolling().on(volumeStatus({ podExists: false })).context.failure.message).toBe(
      'running PreBind plugin "VolumeBinding": binding volumes: pod does not exist any more: pod "web" not found',
    )
  })
  test('fail the binding cycle if an update or poll fails', () => {
    const message = (actor: ReturnType<typeof startVolumeUpdates>) =>
      actor.context.failure.message.split(': ').slice(1).join(': ')
    expect(message(startVolumeUpdates().on(conflict))).toBe(conflict.status.message)
    expect(message(startVolumeUpdates().on(apiResponse(500)))).toBe('code 500')
    expect(message(startVolumeUpdates().on(callLost('volume')))).toBe('connection reset')
    expect(message(startVolumeUpdates().after('request timeout'))).toBe('context deadline exceeded')
    expect(message(startPolling().on(callLost('volumes')))).toBe('connection reset')
  })
})

describe('waiting on permit', () => {
  const START = 86_400_000
  const permits = ['one', 'two'].map((plugin, i) => ({ plugin, timeoutMs: 1_000, until: START + (i + 1) * 1_000 }))
  const startWaiting = () => startMachine(bindingCycleMachine, { ...input, permits }, 'binding-cycle/cp/default/web')
  const allowed = (plugin: string) => ({ type: 'permit.allowed', plugin })
  const message = (actor: ReturnType<typeof startWaiting>) => actor.context.failure.message

  test('continues until all plugins allow the pod', () => {
    const partlyAllowed = startWaiting().on(allowed('two'))
    expect([startWaiting().state, partlyAllowed.state]).toEqual(['waitingOnPermit', 'waitingOnPermit'])
    expect(partlyAllowed.on(allowed('one')).state).toBe('waitingForRateLimiter')
  })
  test('fails when a plugin rejects the pod or times out', () => {
    const rejected = startWaiting().on({ type: 'permit.rejected', plugin: 'one', message: 'the gang fell apart' })
    expect([rejected.state, message(rejected)]).toEqual([
      'reportingFailure',
      '0/1 nodes are available: 1 the gang fell apart.',
    ])
    expect(rejected.context.failure.reason).toBe('Unschedulable')
    expect(rejected.effectsOfType('send')[0]?.event).toMatchObject({ bound: false, rejectedBy: ['Extender'] })
    expect(message(startWaiting().after('permit timeout', { at: START + 1_000 }))).toBe(
      '0/1 nodes are available: 1 rejected due to timeout after waiting 1s at plugin one.',
    )
  })
})

describe('a binding extender', () => {
  const binder = { urlPrefix: 'http://outside', bindVerb: 'bind', httpTimeoutMs: 5_000 }
  const startExtenderBinding = () =>
    startMachine(bindingCycleMachine, { ...input, binder }, 'binding-cycle/cp/default/web')
  const extenderResponse = (body: object) => ({ type: 'extender.response', code: 200, body })

  test('is called instead of the API server', () => {
    expect(startExtenderBinding().effectsOfType('call')[0]).toMatchObject({
      to: 'extender/workstation/outside',
      event: { url: 'http://outside/bind', body: { PodName: 'web', Node: 'node-1' } },
    })
    expect(startExtenderBinding().on(extenderResponse({})).state).toBe('bound')
  })
  test('fails the binding cycle on an error, a lost connection or a timeout', () => {
    expect(startExtenderBinding().on(extenderResponse({ Error: 'taken' })).context.failure.message).toBe('taken')
    expect(startExtenderBinding().on(callLost('extender')).state).toBe('reportingFailure')
    expect(startExtenderBinding().after('extender timeout').state).toBe('reportingFailure')
  })
})

expectFullCoverage(bindingCycleMachine)
