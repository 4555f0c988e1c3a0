import { expect, test } from 'vitest'
import {
  actsAsWriter,
  allowsCreation,
  hasRunUnknownCode,
  isGivenName,
  listExpectedWrites,
  type StartedContainer,
} from '#cluster-core/queries/object-writers'
import type { ApiObject, Pod } from '#protocol/objects'
import {
  CREATE_RULE,
  createGate,
  createWorkload,
  createWriterJob,
  NAMING_RULE,
  toHooks,
  WRITER,
  withMetadata,
} from '#test/support/secret-writers'

const SECRET = { resource: 'secrets', object: { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'tls' } } }
const JOB = {
  id: 'Job/default/certs',
  hasGeneratedName: false,
  namespace: 'default',
  serviceAccount: 'certs',
  isHook: false,
}
const READER = { name: 'reader', envFrom: [{ secretRef: { name: 'tls' } }] }

function listWriters(...objects: ApiObject[]) {
  const manifests = objects.map((each) => ({
    resource: '',
    object: withMetadata(each, { namespace: 'default', ...each.metadata }),
  }))
  return listExpectedWrites(manifests).map(({ writers }) => writers)
}

test('a write is expected of the workloads that can start without a missing Secret', () => {
  const job = createWriterJob()
  expect(listWriters(job, createGate())).toEqual([[JOB]])
  expect(listWriters(job, createGate(), SECRET.object)).toEqual([])
  const optional = { ...READER, envFrom: [{ secretRef: { name: 'tls', optional: true } }] }
  expect(listWriters(job, createWorkload('web', { containers: [optional] }))).toEqual([])
  expect(listWriters(createWriterJob(READER), createGate())).toEqual([])
  expect(listWriters(createWriterJob(READER, { initContainers: [WRITER] }))).toEqual([[JOB]])
  expect(listWriters(createGate(), createGate('other'))).toHaveLength(2)
  expect(listWriters(createGate(), withMetadata(createGate(), { namespace: 'other' }))).toHaveLength(2)
  expect(listWriters(createGate(), createWorkload('web'))).toMatchObject([[{ serviceAccount: 'default' }]])
  expect(listWriters(...toHooks([job, createGate()], 'test'))).toEqual([[{ ...JOB, isHook: true }]])
  const generated = withMetadata(job, { name: undefined, generateName: 'certs' })
  expect(listWriters(generated, createGate())).toEqual([[{ ...JOB, hasGeneratedName: true }]])
})

test('objects of other kinds and a workload without a spec change nothing', () => {
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'certs' } }
  const configMap = { ...SECRET.object, kind: 'ConfigMap' }
  const job = createWriterJob({ ...WRITER, envFrom: [{ configMapRef: { name: 'tls' } }] })
  const empty = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'empty' } }
  expect(listWriters(account, configMap, job, empty, createGate())).toEqual([[JOB]])
  expect(listWriters(account, job, createWorkload('web'))).toMatchObject([[{ id: 'Deployment/default/web' }]])
})

test('a pod acts as a writer if it has its name and a token of its ServiceAccount', () => {
  const writer = { ...JOB, id: 'Pod/default/certs' }
  const volumes = [
    { name: 'tmp' },
    { name: 'token', projected: { sources: [{}, { serviceAccountToken: { path: 't' } }] } },
  ]
  const createPod = (name: string, spec = {}): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'default' },
    spec: { containers: [], serviceAccountName: 'certs', volumes, ...spec },
  })
  expect(actsAsWriter(createPod('certs'), writer)).toBe(true)
  expect(actsAsWriter(createPod('certs-x'), writer)).toBe(false)
  expect(actsAsWriter(createPod('certs-x'), { ...writer, hasGeneratedName: true })).toBe(true)
  expect(actsAsWriter(createPod('web'), { ...writer, hasGeneratedName: true })).toBe(false)
  expect(actsAsWriter(createPod('certs', { serviceAccountName: 'web' }), writer)).toBe(false)
  expect(actsAsWriter(createPod('certs', { volumes: undefined }), writer)).toBe(false)
})

test.each([
  [{}, true],
  [{ verbs: ['*'] }, true],
  [{ verbs: ['patch', 'update'] }, false],
  [{ resources: ['configmaps'] }, false],
  [{ resourceNames: ['tls'] }, false],
  [{ resourceNames: ['tls'], verbs: ['create', 'patch'] }, true],
  [{ resourceNames: ['other'], verbs: ['create', 'patch'] }, false],
])('a rule with %j allows the creation: %s', (change, expected) => {
  expect(allowsCreation([NAMING_RULE, { ...CREATE_RULE, ...change }], SECRET)).toBe(expected)
})

test.each([
  ['argument', 'tls', true],
  ['variable', 'default/tls', true],
  ['file', 'secret:\n  name: "tls"\n', true],
  ['argument', 'tls-2', false],
  ['argument', 'tls.crt', false],
  ['argument', '<metadata.namespace>/tls', true],
  ['command', '/bin/certs tls', true],
  ['command', 'curl https://kubernetes/api/v1/namespaces/default/secrets/tls', true],
  ['argument', '/etc/certs,tls', true],
  ['argument', 'tls:crt', true],
  ['argument', 'k8s://default/tls', true],
  ['argument', '/etc/tls/crt', false],
  ['command', 'certs dir=/tls', false],
  ['argument', '/run/secrets/tls', false],
  ['variable', 'https://tls/ready', false],
  ['variable', 'http://web/tls', false],
  ['variable', 'tls:5432', false],
  ['image', 'acme/tls:v1', false],
] as const)('the %s %j gives the name: %s', (kind, value, expected) => {
  expect(isGivenName([{ kind, value }], [CREATE_RULE], SECRET)).toBe(expected)
})

test('a rule gives the name only for its own resource', () => {
  expect(isGivenName([], [CREATE_RULE, NAMING_RULE], SECRET)).toBe(true)
  expect(isGivenName([], [{ ...NAMING_RULE, resources: ['configmaps'] }], SECRET)).toBe(false)
  expect(isGivenName([], [{ ...NAMING_RULE, resourceNames: ['other'] }], SECRET)).toBe(false)
})

const TASK = { object: JOB.id, field: 'containers[0]', runsToCompletion: true }
const SERVER = { origin: { ...TASK, runsToCompletion: false }, exitCode: undefined }
const SCRIPT = { runs: 'script' }
const createContainer = (state: object, program: object) =>
  ({
    origin: TASK,
    exitCode: 0,
    isInUnknownProgram: false,
    program: { runs: 'behaviour', writesUnknownFiles: true, behaviour: {}, ...program },
    ...state,
  }) as StartedContainer

test.each([
  ['a task that has succeeded', true, {}, {}],
  ['a task that has failed', false, { exitCode: 1 }, {}],
  ['a task that still runs', false, { exitCode: undefined }, {}],
  ['a server', true, SERVER, {}],
  ['a server that has exited', false, { ...SERVER, exitCode: 0 }, {}],
  ['a built-in server', false, SERVER, { writesUnknownFiles: false }],
  ["a server's script", false, SERVER, SCRIPT],
  ["a server's script in an unknown program", true, { ...SERVER, isInUnknownProgram: true }, SCRIPT],
  ['a profile with creates', false, {}, { behaviour: { creates: [] } }],
  ["the user's program", false, {}, { behaviour: { program: {} } }],
  ['an add-on', false, {}, { behaviour: { actor: {} } }],
])('%s has run unknown code: %s', (_, expected, state, program) => {
  expect(hasRunUnknownCode(createContainer(state, program), [])).toBe(expected)
})

test.each([
  [{}, true],
  [{ feature: 'shell-syntax' }, true],
  [{ feature: 'shell-limit' }, true],
  [{ feature: 'network-client' }, true],
  [{ feature: 'image-file' }, true],
  [{ feature: 'image-user' }, false],
  [{ detail: 'chown' }, false],
  [{ field: 'containers[1]' }, false],
  [{ object: 'Job/default/other' }, false],
] as const)("a task's script with the assumption %j has run unknown code: %s", (change, expected) => {
  const gap = { ...TASK, feature: 'unknown-program', detail: 'openssl', ...change } as const
  expect(hasRunUnknownCode(createContainer({}, SCRIPT), [gap])).toBe(expected)
})
