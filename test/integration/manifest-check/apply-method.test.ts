/** The check applies objects as their tool does. `test/e2e/real-cluster/upgrade.soak.test.ts` has the real tools. */
import { expect, test } from 'vitest'
import { attachManifestSource } from '#manifests/source-position'
import type { ApiObject } from '#protocol/objects'
import { type CheckManifestsOptions, checkManifests } from '#runtime/public-api/testing'
import { object, service, web } from '#test/support/fixtures/manifest-check'

const OPTIONS = { verify: false, lookAhead: 0, cluster: { nodes: 1, zones: 1 } } as const

function listErrors(base: object[], next: object[], options: CheckManifestsOptions = {}) {
  const settings = { ...OPTIONS, base: base as ApiObject[], experiments: ['upgrade'], ...options }
  return checkManifests(next as ApiObject[], settings).findings.filter(({ severity }) => severity === 'error')
}

const fromHelm4 = (each: object): ApiObject => {
  const source = { file: 'web.yaml', line: 1, column: 1, renderedBy: 'helm', isServerSide: true }
  return attachManifestSource({ resource: '', object: each as ApiObject, source })
}

test('Helm 4 refuses a change to Recreate, unless check.apply says that the release uses client-side apply', () => {
  const base = [fromHelm4(web({ replicas: 1 }))]
  const next = [fromHelm4(web({ replicas: 1, strategy: { type: 'Recreate' } }))]
  const evidence = [expect.stringContaining('rollingUpdate: Forbidden'), expect.stringContaining('check.apply: client')]
  expect(listErrors(base, next)).toMatchObject([{ cause: 'rejected', evidence }])
  expect(listErrors(base, next, { apply: 'client' })).toEqual([])
})

test('a refusal by both methods does not name check.apply', () => {
  const errors = listErrors([service()], [service({ clusterIP: 'None' })], { apply: 'server' })
  expect(errors.filter(({ cause }) => cause === 'rejected')).toMatchObject([{ evidence: [expect.any(String)] }])
})

test('an installation that only server-side apply refuses names check.apply', () => {
  const env = ['a', 'b'].map((value) => ({ name: 'MODE', value }))
  expect(() => checkManifests([fromHelm4(web({}, {}, { env }))], OPTIONS)).toThrow(/duplicate.*check.apply: client/s)
})

const TCP = { name: 'tcp', port: 80, protocol: 'TCP' }
const UDP = { name: 'udp', port: 80, protocol: 'UDP' }

test.each([
  ['client', UDP, ['80/UDP']],
  ['client', { ...UDP, port: 81 }, []],
  ['server', UDP, []],
] as const)('%s-side apply of the further port %j drops %j', (apply, added, dropped) => {
  const [base, next] = [[TCP], [TCP, added]].map((ports) => [web({ replicas: 1 }), service({ ports })])
  const errors = listErrors(base ?? [], next ?? [], { apply })
  expect(errors.map(({ cause, detail }) => [cause, detail])).toEqual(dropped.map((each) => ['dropped-port', each]))
})

test.each([
  [{ hostPort: 80 }, 'error'],
  [{}, 'warning'],
])("a container's dropped port with %j has the severity %s", (fields, severity) => {
  const ports = [
    { containerPort: 80, protocol: 'TCP' },
    { containerPort: 80, protocol: 'UDP', ...fields },
  ]
  const options = {
    ...OPTIONS,
    base: [web({ replicas: 1 }, {}, { ports: ports.slice(0, 1) })],
    experiments: ['upgrade'],
  }
  const { findings } = checkManifests([web({ replicas: 1 }, {}, { ports })], options)
  expect(findings.filter(({ cause }) => cause === 'dropped-port')).toMatchObject([{ severity }])
})

function withClaim(storageClassName: string, storage = '1Gi') {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'web' } }]
  const volumeMounts = [{ name: 'data', mountPath: '/data' }]
  const spec = { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } }
  return [object('v1', 'PersistentVolumeClaim', spec), web({ replicas: 1 }, { volumes }, { volumeMounts })]
}

test.each([
  ['local-path', ['rejected']],
  ['disk', []],
])('a larger claim of the guessed class %s has the errors %j', (name, causes) => {
  const errors = listErrors(withClaim(name), withClaim(name, '4Gi'), { assumeMissing: true })
  expect(errors.map(({ cause }) => cause)).toEqual(causes)
})

test.each([
  ['local-path', true, []],
  ['disk', false, ['rejected']],
])('a larger claim of the listed class %s with allowVolumeExpansion: %s has the errors %j', (name, allows, causes) => {
  const fields = { provisioner: 'rancher.io/local-path', volumeBindingMode: 'WaitForFirstConsumer' }
  const cluster = { ...OPTIONS.cluster, storageClasses: [{ name, ...fields, allowVolumeExpansion: allows }] }
  const errors = listErrors(withClaim(name), withClaim(name, '4Gi'), { cluster })
  expect(errors.map(({ cause }) => cause)).toEqual(causes)
})

test('with server-side apply, multi-attach advises maxSurge: 0 in place of Recreate', () => {
  const { findings } = checkManifests(withClaim('disk'), {
    apply: 'server',
    experiments: ['rollout'],
    timeout: '30s',
    lookAhead: 0,
    assumeMissing: true,
    cluster: { nodes: 2, zones: 1 },
  })
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }
  expect(findings).toMatchObject([{ cause: 'multi-attach', verified: true, patch: { patch: { spec: { strategy } } } }])
})
