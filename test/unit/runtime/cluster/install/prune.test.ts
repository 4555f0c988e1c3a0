import { expect, test } from 'vitest'
import { listUnusedManifests } from '#runtime/cluster/install/prune'

test.each([
  ['annotations', 'helm.sh/resource-policy', 'keep', false],
  ['annotations', 'kustomize.toolkit.fluxcd.io/prune', 'disabled', false],
  ['labels', 'kustomize.toolkit.fluxcd.io/prune', 'disabled', false],
  ['annotations', 'kustomize.toolkit.fluxcd.io/prune', 'enabled', true],
  ['annotations', 'argocd.argoproj.io/sync-options', 'Validate=false, Prune=false', false],
  ['annotations', 'argocd.argoproj.io/sync-options', 'Validate=false', true],
])('whether an upgrade deletes a removed object whose %s have %s: %s', (field, key, value, isDeleted) => {
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'old', [field]: { [key]: value } } }
  const before = [{ resource: 'configmaps', object }]
  expect(listUnusedManifests(before, [])).toEqual(isDeleted ? before : [])
})
