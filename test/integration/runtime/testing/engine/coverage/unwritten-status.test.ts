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

test('the script sees no field that the stored status lacks', () => {
  let keys: unknown
  runOnFork(base, (t) => {
    crashUnseen(t)
    const status = t.get('pod', 'once')?.status ?? {}
    const state = status.containerStatuses?.[0]?.state ?? {}
    keys = [Reflect.ownKeys(state), 'terminated' in state, 'statusText' in status]
  })
  expect(keys).toEqual([['running'], false, false])
})

test('an always that trusts the absence of a field is void', () => {
  const isAlive: Check = (c) => c.get('pod', 'once')?.status?.containerStatuses?.[0]?.state?.terminated === undefined
  expect(find(watches(isAlive))).toEqual(['inconclusive: stale-status'])
})

const print = (pods: readonly { readonly restarts: number }[]) => pods.map(({ restarts }) => restarts)

test.each<[string, Check]>([
  ['a node', (c) => print(c.pods()) && c.node('node-1').ready],
  ['another field', (c) => print(c.pods()) && c.pod('steady').nodeName === 'node-1'],
  ['another pod', (c) => print([c.pod('again')]) && c.pod('steady').restarts === 0],
  [
    'a right item of the same list',
    (c) => {
      const pods = c.pods()
      print(pods)
      return pods.find(({ name }) => name === 'once')?.restarts === 0
    },
  ],
])('a wrong value that may only have been printed before an assertion on %s gets a warning', (_, check) => {
  expect(find(asserts(check))).toEqual(['warning: stale-status'])
})

test('a wrong value that is printed before an assertion on traffic gets a warning', () => {
  const findings = find((t) => {
    t.kubectl('expose pod steady --port=80')
    t.run('2s')
    const requests = t.traffic('http://steady', { perSecond: 1 })
    crashUnseen(t)
    print(t.pods())
    t.assert.equal(requests.failed, 0)
  })
  expect(findings).toEqual(['warning: stale-status'])
})
