import { expect, test } from 'vitest'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { checkLeaderAppendOnly, findRaftViolations } from '#machines/control-plane/etcd/invariants'
import { appendLogEntries, createRaftLog, truncateLog } from '#machines/control-plane/etcd/raft/log'
import { EtcdTestCluster, putRequest } from '#test/support/etcd/test-cluster'

const healthyContexts = (): readonly EtcdMemberContext[] => {
  const cluster = new EtcdTestCluster(3)
  cluster.run(3_000)
  cluster.reply(cluster.leader, putRequest('a'))
  cluster.run(500)
  return cluster.names.map((name) => cluster.context(name))
}
const violationsAfter = (
  change: (context: EtcdMemberContext, i: number) => Partial<EtcdMemberContext>,
): readonly string[] =>
  findRaftViolations(healthyContexts().map((context, i) => ({ ...context, ...change(context, i) })))

test('reports no violations in a healthy cluster', () => expect(findRaftViolations(healthyContexts())).toEqual([]))

test('detects two leaders in one term', () => {
  expect(violationsAfter(({ self }) => ({ lead: self })).join()).toContain('election safety')
})

test('detects logs that differ before a matching entry', () => {
  const errors = violationsAfter(({ log, term }, i) => {
    if (i !== 0) return {}
    const last = { index: log.last.index, term, data: undefined }
    const other = { index: log.last.index - 1, term: term - 1, data: undefined }
    return { log: appendLogEntries(truncateLog(log, log.last.index - 2), [other, last]) }
  })
  expect(errors.join()).toContain('log matching')
})

test('detects a leader that lacks applied entries or truncates its log', () => {
  const truncateLeaderLog = ({ self, lead, log }: EtcdMemberContext): Partial<EtcdMemberContext> =>
    self === lead ? { log: truncateLog(log, log.last.index - 1), applied: 0, stable: 0 } : {}
  expect(violationsAfter(truncateLeaderLog).join()).toContain('leader completeness')
  const leader = healthyContexts().find(({ self, lead }) => self === lead) as EtcdMemberContext
  expect(checkLeaderAppendOnly(leader, leader)).toEqual([])
  expect(checkLeaderAppendOnly(leader, { ...leader, ...truncateLeaderLog(leader) }).join()).toContain(
    'leader append-only',
  )
  expect(checkLeaderAppendOnly(leader, { ...leader, lead: '' })).toEqual([])
})

test('detects different entries applied at the same index', () => {
  const other = violationsAfter(({ log, applied }, i) => {
    if (i !== 0) return {}
    const entry = { index: applied, term: 9, data: undefined }
    return { log: appendLogEntries(truncateLog(log, applied - 1), [entry]) }
  })
  expect(other.join()).toContain('state machine safety')
})

test('detects a member that applied uncommitted entries', () => {
  expect(violationsAfter(() => ({ commit: 0 })).join()).toContain('order')
  expect(violationsAfter(() => ({ log: createRaftLog() })).join()).toContain('order')
})
