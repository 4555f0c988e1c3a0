import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { describeWrite } from '#runtime/inspection/changes/describe-write'
import { joinLabels } from '#runtime/inspection/changes/edits'
import { listRedactedFields } from '#runtime/inspection/changes/redacted-fields'
import { TemplateHistory } from '#runtime/inspection/changes/rollbacks'
import { formatCounts } from '#runtime/inspection/pictures/rows/sentences'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'

const create = (kind: string, fields: object) => ({ apiVersion: 'v1', kind, metadata: {}, ...fields }) as ApiObject
const custom = (spec: object) => create('Cache', { spec })
const withMetadata = (metadata: object) => create('Cache', { metadata })
const deployment = (container: object, spec = {}) =>
  create('Deployment', { spec: { ...spec, template: { spec: { containers: [{ name: 'app', ...container }] } } } })
const withVariable = (value: string) => deployment({ env: [{ name: 'A', value }] })
const tainted = (value: string) => create('Node', { spec: { taints: [{ key: 'a', value, effect: 'NoSchedule' }] } })
const slice = (port: number, ...ips: string[]) =>
  create('EndpointSlice', { ports: [{ port, protocol: 'TCP' }], endpoints: ips.map((ip) => ({ addresses: [ip] })) })
const REVISION = { 'deployment.kubernetes.io/revision': '2' }

test.each([
  [
    'scale from 4 to 1, set image app=b',
    'scaled X from 4 to 1, and set the image to app=b',
    deployment({ image: 'a' }, { replicas: 4 }),
    deployment({ image: 'b' }, { replicas: 1 }),
  ],
  [
    'add containers[app].env[A]',
    'added spec.template.spec.containers[app].env[A] to X',
    deployment({}),
    withVariable('1'),
  ],
  [
    'update containers[app].env[A].value',
    'changed spec.template.spec.containers[app].env[A].value of X',
    withVariable('1'),
    withVariable('2'),
  ],
  [
    'add data.a, add data.b',
    'added data.a, data.b to X',
    create('ConfigMap', {}),
    create('ConfigMap', { data: { a: '1', b: '2' } }),
  ],
  [
    'add taint a=1:NoSchedule, remove taint a:NoSchedule',
    'added the taint a=1:NoSchedule to X, and removed the taint a:NoSchedule',
    tainted(''),
    tainted('1'),
  ],
  [
    'set label a=2, remove label b=1, add label c=1',
    'changed the label a of X from 1 to 2, removed the label b=1, and added the label c=1',
    withMetadata({ labels: { a: '1', b: '1' } }),
    withMetadata({ labels: { a: '2', c: '1' } }),
  ],
  [
    'add annotation a',
    'added the annotation a to X',
    withMetadata({}),
    withMetadata({ annotations: { a: '1', ...REVISION } }),
  ],
  [
    'remove annotation deployment.kubernetes.io/revision',
    'removed the annotation deployment.kubernetes.io/revision from X',
    withMetadata({ annotations: REVISION }),
    withMetadata({}),
  ],
  [
    'add finalizer b, remove finalizer a',
    'added the finalizer b to X, and removed the finalizer a',
    withMetadata({ finalizers: ['a'] }),
    withMetadata({ finalizers: ['b'] }),
  ],
  [
    'update metadata.finalizers',
    'changed metadata.finalizers of X',
    withMetadata({ finalizers: ['a', 'b'] }),
    withMetadata({ finalizers: ['b', 'a'] }),
  ],
  [
    'add owner Job/a',
    'added the owner Job/a to X',
    withMetadata({}),
    withMetadata({ ownerReferences: [{ kind: 'Job', name: 'a' }] }),
  ],
  ['resume, cordon', 'resumed X, and cordoned it', custom({ paused: true }), custom({ unschedulable: true })],
  ['uncordon, pause', 'uncordoned X, and paused it', custom({ unschedulable: true }), custom({ paused: true })],
  [
    'spec.replicas=all, spec.paused=false, spec.taints=1',
    'set spec.replicas=all, spec.paused=false, spec.taints=1 of X',
    custom({ replicas: 1 }),
    custom({ replicas: 'all', paused: false, taints: 1 }),
  ],
  ['add spec.tls', 'added spec.tls to X', custom({}), custom({ tls: {} })],
  ['1 ready endpoint', 'updated X to 1 ready endpoint, with b, without a', slice(80, 'a'), slice(80, 'b')],
  ['1 ready endpoint', 'updated X to 1 ready endpoint, on 81/TCP', slice(80, 'a'), slice(81, 'a')],
  ['1 ready endpoint', 'updated X to 1 ready endpoint', slice(80), slice(81, 'a')],
  ['update', 'updated X', custom({ renewTime: '1' }), custom({ renewTime: '2' })],
  [
    'status.observedGeneration=2',
    'set status.observedGeneration=2 of X',
    create('Cache', {}),
    create('Cache', { status: { observedGeneration: 2 } }),
  ],
])('a write is "%s", or in a sentence "%s"', (label, predicate, before, after) => {
  expect(describeWrite(before, after)).toMatchObject({ label, predicate: predicate.replace('X', '{object}') })
})

test.each([
  [{ a: 'x'.repeat(24) }, true],
  [{ a: 'x'.repeat(25) }, false],
  [{ a: 'x\ny' }, false],
  [{ a: 'token=x' }, false],
  [{ password: 1234 }, false],
  [{ apiKey: { current: 'x' } }, false],
  [{ extraEnv: { LICENSE: 'x' } }, false],
  [{ headers: { 'X-Api': 'x' } }, false],
  [{ stringData: { a: 'x' } }, false],
  [{ template: { metadata: { annotations: { a: 'x' } } } }, false],
  [{ template: { metadata: { labels: { a: 'x' } } } }, true],
  [{ environment: 'staging' }, true],
  [{ useToken: true }, true],
])('the value in %j is shown: %s', (spec, isShown) => {
  expect(describeWrite(custom({}), custom(spec)).predicate.includes('=')).toBe(isShown)
})

test("a controller's counters are routine, but not when a user writes them", () => {
  const versions = [create('Deployment', {}), create('Deployment', { status: { replicas: 2 } })] as const
  expect(describeWrite(...versions)).toMatchObject({ topic: 'routine', label: 'status.replicas=2' })
  expect(describeWrite(...versions, { isByUser: true }).topic).toBe('status')
})

test('a label counts what exceeds 64 characters', () => {
  const long = 'x'.repeat(61)
  expect(joinLabels([long, 'a'])).toBe(`${long}, a`)
  expect(joinLabels([long, 'ab', 'c'])).toBe(`${long} and 2 more`)
})

test('a change between two redacted values is known by its path', () => {
  const list = (kind: string) =>
    listRedactedFields(
      create(kind, { data: { same: '1', short: '1', url: 'db://a:one@db' } }),
      create(kind, { data: { same: '1', short: '2', url: 'db://a:two@db', added: '1' } }),
      new SecretRedactor(),
    )
  expect(list('Secret')).toEqual(['data.short', 'data.url'])
  expect(list('ConfigMap')).toEqual(['data.url'])
})

test.each(Object.entries({ ab: false, aba: true, abaa: false, abab: false, abcb: true, 'ab-ba': false }))(
  'the templates %s end in a rollback: %s',
  (images, isRollback) => {
    const history = new TemplateHistory()
    // A hyphen stands for a new workload with the same name.
    const results = images.split('-').flatMap((lifetime, uid) => {
      const getVersion = (i: number) => ({
        ...deployment({ image: lifetime[i] }),
        metadata: { name: 'web', uid: `${uid}` },
      })
      return [...lifetime].slice(1).map((_, i) => history.addUpdate(getVersion(i), getVersion(i + 1)))
    })
    expect(results.at(-1)).toBe(isRollback)
  },
)

test.each([
  [[0, 1, 2, 3], '0 → 3'],
  [[3, 2, 1, 1, 2, 3], '3 → 1 → 3'],
  [[1, 1], '1'],
])('the counts %j share the label %s', (counts, expected) => {
  const group = counts
    .slice(1)
    .map((after, i) => ({ label: `${after}`, readyCount: { before: counts[i] ?? 0, after } }))
  expect(formatCounts(group)).toBe(expected)
})

test.each([
  ['example.com/v1', { phase: 'Up', message: 'a', leader: 'b' }, 'reported X as Up, and set status.leader=b'],
  ['example.com/v1', { readyReplicas: 1, phase: 'Up' }, 'reported X as 1 ready, and set status.phase=Up'],
  [
    'example.com/v1',
    { observedGeneration: 1, conditions: ['Ready', 'Synced'].map((type) => ({ type, status: 'True' })) },
    'set X to Ready=True, and added status.conditions[Synced]',
  ],
  ['apps/v1', { readyReplicas: 1, replicas: 1 }, 'reported X as 1 ready'],
])('a controller of %s that writes the status %j has "%s"', (apiVersion, status, expected) => {
  const { predicate } = describeWrite(create('Cache', { apiVersion }), create('Cache', { apiVersion, status }))
  expect(predicate).toBe(expected.replace('X', '{object}'))
})

test('neither a list nor a value outside spec and status is shown', () => {
  const after = create('Cache', { spec: { args: ['x'] }, backup: { spec: { a: 'x' } } })
  expect(describeWrite(custom({}), after).label).toBe('add spec.args, add backup.spec.a')
})

test('a label shows as many parts as fit', () => {
  expect(joinLabels(['a', 'b', 'x'.repeat(64)])).toBe('a, b and 1 more')
})

test("a Secret's annotations are redacted, but not its labels or the removal of a key", () => {
  const secret = (a: string, data: object) =>
    create('Secret', { metadata: { labels: { a }, annotations: { a } }, data })
  const paths = listRedactedFields(secret('1', { a: '1' }), secret('2', {}), new SecretRedactor())
  expect(paths).toEqual(['metadata.annotations.a'])
})

test('the removal of a template is no rollback', () => {
  const history = new TemplateHistory()
  history.addUpdate(create('Cache', {}), custom({ template: {} }))
  expect(history.addUpdate(custom({ template: {} }), create('Cache', {}))).toBe(false)
})
