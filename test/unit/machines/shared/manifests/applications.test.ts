import { expect, test } from 'vitest'
import { createApplyMethodFinder } from '#manifests/applications'

const argo = (...syncOptions: string[]) => ({ syncPolicy: { syncOptions } })

test.each<[kind: string, spec: object, ownOptions: string, method: string]>([
  ['Kustomization', {}, '', 'server'],
  ['HelmRelease', {}, '', 'server'],
  ['HelmRelease', { install: { serverSideApply: false } }, '', 'client'],
  ['HelmRelease', { install: { serverSideApply: false }, upgrade: { serverSideApply: 'enabled' } }, '', 'server'],
  ['HelmRelease', { upgrade: { serverSideApply: 'disabled' } }, '', 'client'],
  ['Application', {}, '', 'client'],
  ['Application', argo('ServerSideApply=true'), '', 'server'],
  ['Application', {}, 'Prune=false, ServerSideApply=true', 'server'],
  ['Application', argo('ServerSideApply=true'), 'ServerSideApply=false', 'client'],
  ['Application', argo('ServerSideApply=true'), 'Replace=true', 'replace'],
])('a %s with %j applies an object with the sync options "%s" by the method %s', (kind, spec, ownOptions, method) => {
  const owner = { resource: '', object: { apiVersion: 'v1', kind, metadata: { name: 'a', namespace: 'b' }, spec } }
  const metadata = { name: 'a', annotations: { 'argocd.argoproj.io/sync-options': ownOptions } }
  // The version of the Helm that has rendered the chart says nothing about the controller.
  const source = { file: 'a.yaml', line: 1, column: 1, isServerSide: true, application: `${kind}/b/a` }
  const manifest = { resource: 'services', object: { apiVersion: 'v1', kind: 'Service', metadata }, source }
  expect(createApplyMethodFinder([owner, manifest])(manifest)).toBe(method)
})
