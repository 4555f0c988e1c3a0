import { expect, test } from 'vitest'
import { housekeeping, setTimer } from '#actor-model/contract'
import { buildNodeConditions } from '#machines/node/kubelet/node/node-object'
import { nodeStatusMachine } from '#machines/node/kubelet/node-status'
import {
  apiFailure,
  apiSuccess,
  callLostEvent,
  criFailure,
  criResponse,
  KUBELET_DEPENDENCIES,
  NGINX_IMAGE,
  START_TIME_MS,
} from '#test/support/fixtures/kubelet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const KUBELET = {
  node: 'node-1',
  apiserver: KUBELET_DEPENDENCIES.apiserver,
  runtime: KUBELET_DEPENDENCIES.runtime,
  hostIP: KUBELET_DEPENDENCIES.hostIP,
  capacity: { cpu: '4', memory: '8Gi', pods: '110' },
  labels: {},
  taints: [],
}
const startNodeStatus = (problems: readonly string[] = []) =>
  startMachine(
    nodeStatusMachine,
    {
      kubelet: KUBELET,
      user: KUBELET_DEPENDENCIES.user,
      recorder: KUBELET_DEPENDENCIES.recorder,
      ids: { bootID: 'b', machineID: 'm', systemUUID: 's' },
      conditions: buildNodeConditions(['not yet'], [], START_TIME_MS),
      problems,
      since: START_TIME_MS - 12_000,
    },
    'node-status/node-1',
  )
const startReporting = () => startNodeStatus().on(criResponse({ images: [NGINX_IMAGE] }))
const readinessEvent = (...problems: string[]) => ({ type: 'runtime.readiness', problems })

test('reports a ready node immediately, with its images', () => {
  const actor = startReporting()
  expect(actor.effectsOfType('call')).toMatchObject([
    {
      event: {
        verb: 'patch',
        subresource: 'status',
        body: { status: { images: [{ names: [NGINX_IMAGE.imageRef, NGINX_IMAGE.repoTags[0]], sizeBytes: 1_000 }] } },
      },
    },
  ])
  const done = actor.on(apiSuccess({}))
  expect(done.state).toBe('upToDate.imagesCurrent')
  expect(done.effectsOfType('send')).toMatchObject([
    { event: { reason: 'NodeReady', message: 'Node node-1 status is now: NodeReady' } },
  ])
})

test('delays the first report until the node is ready or the first sync is due', () => {
  const actor = startNodeStatus(['network not ready'])
  expect(actor.state).toBe('starting')
  expect(actor.on(readinessEvent()).state).toBe('listingImages')
  expect(actor.after('next status sync').state).toBe('listingImages')
})

test('reports the status even if ListImages fails', () => {
  for (const actor of [
    startNodeStatus().on(criFailure('x')),
    startNodeStatus().on(callLostEvent('images')),
    startNodeStatus().after('runtime request timeout'),
  ]) {
    expect(actor.state).toBe('reporting')
  }
})

test('reports a readiness change at the next sync and ignores unchanged readiness', () => {
  const current = startReporting().on(apiSuccess({}))
  expect(current.on(readinessEvent()).state).toBe('upToDate.imagesCurrent')
  const stale = current.on(readinessEvent('container runtime is down'))
  expect(stale.state).toBe('stale')
  const patching = stale.after('next status sync', { at: START_TIME_MS + 10_000 })
  expect(patching.state).toBe('reporting')
  expect(patching.on(apiSuccess({})).effectsOfType('send')).toMatchObject([{ event: { reason: 'NodeNotReady' } }])
})

test('refreshes images every 30 s and reports changes at the following sync', () => {
  const current = startReporting().on(apiSuccess({}))
  const changed = current.on({ type: 'images.changed' }, { at: START_TIME_MS + 1_000 })
  expect(changed.effects).toEqual([housekeeping(setTimer('images', 17_000, { type: 'images.outdated' }))])
  expect(changed.state).toBe('upToDate.imagesCurrent')
  const syncing = changed
    .on({ type: 'images.outdated' })
    .after('next sync of the images', { at: START_TIME_MS + 20_000 })
  expect(syncing.state).toBe('listingImages')
  expect(syncing.on(criResponse({ images: [] })).state).toBe('reporting')
  expect(syncing.on(criResponse({ images: [NGINX_IMAGE] })).state).toBe('upToDate.imagesCurrent')
})

test('reports an unchanged status every five minutes', () => {
  expect(startReporting().on(apiSuccess({})).after('next periodic report').state).toBe('reporting')
})

test('corrects Unknown conditions at the next sync and records NodeReady', () => {
  const conditions = buildNodeConditions([], [], START_TIME_MS).map((condition) => ({
    ...condition,
    status: 'Unknown',
  }))
  const markedUnknown = startReporting()
    .on(apiSuccess({}))
    .on({ type: 'node.statusOverwritten', conditions, advertised: {} })
  expect(markedUnknown.state).toBe('stale')
  const patching = markedUnknown.after('next status sync', { at: START_TIME_MS + 10_000 })
  expect(patching.state).toBe('reporting')
  const done = patching.on(apiSuccess({}))
  expect(done.effectsOfType('send')).toMatchObject([{ event: { reason: 'NodeReady' } }])
  expect(done.context.conditions.every(({ lastTransitionTime }) => lastTransitionTime !== undefined)).toBe(true)
})

test('waits for the next sync after five failed attempts', () => {
  for (const event of [apiFailure(500, 'InternalError'), callLostEvent('status')]) {
    let actor = startReporting()
    for (let i = 1; i < 5; i++) actor = actor.on(event)
    expect(actor.state).toBe('reporting')
    expect(actor.on(event).state).toBe('stale')
  }
  let actor = startReporting()
  for (let i = 1; i < 5; i++) actor = actor.after('request timeout')
  expect(actor.after('request timeout').state).toBe('stale')
})

test('reports pressure at the next sync, and a shutdown at once', () => {
  const actor = startReporting()
    .on(apiSuccess({}))
    .on({ type: 'node.pressureChanged', pressure: ['DiskPressure'] })
  expect(actor.state).toBe('stale')
  expect(actor.on({ type: 'node.shutdown' }).on(apiSuccess({})).effectsOfType('send')).toMatchObject([
    { event: { reason: 'NodeHasDiskPressure' } },
    { event: { reason: 'NodeNotReady' } },
  ])
})

test('reports a volume as in use until its last user releases it, and clears leftovers after a restart', () => {
  const idle = startReporting().on(apiSuccess({}))
  const use = (actor: typeof idle, from: string, volume?: string) =>
    actor.on({ type: 'volume.inUse', volume }, { from })
  const shared = use(use(idle, 'a', 'disk'), 'b', 'disk')
  for (const [actor, volumes] of [
    [shared, ['disk']],
    [use(shared, 'a'), ['disk']],
    [use(use(shared, 'a'), 'b'), []],
    [idle.on({ type: 'volumes.reconstructed' }), []],
  ] as const)
    expect(actor.after('next status sync').effectsOfType('call')[0]).toHaveProperty(
      'event.body.status.volumesInUse',
      volumes,
    )
})

test('a change of the status during the wait for a sync of the images is reported by an ordinary timer', () => {
  const waiting = startReporting().on(apiSuccess({})).on({ type: 'images.outdated' })
  expect(waiting.state).toBe('upToDate.imagesStale')
  expect(waiting.on(readinessEvent('down')).state).toBe('stale')
})

test('a runtime that hangs delays the report, and the next period starts after it', () => {
  const late = { at: START_TIME_MS + 65_000 }
  const blocked = startReporting()
    .on(apiSuccess({}))
    .on({ type: 'runtime.stalled' })
    .after('next sync of the images')
    .on(readinessEvent('down'))
  expect(blocked.state).toBe('listingImages')
  const reported = blocked
    .on(criResponse({ images: [NGINX_IMAGE] }), late)
    .on(readinessEvent(), late)
    .on(apiSuccess({}), late)
  expect(reported.effectsOfType('send')).toMatchObject([{ event: { reason: 'NodeNotReady' } }])
  expect(reported.effectsOfType('setTimer').at(-1)?.afterMs).toBeGreaterThanOrEqual(10_000)
})

expectFullCoverage(nodeStatusMachine)
