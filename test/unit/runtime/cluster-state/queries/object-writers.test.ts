import { expect, test } from 'vitest'
import type { ApiObject, Pod } from '#protocol/objects'
import { listGivenNames } from '#runtime/cluster-state/queries/given-names'
import {
  actsAsWriter,
  allowsCreation,
  declaresName,
  findOtherNamespace,
  hasRunUnknownCode,
  hasToken,
  isGivenName,
  isNamedAsObject,
  listExpectedWrites,
  type StartedContainer,
} from '#runtime/cluster-state/queries/object-writers'
import { makePod } from '#test/support/make-pod'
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
const SCOPE = { namespace: 'own', namespaces: ['default', 'other'], runsToCompletion: true }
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
  const makeCertsPod = (name: string, spec = {}): Pod =>
    makePod(name, {
      metadata: { namespace: 'default' },
      spec: { containers: [], serviceAccountName: 'certs', volumes, ...spec },
    })
  expect(actsAsWriter(makeCertsPod('certs'), writer)).toBe(true)
  expect(actsAsWriter(makeCertsPod('certs-x'), writer)).toBe(false)
  expect(actsAsWriter(makeCertsPod('certs-x'), { ...writer, hasGeneratedName: true })).toBe(true)
  expect(actsAsWriter(makeCertsPod('web'), { ...writer, hasGeneratedName: true })).toBe(false)
  expect(actsAsWriter(makeCertsPod('certs', { serviceAccountName: 'web' }), writer)).toBe(false)
  expect(hasToken(makeCertsPod('certs'))).toBe(true)
  expect(hasToken(makeCertsPod('certs', { volumes: undefined }))).toBe(false)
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
  expect(isGivenName(listGivenNames([{ kind, name: '', value }], SCOPE), [CREATE_RULE], SECRET)).toBe(expected)
})

test.each([
  ['gen tls', ['secrets', 'configmaps']],
  ['gen --secret-name=tls', ['secrets']],
  ['gen --secret tls', ['secrets']],
  ['kubectl create secret generic tls', ['secrets']],
  ['gen --configmap-name=tls', ['configmaps']],
  ['kubectl create cm tls', ['configmaps']],
  ['gen --secret-name=tls --ca-configmap=tls', ['secrets', 'configmaps']],
  ['gen --configmap=tls --key-secret=tls', ['secrets', 'configmaps']],
  ['gen --token=/var/run/secrets/token tls', ['secrets', 'configmaps']],
  ['kubectl label secret other app=tls', []],
  ['gen --configmap=settings --tls-name=tls', ['secrets', 'configmaps']],
  ['gen --secret-name=other --ca-bundle-name=tls', ['secrets', 'configmaps']],
  ['sh -c N=tls; kubectl create secret generic "$N"', ['secrets']],
  ['kubectl create secret generic -n prod tls', ['secrets']],
  ['RELEASE_NAME=tls gen', []],
])('%j may name an object among %j', (value, expected) => {
  const names = listGivenNames([{ kind: 'command', name: '', value }], SCOPE)
  expect(['secrets', 'configmaps'].filter((resource) => isGivenName(names, [], { ...SECRET, resource }))).toEqual(
    expected,
  )
})

/** The key is a flag, a variable, or empty for the rest of the command line. */
function listNames(values: Readonly<Record<string, string | undefined>>, scope = SCOPE) {
  const settings = Object.entries(values).map(([name, value = '']) => {
    if (name === '') return { kind: 'command', name, value } as const
    return { kind: name.startsWith('-') ? 'argument' : 'variable', name, value } as const
  })
  return listGivenNames(settings, scope)
}

test.each([
  [{ '--host': 'tls,tls.default.svc' }, false],
  [{ '--webhook-name': 'tls' }, false],
  [{ '--dns-names': 'tls' }, false],
  [{ PGHOST: 'tls' }, false],
  [{ '--host-cert': 'tls' }, true],
  [{ '--secret-of-host': 'tls' }, true],
  [{ '': 'sh -c gen --host=tls --service "a, tls"' }, false],
  [{ '': 'sh -c gen --host tls --secret tls' }, true],
  [{ '': 'sh -c gen --host db:80 tls' }, true],
  [{ '': 'sh -c gen --server --out tls' }, true],
  [{ HOST: 'tls', '': 'sh -c gen --secret $HOST' }, true],
  [{ N: 't', '': `sh -ec gen "\${N}ls"` }, true],
  [{ N: 't', '': 'sh -c gen "$N"ls' }, true],
  [{ N: 't', '': `gen \${N}ls` }, false],
  [{ N: 'x', '': `sh -c gen \${N:-t}ls` }, false],
  [{ '': `sh -c gen \${N:-t}ls` }, true],
  [{ '': `sh -c N="t"; gen \${N}ls` }, true],
])('the settings %j give the name: %s', (values, expected) => {
  expect(isGivenName(listNames(values), [], SECRET)).toBe(expected)
})

test.each([
  [{ S: 'tls' }, undefined, undefined],
  [{ S: 'tls', '--namespace': 'absent' }, 'absent', undefined],
  [{ S: 'tls', '--namespace': '<metadata.namespace>' }, 'own', undefined],
  [{ S: 'tls', NAMESPACE: 'other', '--namespace': 'default' }, undefined, undefined],
  [{ S: 'tls', SECRET_NAMESPACE: 'other', '--namespace': 'default' }, 'other', 'other'],
  [{ S: 'tls', WATCH_NAMESPACE: 'other' }, undefined, undefined],
  [{ S: 'tls', '': 'gen -n other' }, 'other', undefined],
  [{ S: 'tls', '': 'gen -n 3' }, undefined, undefined],
  [{ S: 'other/tls' }, 'other', 'other'],
  [{ S: 'secret/tls' }, undefined, undefined],
  [{ FROM: 'other/tls', TO: 'default/tls' }, undefined, undefined],
  [{ '': 'sh -c gen tls \\\n --namespace "other"' }, 'other', undefined],
  [{ '': 'sh -c gen tls --namespace $UNKNOWN' }, undefined, undefined],
  [{ '': 'sh -c wait --namespace other; gen tls' }, undefined, undefined],
  [{ S: 'tls', '--namespace': 'other', '--target-namespace': 'default' }, undefined, undefined],
  [{ S: 'tls', NAMESPACE: 'other', TLS_SECRET_NAMESPACE: 'default' }, undefined, undefined],
  [{ S: 'tls', '--namespace': 'other', POD_NAMESPACE: 'default' }, 'other', undefined],
  [{ NAMESPACE: 'other', '': 'sh -c gen tls' }, 'other', undefined],
  [{ NAMESPACE: 'other', '': 'sh -c for n in default; do gen tls -n "$n"; done' }, undefined, undefined],
  [{ NAMESPACE: 'other', '': 'sh -c apply <<E\n name: tls\n namespace: default\nE' }, undefined, undefined],
])('the settings %j send a task to the namespace %s, and a server to %s', (values, ofTask, ofServer) => {
  const secret = withMetadata(SECRET.object, { namespace: 'default' })
  expect(findOtherNamespace(listNames(values), secret)).toBe(ofTask)
  expect(findOtherNamespace(listNames(values, { ...SCOPE, runsToCompletion: false }), secret)).toBe(ofServer)
})

test.each([
  [WRITER, true],
  [{ env: [null, { name: 'S', value: 'tls' }] }, true],
  [{ name: 'tls', args: ['--host', 'tls'] }, false],
  [{ args: 1, env: 'tls' }, false],
])('the container %j declares the name: %s', (container, expected) => {
  expect(declaresName(createWriterJob(container), 'tls')).toBe(expected)
})

test.each([
  [{ '--secret-name': 'tls' }, true],
  [{ '--out': 'secret/tls' }, true],
  [{ OUT: '{"secrets":["tls"]}' }, true],
  [{ CONFIG_MAP: 'tls' }, true],
  [{ '': 'sh -c oc create secret generic tls' }, true],
  [{ DB_NAME: 'tls', SECRET_NAME: 'tls' }, true],
  [{ DB_NAME: 'tls' }, false],
  [{ DB_NAME: 'tls', SOURCE_SECRET: 'other/tls' }, false],
  [{ DATABASE_URL: 'postgres://db.example.com/tls' }, false],
  [{ '--secret-name': 'tls-2', '--organization': 'tls' }, false],
  [{ '': 'sh -c echo Migrating tls; rotate-secrets' }, false],
  [{ '': 'pause deployment/tls' }, false],
])('the settings %j give the name as that of the object: %s', (values, expected) => {
  const secret = { ...SECRET, object: withMetadata(SECRET.object, { namespace: 'default' }) }
  expect(isGivenName(listNames(values), [CREATE_RULE], secret)).toBe(true)
  expect(isNamedAsObject(listNames(values), [CREATE_RULE], secret)).toBe(expected)
  expect(isNamedAsObject(listNames(values), [NAMING_RULE], secret)).toBe(true)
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

test.each([
  { '': 'kubectl create secret generic tls -n other', SOURCE_SECRET_NAMESPACE: 'default' },
  { '': 'sh -c kubectl create secret generic tls --namespace other --from-literal=k=$(echo -n $PW)' },
  { '': 'sh -c echo "namespace: x"; gen tls', SECRET_NAMESPACE: 'other' },
])('an unrelated setting does not leave the namespace open: %j', (values) => {
  expect(listNames(values).find(({ name }) => name === 'tls')?.namespace).toBe('other')
})
