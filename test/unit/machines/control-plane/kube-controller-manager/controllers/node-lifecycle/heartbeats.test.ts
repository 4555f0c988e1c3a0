import { expect, test } from 'vitest'
import {
  isHeartbeatOverdue,
  observeNodeHeartbeat,
} from '#machines/control-plane/kube-controller-manager/controllers/node-lifecycle/heartbeats'
import type { Lease } from '#protocol/objects'
import { makeNode, makeNodeWithoutConditions, makeObject, NOW_MS } from '#test/support/fixtures/controllers'

const lease = (renewTime: string) =>
  makeObject('coordination.k8s.io/v1', 'Lease', 'a', { spec: { renewTime } }) as unknown as Lease
const first = lease('2026-01-01T00:00:10.000000Z')

test('records the time at which a heartbeat is observed, not its own timestamp', () => {
  const heartbeat = observeNodeHeartbeat(undefined, makeNode('a'), first, { at: NOW_MS + 1_000, skewMs: 0 })
  expect(heartbeat.observedAt).toBe(NOW_MS + 1_000)
  expect(observeNodeHeartbeat(heartbeat, makeNode('a'), first, { at: NOW_MS + 6_000, skewMs: 0 })).toBe(heartbeat)
  expect(
    observeNodeHeartbeat(heartbeat, makeNode('a'), lease('2026-01-01T00:00:20.000000Z'), {
      at: NOW_MS + 6_000,
      skewMs: 0,
    }).observedAt,
  ).toBe(NOW_MS + 6_000)
  const older = observeNodeHeartbeat(heartbeat, makeNode('a'), lease('2026-01-01T00:00:05.000000Z'), {
    at: NOW_MS + 6_000,
    skewMs: 0,
  })
  expect(older).toBe(heartbeat)
})

test('a status update also counts as a heartbeat', () => {
  const heartbeat = observeNodeHeartbeat(undefined, makeNode('a'), undefined, { at: NOW_MS, skewMs: 0 })
  const conditions = [{ type: 'Ready', status: 'True', lastHeartbeatTime: '2026-01-01T00:00:30Z' }]
  expect(
    observeNodeHeartbeat(heartbeat, makeNode('a', 'True', { status: { conditions } }), undefined, {
      at: NOW_MS + 30_000,
      skewMs: 0,
    }).observedAt,
  ).toBe(NOW_MS + 30_000)
  expect(isHeartbeatOverdue(heartbeat, NOW_MS + 49_999)).toBe(false)
  expect(isHeartbeatOverdue(heartbeat, NOW_MS + 50_000)).toBe(true)
})

test('a node that never posted its status is overdue 60 s after creation', () => {
  const heartbeat = observeNodeHeartbeat(undefined, makeNodeWithoutConditions('a'), undefined, {
    at: NOW_MS + 3_000,
    skewMs: 0,
  })
  expect(heartbeat.observedAt).toBe(NOW_MS)
  expect([isHeartbeatOverdue(heartbeat, NOW_MS + 55_000), isHeartbeatOverdue(heartbeat, NOW_MS + 60_000)]).toEqual([
    false,
    true,
  ])
  const undated = makeObject('v1', 'Node', 'a', { metadata: { creationTimestamp: undefined } })
  expect(
    observeNodeHeartbeat(undefined, undated as ReturnType<typeof makeNode>, undefined, {
      at: NOW_MS + 3_000,
      skewMs: 0,
    }).observedAt,
  ).toBe(NOW_MS + 3_000)
})
