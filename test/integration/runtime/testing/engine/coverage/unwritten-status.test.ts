import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { listFindings, runOnFork, type Steps } from '../findings.ts'

const base = createCluster({ nodes: 1, images: [{ image: 'crashy', exitAfter: '30s', exitCode: 1 }] })
base.kubectl('run again --image=crashy')
base.kubectl('run once --image=crashy --restart=Never')
base.kubectl('run steady --image=nginx')
base.runUntil((c) => c.pods().every(({ ready }) => ready))

type Check = (cluster: Cluster) => boolean
const find = (body: Steps): string[] => listFindings(runOnFork(base, body))
const hasNoRestarts: Check = (c) => c.pods().every(({ restarts }) => restarts === 0)
const findListed = (c: Cluster, name: string) => c.pods().find((pod) => pod.name === name)
const readContainer = (c: Cluster) => c.get('pod', 'again')?.status?.containerStatuses?.[0]

const crashUnseen: Steps = (t) => [t.faults.stop('apiserver'), t.run('50s')]
const asserts =
  (check: Check): Steps =>
  (t) => [crashUnseen(t), t.assert(check(t.cluster))]
const watches =
  (check: Check): Steps =>
  (t) => {
    const handle = t.always('x', check)
    crashUnseen(t)
    handle.stop()
  }
const awaits =
  (check: Check): Steps =>
  (t) => [crashUnseen(t), t.runUntil(check)]

describe.each([
  ['an assertion', asserts],
  ['an always', watches],
  ['a runUntil', awaits],
])('while the API server is down, %s', (_, use) => {
  test.each<[string, Check]>([
    ['the restarts of listed pods', hasNoRestarts],
    ['the restarts of a named pod', (c) => c.pod('again').restarts === 0],
    ['a phase', (c) => c.pod('once').phase === 'Running'],
    ['a status text', (c) => findListed(c, 'once')?.statusText === 'Running'],
    ['the state of a container', (c) => c.pod('once').container('once')?.state?.running !== undefined],
    ['a container of a listed pod', (c) => findListed(c, 'again')?.container('again')?.restartCount === 0],
    ['a count in the object', (c) => readContainer(c)?.restartCount === 0],
    [
      'a condition in the object',
      (c) => c.get('pod', 'once')?.status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True',
    ],
  ])('that trusts %s is void', (_, check) => {
    expect(find(use(check))).toEqual(['inconclusive: stale-status'])
  })

  test.each<[string, Check]>([
    ['a pod that has not crashed', (c) => c.pod('steady').restarts === 0 && c.pod('steady').statusText === 'Running'],
    ['a phase that a restart leaves alone', (c) => c.pod('again').phase === 'Running'],
    ['a right field beside a wrong one', (c) => readContainer(c)?.name === 'again'],
    ['only the names and nodes', (c) => c.pods().every(({ name, nodeName }) => name !== '' && nodeName === 'node-1')],
  ])('that reads %s is right', (_, check) => {
    expect(find(use(check))).toEqual([])
  })

  test('that shows a frozen status, which then catches up, gets only a warning', () => {
    const findings = find((t) => {
      use(hasNoRestarts)(t)
      t.faults.start('apiserver')
      t.runUntil((c) => c.pod('again').restarts > 0)
    })
    expect(findings).toEqual(['warning: stale-status'])
  })
})

test('a condition that the actual value satisfies too is right', () => {
  expect(find(watches((c) => c.pod('again').restarts < 10))).toEqual([])
})

test('a status that the kubelet is about to write is not stale', () => {
  const findings = find((t) => {
    t.faults.stop('node-lifecycle-controller')
    t.runUntil((c) => c.pod('once').phase === 'Failed')
    t.assert(t.pod('steady').restarts === 0)
  })
  expect(findings).toEqual([])
})

test('the report gives both values', () => {
  const report = formatDiagnostics(runOnFork(base, asserts(hasNoRestarts)))
  expect(report).toContain('`restarts` of Pod/default/again is 0, but would be 1')
})
