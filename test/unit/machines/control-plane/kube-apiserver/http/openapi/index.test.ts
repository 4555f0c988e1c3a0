import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { withCustomResources } from '#api/schema/custom-resource'
import { serveOpenApi } from '#machines/control-plane/kube-apiserver/http/openapi/index'
import { profile } from '#test/support/profile'

// oxlint-disable-next-line typescript/no-explicit-any -- documents are read as they are
type Document = any
const widgetResource = { plural: 'widgets', group: 'example.com', version: 'v1', kind: 'Widget', namespaced: true }
const profileWithWidgets = withCustomResources(profile, [widgetResource])
const getDocument = (key: string, serverProfile = profileWithWidgets): Document => {
  const response = serveOpenApi(serverProfile, `/openapi/v3/${key}`)
  return response?.code === 200 ? JSON.parse(response.body) : undefined
}

test('the index lists a hashed URL for each group version', () => {
  const { paths } = JSON.parse(serveOpenApi(profileWithWidgets, '/openapi/v3')?.body ?? '{}')
  expect(paths['apis/apps/v1'].serverRelativeURL).toMatch(/^\/openapi\/v3\/apis\/apps\/v1\?hash=[0-9A-F]{128}$/)
  expect(Object.keys(paths)).toContain('apis/example.com/v1')
  expect(serveOpenApi(profileWithWidgets, '/openapi/v3/apis/nope')?.code).toBe(404)
  expect(serveOpenApi(profileWithWidgets, '/openapi/v1')).toBeUndefined()
})
test('custom resources have schemas and paths', () => {
  const { paths, components } = getDocument('apis/example.com/v1')
  expect(components.schemas['com.example.v1.Widget']['x-kubernetes-group-version-kind']).toEqual([
    { group: 'example.com', kind: 'Widget', version: 'v1' },
  ])
  const patch = paths['/apis/example.com/v1/namespaces/{namespace}/widgets/{name}'].patch
  expect(patch.parameters.map(({ name }: Document) => name)).toContain('fieldValidation')
})
test('every reference resolves', () => {
  const { paths, components } = getDocument('apis/apps/v1')
  const text = JSON.stringify([paths, components])
  const refs = new Set([...text.matchAll(/"\$ref":"#\/components\/schemas\/([^"]+)"/g)].map(([, name]) => name))
  expect([...refs].filter((name) => components.schemas[name as string] === undefined)).toEqual([])
})

const RECORDINGS_DIR = join(process.env['ORRERY_REFERENCE'] ?? 'test/reference', 'api/schema')
const hasRecordings = existsSync(join(RECORDINGS_DIR, 'openapi-index.json'))
const readJson = (path: string): Document => JSON.parse(readFileSync(join(RECORDINGS_DIR, path), 'utf8'))

/** Connect operations (exec, attach, proxy) are not published. Neither are the documents for groups and /version. */
const isSkipped = ({ action }: Document): boolean => action === 'connect'

/** Shortens each `$ref` to its schema name and merges its `allOf` wrapper into the parent. */
function normalizeRefs(schema: Document): Document {
  if (Array.isArray(schema)) return schema.map(normalizeRefs)
  if (typeof schema !== 'object' || schema === null) return schema
  const { allOf, $ref, ...rest } = schema
  const siblings = Object.fromEntries(Object.entries(rest).map(([key, value]) => [key, normalizeRefs(value)]))
  if (Array.isArray(allOf)) return { ...normalizeRefs(allOf[0]), ...siblings }
  if (allOf !== undefined)
    return { ...normalizeRefs({ ...rest, ...($ref === undefined ? {} : { $ref }) }), allOf: normalizeRefs(allOf) }
  if (typeof $ref === 'string') return { $ref: $ref.replace('#/components/schemas/', ''), ...siblings }
  return $ref === undefined ? siblings : { ...siblings, $ref: normalizeRefs($ref) }
}

function diffOperations(recorded: Document, actual: Document): string[] {
  return Object.entries<Document>(recorded.paths).flatMap(([path, verbs]) =>
    Object.entries<Document>(verbs)
      .filter(([, operation]) => !isSkipped(operation))
      .filter(([verb, operation]) => !isSameOperation(operation, actual.paths[path]?.[verb]))
      .map(([verb]) => `${verb} ${path}`),
  )
}
function isSameOperation(recorded: Document, actual: Document): boolean {
  if (actual === undefined) return false
  const kind = actual['x-kubernetes-group-version-kind']
  const content = Object.values<Document>(actual.responses['200'].content)[0].schema
  return (
    actual.operationId === recorded.id &&
    actual['x-kubernetes-action'] === recorded.action &&
    (kind === undefined ? undefined : `${kind.group}/${kind.version}/${kind.kind}`) === recorded.gvk &&
    (normalizeRefs(content).$ref ?? content.type) === recorded.responses['200'].schema &&
    Object.keys(actual.responses).join() === Object.keys(recorded.responses).join()
  )
}

/** Schemas that differ from the recording: kinds that are registered in every group, and types with union metadata. */
const KNOWN_DIFFERENCES = [
  'io.k8s.api.core.v1.AppArmorProfile',
  'io.k8s.api.core.v1.PersistentVolumeSpec',
  'io.k8s.api.core.v1.SeccompProfile',
  'io.k8s.api.flowcontrol.v1.LimitResponse',
  'io.k8s.api.flowcontrol.v1.PriorityLevelConfigurationSpec',
  'io.k8s.api.flowcontrol.v1.Subject',
  'io.k8s.apimachinery.pkg.apis.meta.v1.DeleteOptions',
  'io.k8s.apimachinery.pkg.apis.meta.v1.WatchEvent',
]

describe.skipIf(!hasRecordings)('the recorded documents', () => {
  const keys = hasRecordings
    ? Object.keys(readJson('openapi-index.json')).filter((key) => getDocument(key) !== undefined)
    : []
  const definitions = hasRecordings ? readJson('definitions.json') : {}
  for (const key of keys) {
    test(`${key}: all operations and definitions match`, () => {
      const recorded = readJson(`openapi/${key.replaceAll('/', '.')}.json`)
      const actual = getDocument(key, profile)
      expect(diffOperations(recorded, actual)).toEqual([])
      const { schemas } = actual.components
      for (const name of recorded.definitions) {
        if (!KNOWN_DIFFERENCES.includes(name))
          expect(normalizeRefs(schemas[name] ?? name), name).toEqual(definitions[name])
      }
    })
  }
})
