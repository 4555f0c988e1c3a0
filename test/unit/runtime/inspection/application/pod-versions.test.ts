import { expect, test } from 'vitest'
import type { ResourceInfo } from '#api/schema/schema'
import { findPodVersion } from '#runtime/inspection/application/pod-versions'
import { ClusterTrace, type TraceStep } from '#runtime/inspection/trace/trace'

const RESOURCES = { CronJob: 'cronjobs.batch', Job: 'jobs.batch', Pod: 'pods', StatefulSet: 'statefulsets.apps' }
type Kind = keyof typeof RESOURCES

/** A trace with one write in each step. */
class TestTrace extends ClusterTrace {
  /** Without `metadata`, the write is a deletion. */
  write(kind: Kind, name: string, metadata?: object, spec: object = {}): this {
    const key = `${RESOURCES[kind]}/default/${name}`
    const step = this.steps.push({} as TraceStep) - 1
    const json = JSON.stringify({ kind, metadata: { name, namespace: 'default', ...metadata }, spec })
    const revision = { key, revision: step, step, cause: -1, ...(metadata && { json }) }
    this.resources.set(RESOURCES[kind], { name: RESOURCES[kind], kind } as ResourceInfo)
    this.addRevision(revision)
    return this
  }

  listVersions(): string {
    const keys = [...this.objects.keys()].filter((key) => key.startsWith('pods/'))
    return keys.map((key) => findPodVersion(this, key, Infinity) ?? '-').join('')
  }
}

const ownedBy = (kind: Kind, name: string) => ({ ownerReferences: [{ kind, name, controller: true }] })
const withHash = (hash: string) => ({ uid: hash, labels: { 'controller-revision-hash': hash } })
const replica = (hash: string, owner = 'db') => ({ ...withHash(hash), ...ownedBy('StatefulSet', owner) })
const createTrace = () => new TestTrace().write('StatefulSet', 'db', {}).write('Pod', 'db-0', replica('x'))

test('each workload has its own letters', () => {
  const trace = createTrace().write('StatefulSet', 'mq', {}).write('Pod', 'mq-0', replica('y', 'mq'))
  expect(trace.listVersions()).toBe('--')
  expect(trace.write('Pod', 'mq-1', replica('x', 'mq')).listVersions()).toBe('-AB')
})

test('an orphan gets a letter when a growing trace shows its adoption', () => {
  const trace = createTrace().write('Pod', 'db-1', withHash('y'))
  expect(trace.listVersions()).toBe('--')
  expect(trace.write('Pod', 'db-1', replica('y')).listVersions()).toBe('AB')
})

test('pods of one name are told apart by the step or the UID', () => {
  const trace = createTrace().write('Pod', 'db-1', replica('y')).write('Pod', 'db-0').write('Pod', 'db-0', replica('z'))
  const find = (step: number, uid?: string) => findPodVersion(trace, 'pods/default/db-0', step, uid)
  expect([find(0), find(3), find(4), find(4, 'x'), find(4, 'z')]).toEqual([undefined, 'A', 'C', 'A', 'C'])
})

test.each<[{ labels?: object; annotations?: object; spec?: object }, string]>([
  [{}, '---'],
  [{ spec: { hostname: 'a' } }, 'ABA'],
  [{ annotations: { checksum: 'a' } }, 'ABA'],
  [{ labels: { 'my-job-name': 'a' } }, 'ABA'],
  [{ labels: { 'job-name-prefix': 'a' } }, 'ABA'],
])('if the second Job of a CronJob differs by %j, the letters are %s', (difference, letters) => {
  const trace = new TestTrace().write('CronJob', 'backup', {})
  for (const [i, { labels, annotations, spec }] of [{}, difference, {}].entries()) {
    const name = `backup-${i}`
    const metadata = {
      annotations,
      labels: { ...labels, 'job-name': name, 'batch.kubernetes.io/controller-uid': name },
    }
    trace.write('Job', name, ownedBy('CronJob', 'backup'), { template: { metadata, spec } })
    trace.write('Pod', name, ownedBy('Job', name))
  }
  expect(trace.listVersions()).toBe(letters)
})
