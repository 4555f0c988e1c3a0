/** Patches and advice must be safe to follow on a real cluster. */
import { expect, test } from 'vitest'
import type { Manifest } from '#runtime/public-api/index'
import { type CheckManifestsOptions, checkManifests } from '#runtime/public-api/testing'
import { object, service, statefulSet, targeting, unknown, web } from '#test/support/fixtures/manifest-check'

const cluster = { nodes: 1, zones: 1 }
const find = (cause: string, manifests: Manifest[] | string, options: CheckManifestsOptions) =>
  checkManifests(manifests, { verify: false, timeout: '1m', cluster, ...options }).findings.find(
    (each) => each.cause === cause,
  )

test.each([
  [3000, true],
  [8080, false],
])('a readiness probe on targetPort %i is offered as a patch: %s', (port, isOffered) => {
  const server = web({}, {}, { ...unknown, ports: [{ containerPort: 3000 }], readinessProbe: undefined })
  const finding = find('missing-readiness-probe', [server, targeting(port)], { experiments: ['rollout'], verify: true })
  expect(finding?.patch !== undefined).toBe(isOffered)
  expect(finding?.fix.includes('no container declares')).toBe(!isOffered)
})

test.each([
  ['1.35', undefined],
  ['1.36', expect.stringContaining('spec.externalIPs is deprecated')],
] as const)('API warnings are those of version %s', (kubernetesVersion, message) => {
  const manifests = [web(), service({ externalIPs: ['192.0.2.4'] })]
  const finding = find('api-warning', manifests, {
    experiments: ['deploy'],
    cluster: { ...cluster, kubernetesVersion },
  })
  expect(finding?.message).toEqual(message)
})

const claimSpec = (storage: string) => ({ accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } })
const claim = (storage: string) => object('v1', 'PersistentVolumeClaim', claimSpec(storage))
const volume = (path: string) =>
  object('v1', 'PersistentVolume', { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, hostPath: { path } })
const database = (storage: string, spec = {}) =>
  statefulSet({ volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec(storage) }], ...spec })

test.each([
  [
    'spec.volumeClaimTemplates[0].spec.resources.requests.storage',
    database('1Gi'),
    database('2Gi', { replicas: 1 }),
    /--cascade=orphan.*patch each/,
  ],
  ['spec.resources.requests.storage', claim('2Gi'), claim('1Gi'), /copy the data/],
  ['spec.hostPath.path', volume('/a'), volume('/b'), /Retain/],
])('a rejected change of %s is named, and the advice keeps the data', (field, before, after, advice) => {
  const finding = find('rejected', [after], { experiments: ['upgrade'], base: [before] })
  expect(finding?.evidence[0]).toBe(`The upgrade changes ${field}`)
  expect(finding?.fix).toMatch(advice)
})

test.each([
  ['whenScaled', { replicas: 1 }, 'web', 'db.yaml'],
  ['whenDeleted', {}, 'renamed', undefined],
])('a claim that is deleted by %s names that policy', (field, change, name, file) => {
  const policy = { persistentVolumeClaimRetentionPolicy: { [field]: 'Delete' } }
  const input = JSON.stringify({ ...database('1Gi', { ...policy, ...change }), metadata: { name } })
  const base = [database('1Gi', policy)]
  const finding = find('deleted-data', input, { experiments: ['upgrade'], base, file: 'db.yaml' })
  expect(finding?.fix).toContain(`${field}: Retain`)
  expect(finding?.file).toBe(file)
})
