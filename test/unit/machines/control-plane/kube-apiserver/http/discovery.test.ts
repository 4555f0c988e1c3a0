import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { withCustomResources } from '#api/schema/custom-resource'
import { serveApiDiscovery } from '#machines/control-plane/kube-apiserver/http/discovery'
import { profile } from '#test/support/profile'

const ACCEPT_AGGREGATED = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json'
const widgetResource = { plural: 'widgets', group: 'example.com', version: 'v1', kind: 'Widget', namespaced: true }
const getDocument = (path: string, accept = 'application/json', serverProfile = profile) => {
  const response = serveApiDiscovery(serverProfile, path, { accept, serverAddress: '<server-address>' })
  return response === undefined ? undefined : JSON.parse(response.body)
}

test('serves aggregated discovery to clients that prefer it', () => {
  expect(getDocument('/apis', ACCEPT_AGGREGATED).kind).toBe('APIGroupDiscoveryList')
  expect(getDocument('/apis').kind).toBe('APIGroupList')
  expect(getDocument('/api').versions).toEqual(['v1'])
  const { headers } = serveApiDiscovery(profile, '/api', { accept: ACCEPT_AGGREGATED, serverAddress: '' }) ?? {}
  expect(headers?.['content-type']).toBe('application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList')
})
test('includes custom resources', () => {
  const profileWithWidgets = withCustomResources(profile, [widgetResource])
  expect(getDocument('/apis/example.com/v1', '', profileWithWidgets).resources).toMatchObject([
    { name: 'widgets', kind: 'Widget' },
  ])
  expect(getDocument('/apis/example.com', '', profileWithWidgets).preferredVersion.groupVersion).toBe('example.com/v1')
})
test('lists more stable and newer versions of a group first', () => {
  const versions = ['v1alpha1', 'v2beta1', 'v1', 'v2'].map((version) => ({ ...widgetResource, version }))
  const { versions: servedVersions } = getDocument('/apis/example.com', '', withCustomResources(profile, versions))
  expect(servedVersions.map(({ version }: { version: string }) => version)).toEqual(['v2', 'v1', 'v2beta1', 'v1alpha1'])
})
test('lists a version whose name is not like those of Kubernetes last', () => {
  const versions = ['foo', 'v1alpha1'].map((version) => ({ ...widgetResource, version }))
  const { preferredVersion } = getDocument('/apis/example.com', '', withCustomResources(profile, versions))
  expect(preferredVersion.version).toBe('v1alpha1')
})
test('returns undefined for paths without a discovery document', () => {
  for (const path of ['/apis/nope', '/api/v2', '/apis/apps/v1/x', '/foo']) expect(getDocument(path)).toBeUndefined()
})

const RECORDINGS_DIR = join(process.env['ORRERY_REFERENCE'] ?? 'test/reference', 'api/schema/discovery')

/**
 * Maps a recording to its URL path: `legacy-apis.apps.v1.json` to /apis/apps/v1, and `legacy-group.apps.json` to
 * /apis/apps.
 */
function toDiscoveryPath(file: string): string {
  const name = file.replace(/\.json$/, '')
  if (name.startsWith('legacy-group.')) return `/apis/${name.slice('legacy-group.'.length)}`
  const [root = '', ...rest] = name.replace(/^(legacy|aggregated)-/, '').split('.')
  if (rest.length === 0) return `/${root}`
  return root === 'api' ? `/api/${rest.join('.')}` : `/apis/${rest.slice(0, -1).join('.')}/${rest.at(-1)}`
}

describe.skipIf(!existsSync(RECORDINGS_DIR))('the recorded documents', () => {
  for (const file of existsSync(RECORDINGS_DIR) ? readdirSync(RECORDINGS_DIR) : []) {
    test(`${file} matches exactly`, () => {
      const recorded = JSON.parse(readFileSync(join(RECORDINGS_DIR, file), 'utf8'))
      expect(getDocument(toDiscoveryPath(file), file.startsWith('aggregated') ? ACCEPT_AGGREGATED : '')).toEqual(
        recorded,
      )
    })
  }
})
