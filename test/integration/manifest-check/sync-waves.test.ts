/** The check follows the sync waves of an Argo CD Application. */
import { beforeEach, expect, test } from 'vitest'
import { attachManifestSource } from '#manifests/source-position'
import { checkManifests } from '#runtime/public-api/testing'
import { service, web } from '#test/support/fixtures/manifest-check'
import { application, CHART, configMap, createRepository, skipWithoutTools, toYaml } from '#test/support/gitops'

beforeEach(skipWithoutTools)

/** Loads a version whose Service selects only the pods of that version. */
function load(version: string, serviceWave: number) {
  const labels = { app: 'web', version }
  const deployment = web({ replicas: 1 })
  const { template } = deployment.spec as { template: object }
  const annotations = { 'argocd.argoproj.io/sync-wave': String(serviceWave) }
  const objects = [
    { ...deployment, spec: { ...deployment.spec, template: { ...template, metadata: { labels } } } },
    { ...service({ selector: version === 'old' ? { app: 'web' } : labels }), metadata: { name: 'web', annotations } },
  ]
  return createRepository({
    ...CHART,
    'chart/templates/all.yaml': objects.map((each) => `---\n${JSON.stringify(each)}\n`).join(''),
    'cluster/a.yaml': application('default', { path: 'chart' }),
  })
    .load('cluster', {})
    .map(attachManifestSource)
}

test.each([
  [0, true],
  [1, false],
])('a Service in wave %i switches before the new pods are ready: %s', (wave, isEarly) => {
  const { findings } = checkManifests(load('new', wave), {
    base: load('old', wave),
    experiments: ['upgrade'],
    verify: false,
    lookAhead: 0,
    cluster: { nodes: 1, zones: 1 },
  })
  expect(findings.map(({ cause }) => cause)).toEqual(isEarly ? ['mixed-versions'] : [])
})

test.each([
  [0, []],
  [1, ['sync-blocked']],
])('a Job of wave 0 whose ConfigMap is in wave %i has the findings %j', (wave, causes) => {
  const containers = [{ name: 'a', image: 'busybox', command: ['true'], envFrom: [{ configMapRef: { name: 'a' } }] }]
  const annotations = { 'argocd.argoproj.io/sync-wave': String(wave) }
  const manifests = createRepository({
    'app/job.yaml': toYaml('batch/v1', 'Job', 'a', {
      spec: { template: { spec: { restartPolicy: 'Never', containers } } },
    }),
    'app/settings.yaml': toYaml('v1', 'ConfigMap', 'a', { metadata: { name: 'a', annotations } }),
    // The Service gets no finding while its Deployment has yet to be created.
    'app/service.yaml': JSON.stringify(service()),
    'app/web.yaml': JSON.stringify({ ...web({ replicas: 1 }), metadata: { name: 'web', annotations } }),
    'cluster/a.yaml': application('default', { path: 'app' }),
  }).load()
  const { findings } = checkManifests(manifests.map(attachManifestSource), {
    experiments: ['deploy'],
    verify: false,
    lookAhead: 0,
    timeout: '10s',
    cluster: { nodes: 1, zones: 1 },
  })
  expect(findings.map(({ cause }) => cause)).toEqual(causes)
})

test.each([
  ['DaemonSet', 'OnDelete', false],
  ['DaemonSet', 'RollingUpdate', true],
  ['StatefulSet', 'OnDelete', true],
])('a %s with the strategy %s, whose ConfigMap is in a later wave, blocks the sync: %s', (kind, type, isBlocked) => {
  const labels = { app: 'a' }
  const containers = [{ name: 'a', image: 'nginx:1.27', envFrom: [{ configMapRef: { name: 'a' } }] }]
  const template = { metadata: { labels }, spec: { containers } }
  const annotations = { 'argocd.argoproj.io/sync-wave': '1' }
  const manifests = createRepository({
    'app/workload.yaml': toYaml('apps/v1', kind, 'a', {
      spec: { selector: { matchLabels: { ...labels } }, template, updateStrategy: { type } },
    }),
    'app/settings.yaml': toYaml('v1', 'ConfigMap', 'a', { metadata: { name: 'a', annotations } }),
    'cluster/a.yaml': application('default', { path: 'app' }),
  }).load()
  const { findings } = checkManifests(manifests.map(attachManifestSource), {
    experiments: ['deploy'],
    verify: false,
    lookAhead: 0,
    timeout: '10s',
    cluster: { nodes: 1, zones: 1 },
  })
  expect(findings.some(({ cause }) => cause === 'sync-blocked')).toBe(isBlocked)
})

test.each([
  ['an earlier', '-1', ['hook-failed']],
  ['the same', '0', []],
])('in an upgrade, a Sync hook in %s wave, beside a new key that it needs, has the findings %j', (_, wave, causes) => {
  const annotations = { 'argocd.argoproj.io/hook': 'Sync', 'argocd.argoproj.io/sync-wave': wave }
  const env = [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'a', key: 'a' } } }]
  const pod = { restartPolicy: 'Never', containers: [{ name: 'a', image: 'busybox', command: ['true'], env }] }
  const hook = toYaml('batch/v1', 'Job', 'a', {
    metadata: { name: 'a', annotations },
    spec: { template: { spec: pod } },
  })
  const loadVersion = (text: string) =>
    createRepository({ 'app/all.yaml': text, 'cluster/a.yaml': application('default', { path: 'app' }) })
      .load()
      .map(attachManifestSource)
  const { findings } = checkManifests(loadVersion(configMap('a', { a: 'a' }) + hook), {
    base: loadVersion(configMap('a')),
    experiments: ['upgrade'],
    verify: false,
    lookAhead: 0,
    cluster: { nodes: 1, zones: 1 },
  })
  const ofUpgrade = findings.filter(({ experiments }) => experiments.includes('upgrade'))
  expect(ofUpgrade.map(({ cause }) => cause)).toEqual(causes)
})
