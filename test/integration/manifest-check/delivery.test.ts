/** The rules for settings of kustomize, Helm and Argo CD. The real programs render the inputs. */
import { beforeEach, expect, test } from 'vitest'
import { stringify } from 'yaml'
import type { LocatedManifest } from '#manifests/problems'
import { attachManifestSource } from '#manifests/source-position'
import { leftoverHook } from '#runtime/lint/delivery/hooks'
import type { ManifestView } from '#runtime/lint/view'
import { checkManifests } from '#runtime/public-api/testing'
import { application, CHART, createRepository, skipWithoutTools, toYaml } from '#test/support/gitops'

beforeEach(skipWithoutTools)

function job(name: string, annotations = {}, spec = {}) {
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'a', image: 'workers:1' }] } }
  return toYaml('batch/v1', 'Job', name, { metadata: { name, annotations }, spec: { template, ...spec } })
}

const loadOverlay = (base: readonly object[], overlay: readonly object[], path = 'overlay') =>
  createRepository({
    'base/job.yaml': job('a'),
    'base/kustomization.yaml': stringify({ resources: ['job.yaml'], images: base }),
    'overlay/kustomization.yaml': stringify({ resources: ['../base'], images: overlay }),
    'cluster/a.yaml': application('default', { path: 'overlay', kustomize: { images: ['other:2'] } }),
  }).load(path)
const listIgnored = (manifests: readonly LocatedManifest[]) =>
  manifests.flatMap(({ source }) => source?.ignoredImages ?? []).map(({ name }) => name)

const RENAME = { name: 'workers', newName: 'example.com:5000/workers' }

test.each<[name: string, base: object[], overlay: object[], ignored: string[]]>([
  ['a misspelt name in a base', [{ name: 'worker', newTag: '2' }], [], ['worker']],
  ['the name from before a base renamed the image', [RENAME], [{ name: 'workers', newTag: '2' }], ['workers']],
  ['a base that an overlay overrides', [{ name: 'workers', newTag: '2' }], [{ ...RENAME, digest: 'sha256:ab' }], []],
  ['an entry that the next overrides', [], [RENAME, { name: RENAME.newName, newName: 'b' }], []],
  ['a name with a tag, and a pattern', [{ name: 'w.*', newTag: '3' }], [{ name: 'workers:3', newTag: '2' }], []],
])('of %s, kustomize ignores the expected images entries', (_, base, overlay, ignored) => {
  expect(listIgnored(loadOverlay(base, overlay))).toEqual(ignored)
})

test.each([
  [{ name: 'workers', newTag: '$(VALUE)' }, []],
  [{ name: 'workers', newName: 'example.com/$(VALUE)' }, []],
  [{ name: 'worker', newTag: '$(VALUE)' }, ['worker']],
])('of %j, whose variable kustomize fills in, it ignores %j', (entry, ignored) => {
  const vars = [{ name: 'VALUE', objref: { apiVersion: 'batch/v1', kind: 'Job', name: 'a' } }]
  const manifests = createRepository({
    'app/job.yaml': job('a'),
    'app/fields.yaml': stringify({ varReference: [{ kind: 'Job', path: 'spec/template/spec/containers/image' }] }),
    'app/kustomization.yaml': stringify({
      resources: ['job.yaml'],
      configurations: ['fields.yaml'],
      vars,
      images: [entry],
    }),
  }).load('app')
  expect(listIgnored(manifests)).toEqual(ignored)
})

test("an Application's image that no container has is ignored too", () => {
  expect(listIgnored(loadOverlay([], [RENAME], 'cluster'))).toEqual(['other'])
})

const hook = (policy: string, events = 'post-install,post-upgrade') => ({
  'helm.sh/hook': events,
  'helm.sh/hook-delete-policy': policy,
})

test('the hooks that an upgrade finds again are reported', () => {
  const { load } = createRepository({
    ...CHART,
    'chart/templates/all.yaml': [
      job('kept', hook('hook-failed')),
      job('second-upgrade', hook('hook-failed', 'pre-upgrade')),
      job('once', hook('hook-failed', 'post-install')),
      job('replaced', hook('hook-failed,before-hook-creation')),
      job('deleted', hook('hook-succeeded')),
      job('forced', { ...hook('hook-failed'), 'argocd.argoproj.io/sync-options': 'Force=true,Replace=true' }),
      job('by-default', { 'helm.sh/hook': 'pre-upgrade' }),
      job('expires', hook('hook-failed'), { ttlSecondsAfterFinished: 60 }),
      toYaml('v1', 'ConfigMap', 'settings', { metadata: { name: 'settings', annotations: hook('hook-failed') } }),
    ].join(''),
    'chart/templates/_helpers.tpl': '{{ define "suffix" }}{{ .Release.Revision }}{{ end }}',
    'chart/templates/renamed.yaml': job('renamed-{{ include "suffix" . }}', hook('hook-failed')),
    'cluster/a.yaml': application('default', { path: 'chart' }),
    'rendered/all.yaml': job('renamed-1', hook('hook-failed')),
  })
  const detect = (path: string) =>
    leftoverHook
      .detect({ manifests: load(path) } as unknown as ManifestView)
      .map(({ object }) => object?.split('/').at(-1))
      .sort()
  expect(detect('chart')).toEqual(['forced', 'kept', 'second-upgrade', 'settings'])
  // Argo CD applies its hooks, and runs those of an installation at every sync.
  expect(detect('cluster')).toEqual(['kept', 'once', 'second-upgrade'])
  // Without the template, nothing shows whether the next revision has the same name.
  expect(detect('rendered')).toEqual([])
})

test('the check warns of an ignored image and of a leftover hook', () => {
  const manifests = createRepository({
    'app/job.yaml': job('a', {
      'argocd.argoproj.io/hook': 'Sync',
      'argocd.argoproj.io/hook-delete-policy': 'HookFailed',
    }),
    'app/kustomization.yaml': stringify({ resources: ['job.yaml'], images: [{ name: 'worker', newTag: '2' }] }),
  }).load('app')
  const { findings } = checkManifests(manifests.map(attachManifestSource), {
    experiments: ['deploy'],
    verify: false,
    lookAhead: 0,
    cluster: { nodes: 1, zones: 1 },
  })
  expect(Object.fromEntries(findings.map(({ cause, message, fix }) => [cause, `${message}. ${fix}`]))).toEqual({
    'ignored-image': expect.stringMatching(/"worker" in .*kustomization.yaml:4, .*meant for the image workers/),
    'leftover-hook': expect.stringMatching(
      /the next sync with the same hook name does not run it again.*Add BeforeHookCreation/,
    ),
  })
})
