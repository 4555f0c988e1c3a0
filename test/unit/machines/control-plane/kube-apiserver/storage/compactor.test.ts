import { expect, test } from 'vitest'
import { etcdCompactorMachine } from '#machines/control-plane/kube-apiserver/storage/compactor'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const startCompactor = () => startMachine(etcdCompactorMachine, { etcd: ['etcd/cp-1', 'etcd/cp-2'] })
const roundWon = (revision: number) => ({ type: 'etcd.response', revision, reply: { succeeded: true, replies: [{}] } })
const callLost = { type: 'call.lost', channel: 'etcd', reason: 'reset' }
const compactedError = {
  type: 'etcd.failed',
  code: 11,
  error: 'etcdserver: mvcc: required revision has been compacted',
}
const kv = { key: 'compact_rev_key', value: '50', createRevision: 5, modRevision: 60, version: 4 }
const roundLost = {
  type: 'etcd.response',
  revision: 70,
  reply: { succeeded: false, replies: [{ kvs: [kv], count: 1, more: false }] },
}

test('each round compacts up to the revision of the previous round', () => {
  const first = startCompactor().after('compaction interval').on(roundWon(100))
  expect(first.state).toBe('idle')
  const second = first.after('compaction interval')
  expect(second.effectsOfType('call')[0]?.event).toMatchObject({ compare: [{ target: 'version', than: 1 }] })
  const compacting = second.on(roundWon(200))
  expect(compacting.effectsOfType('call')[0]?.event).toEqual({ type: 'etcd.Compact', revision: 100 })
  expect(compacting.on({ type: 'etcd.response', revision: 200, reply: {} }).state).toBe('idle')
  expect(compacting.on(compactedError).state).toBe('idle')
  expect(compacting.on(callLost).state).toBe('idle')
  expect(compacting.after('request timeout').state).toBe('idle')
})

test('a server that loses the round stores the latest key version and does not compact', () => {
  const learned = startCompactor().after('compaction interval').on(roundLost)
  expect(learned.context).toMatchObject({ version: 4, revision: 70 })
  expect(learned.after('compaction interval').effectsOfType('call')[0]?.event).toMatchObject({ compare: [{ than: 4 }] })
})

test('switches to the next etcd member after a lost connection', () => {
  const claiming = startCompactor().after('compaction interval')
  expect(claiming.on(callLost).after('compaction interval').effectsOfType('call')[0]?.to).toBe('etcd/cp-2')
  expect(claiming.on(compactedError).state).toBe('idle')
  expect(claiming.after('request timeout').state).toBe('idle')
})

expectFullCoverage(etcdCompactorMachine)
