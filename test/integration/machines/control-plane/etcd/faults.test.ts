/**
 * Injects crashes, power losses, pauses and partitions (including one-way ones) while clients read and write. Raft's
 * invariants must hold after every step, and the revisions in the responses must agree with real-time order.
 */

import { expect, test } from 'vitest'
import { deriveRandom } from '#actor-model/contract'
import type { EtcdResponse, RangeReply } from '#protocol/etcd'
import { EtcdTestCluster, putRequest, rangeRequest } from '#test/support/etcd/test-cluster'
import { sampleRows } from '#test/support/soak'

interface ClientRequest {
  readonly call: number
  readonly at: number
  readonly value: number | undefined
}

const seeds = sampleRows(
  Array.from({ length: 15 }, (_, i) => i + 1),
  3,
)

test.each([3, 5])('%i members stay linearizable under faults', (count) => {
  for (const seed of seeds) {
    const cluster = new EtcdTestCluster(count, seed)
    cluster.run(2_500)
    const requests = runWithFaults(cluster, seed)
    recoverCluster(cluster)
    expect(findOrderViolations(cluster, requests), `seed ${seed}`).toEqual([])
  }
})

/** Runs forty rounds of about half a second. Each injects or heals a fault and sends requests to random members. */
function runWithFaults(cluster: EtcdTestCluster, seed: number): readonly ClientRequest[] {
  const requests: ClientRequest[] = []
  const pick = (round: number, label: string): number => deriveRandom(seed, label, round)
  const pickMember = (round: number, label: string): string =>
    cluster.names[pick(round, label) % cluster.names.length] as string
  for (let round = 0; round < 40; round++) {
    injectFault(cluster, pick(round, 'fault') % 8, pickMember(round, 'victim'), pickMember(round, 'other'))
    for (let i = 0; i < 4; i++) {
      const name = pickMember(round * 10 + i, 'member')
      const value = pick(round * 10 + i, 'kind') % 3 === 0 ? undefined : round * 10 + i
      if (cluster.state(name) === 'dead') continue
      requests.push({
        call: cluster.request(name, value === undefined ? rangeRequest('k') : putRequest('k', value)),
        at: cluster.now,
        value,
      })
      cluster.run(pick(round * 10 + i, 'rest') % 250)
    }
  }
  return requests
}

function injectFault(cluster: EtcdTestCluster, fault: number, victim: string, other: string): void {
  const dead = cluster.names.filter((name) => cluster.state(name) === 'dead')
  const spare = Math.ceil(cluster.names.length / 2) - 1
  if (fault === 0 && dead.length < spare && cluster.state(victim) !== 'dead')
    cluster.kill(victim, deriveRandom(cluster.now, 'power') % 2 === 0)
  else if (fault <= 2 && dead[0] !== undefined) cluster.boot(dead[0])
  else if (fault === 3 && victim !== other) cluster.partition(victim, other)
  else if (fault === 4) cluster.pause(victim, 1_700)
  else if (fault === 5 && victim !== other) {
    for (const name of cluster.names) {
      if (name === victim) continue
      cluster.partition(victim, name)
      cluster.partition(name, victim)
    }
  } else if (fault >= 6) cluster.heal()
}

function recoverCluster(cluster: EtcdTestCluster): void {
  cluster.heal()
  for (const name of cluster.names) if (cluster.state(name) === 'dead') cluster.boot(name)
  cluster.run(12_000)
  cluster.reply(cluster.names[0] as string, rangeRequest('k'))
  cluster.run(500)
  const replicas = cluster.names.map((name) => cluster.context(name).replica.store.revision)
  expect(new Set(replicas).size).toBe(1)
}

/**
 * An operation that starts after another has finished must not have a lower revision; a write must have a higher one.
 */
function findOrderViolations(cluster: EtcdTestCluster, requests: readonly ClientRequest[]): readonly string[] {
  const completed = requests.flatMap(({ call, at, value }) => {
    const answer = cluster.responses.get(call)
    const end = cluster.respondedAt.get(call)
    if (answer?.type !== 'etcd.response' || end === undefined) return []
    return [{ at, end, value, answer }]
  })
  return completed.flatMap((operation) => [
    ...findValueMismatch(cluster, operation),
    ...completed
      .filter((other) => operation.end < other.at)
      .filter(({ answer, value }) => answer.revision < operation.answer.revision + (value === undefined ? 0 : 1))
      .map(
        (other) =>
          `${operation.value}@${operation.answer.revision} ended before ${other.value}@${other.answer.revision} began`,
      ),
  ])
}

/** A read must return the last write up to its revision, and an acknowledged write must not be lost. */
function findValueMismatch(
  cluster: EtcdTestCluster,
  { value, answer }: { value: number | undefined; answer: EtcdResponse },
) {
  const { changes } = cluster.context(cluster.names[0] as string).replica.store
  let stored: unknown
  changes.range(0, (entry) => {
    if (entry.revision <= answer.revision) stored = entry.changes[0]?.kv.value
    return entry.revision <= answer.revision
  })
  const observed = value ?? (answer.reply as RangeReply).kvs[0]?.value
  return observed === stored
    ? []
    : [`revision ${answer.revision} holds ${String(stored)}, but the client observed ${String(observed)}`]
}
