import { expect, test } from 'vitest'
import { type HookPod, hasHitPod } from '#runtime/cluster/helm/hook-faults'
import type { Fault } from '#runtime/faults/kinds'

const POD: HookPod = { key: 'default/hook', node: 'node-1', zone: 'a', failedConnections: [] }
const ELSEWHERE = { node: 'node-2', zone: 'b' }
const CUT_OFF = { failedConnections: [{}] }
const hits = (fault: Fault, pod: Partial<HookPod> = {}, pods?: string[]) =>
  hasHitPod({ id: 1, fault, pods }, { ...POD, ...pod })

test.each<Fault>([
  { kind: 'power', host: 'node-1' },
  { kind: 'shutdown', host: 'node-1' },
  { kind: 'consume-memory', host: 'node-1', quantity: '7Gi' },
  { kind: 'consume-disk', host: 'node-1', quantity: '7Gi' },
  { kind: 'stop-instance', node: 'node-1' },
  { kind: 'delete-instance', node: 'node-1' },
  { kind: 'interrupt-spot', node: 'node-1' },
  { kind: 'zone-outage', zone: 'a' },
])('$kind hits only the pods of its nodes', (fault) => {
  expect([hits(fault), hits(fault, ELSEWHERE)]).toEqual([true, false])
})

test.each<Fault>([
  { kind: 'partition', from: 'node-1', to: 'cp-1' },
  { kind: 'reset', from: 'cp-1', to: 'node-1' },
  { kind: 'delay', from: 'node-1', to: 'cp-1', latency: '5s' },
])('$kind hits only a pod at one of its ends whose connection has failed', (fault) => {
  expect([hits(fault, CUT_OFF), hits(fault), hits(fault, { ...CUT_OFF, ...ELSEWHERE })]).toEqual([true, false, false])
})

test('a partition from all other hosts has an end at every node', () => {
  expect(hits({ kind: 'partition', from: 'cp-1' }, CUT_OFF)).toBe(true)
})

test('a fault in pods hits those that it has chosen, and the clients whose connections it has failed', () => {
  const fault: Fault = { kind: 'partition', pods: 'app=any' }
  expect(hits(fault, {}, ['default/pod/hook'])).toBe(true)
  expect(hits(fault, { failedConnections: [{}, { faultId: 1 }] }, ['default/pod/db'])).toBe(true)
  expect(hits(fault, { failedConnections: [{ faultId: 2 }] }, ['default/pod/db'])).toBe(false)
})

test('a fault that leaves the pods of a node running hits none', () => {
  expect(hits({ kind: 'slow-disk', host: 'node-1', latency: '1s' }, CUT_OFF)).toBe(false)
})
