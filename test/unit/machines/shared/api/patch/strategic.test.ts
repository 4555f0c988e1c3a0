import { describe, expect, test } from 'vitest'
import { applyDefaults } from '#api/defaults/defaults'
import { applyStrategicMergePatch } from '#api/patch/strategic'
import { decodeObject } from '#api/schema/decoding'
import { findResourceByKind, type ResourceInfo } from '#api/schema/schema'
import { deepEqual } from '#base/collections/equality'
import { profile } from '#test/support/profile'
import { type Json, loadRecordings, RECORDINGS_HINT, type RecordedStep } from '../recordings.ts'

const pods = findResourceByKind(profile, 'v1', 'Pod') as ResourceInfo
const document = {
  metadata: { labels: { a: 'b' }, finalizers: ['x/1', 'x/2'] },
  spec: {
    containers: [
      { name: 'one', image: 'a' },
      { name: 'two', image: 'b' },
    ],
    nodeSelector: { z: 'y' },
  },
}
const applyPatch = (patch: unknown) => applyStrategicMergePatch(pods.schema, document, patch)

describe('a strategic merge patch', () => {
  test('merges lists of maps by their key', () => {
    expect(applyPatch({ spec: { containers: [{ name: 'two', image: 'c' }] } }).value).toMatchObject({
      spec: {
        containers: [
          { name: 'one', image: 'a' },
          { name: 'two', image: 'c' },
        ],
      },
    })
  })
  test('prepends new items and deletes items by key', () => {
    const patch = { spec: { containers: [{ name: 'three' }, { name: 'one', $patch: 'delete' }] } }
    expect(applyPatch(patch).value).toMatchObject({ spec: { containers: [{ name: 'three' }, { name: 'two' }] } })
  })
  test('replaces a list or map, and deletes the whole document', () => {
    expect(applyPatch({ spec: { containers: [{ $patch: 'replace' }, { name: 'x' }] } }).value).toHaveProperty(
      'spec.containers',
      [{ name: 'x' }],
    )
    expect(applyPatch({ spec: { nodeSelector: { $patch: 'replace', q: 'r' } } }).value).toHaveProperty(
      'spec.nodeSelector',
      { q: 'r' },
    )
    expect(applyPatch({ $patch: 'delete' }).value).toEqual({})
  })
  test('reorders a list with $setElementOrder', () => {
    const patch = { spec: { '$setElementOrder/containers': [{ name: 'two' }, { name: 'one' }] } }
    expect(applyPatch(patch).value).toMatchObject({ spec: { containers: [{ name: 'two' }, { name: 'one' }] } })
  })
  test('keeps only the keys in $retainKeys', () => {
    expect(applyPatch({ spec: { $retainKeys: ['nodeSelector'] } }).value).toHaveProperty('spec.nodeSelector', {
      z: 'y',
    })
    expect(applyPatch({ spec: { $retainKeys: ['nodeSelector'] } }).value).not.toHaveProperty('spec.containers')
  })
  test('merges and shrinks lists of scalars', () => {
    expect(applyPatch({ metadata: { finalizers: ['x/3'] } }).value).toHaveProperty('metadata.finalizers', [
      'x/3',
      'x/1',
      'x/2',
    ])
    const patch = { metadata: { '$deleteFromPrimitiveList/finalizers': ['x/1'] } }
    expect(applyPatch(patch).value).toMatchObject({ metadata: { finalizers: ['x/2'] } })
  })
  test('deletes keys set to null', () => {
    expect(applyPatch({ metadata: { labels: null } }).value).not.toHaveProperty('metadata.labels')
    expect(applyPatch({ metadata: { annotations: { a: null, b: 'c' } } }).value).toHaveProperty(
      'metadata.annotations',
      { b: 'c' },
    )
  })
  test.each([
    [{ $patch: 'frob' }, 500, 'unknown patch type: frob in map: map[$patch:frob]'],
    [{ spec: { containers: [{ image: 'x' }] } }, 500, 'map: map[image:x] does not contain declared merge key: name'],
    [
      { spec: { containers: [{ name: 'x', $patch: 'merge' }] } },
      500,
      'merging lists cannot yet be specified in the patch',
    ],
    [{ spec: { $retainKeys: ['x'], nodeSelector: {} } }, 400, 'invalid patch format of retainKeys'],
    [{ spec: { '$setElementOrder/nodeName': 1 } }, 500, 'expected a []interface {}, but received a int64'],
  ])('rejects %j', (patch, code, message) => {
    expect(applyPatch(patch).error).toMatchObject({ code, message })
  })
  test('must be a map', () => {
    expect(applyPatch([]).error?.code).toBe(400)
  })
  test('shares unchanged subtrees with the original', () => {
    expect((applyPatch({ metadata: { labels: { c: 'd' } } }).value as typeof document).spec).toBe(document.spec)
  })
})

/** These recordings fail later, when the API server decodes the patched map into a typed object. */
const SKIPPED_RECORDINGS: ReadonlySet<string> = new Set(['smp-list-as-map'])
const recordings = (loadRecordings('api/semantics/strategic-merge.jsonl') ?? []).filter(
  ({ name, steps }) => !SKIPPED_RECORDINGS.has(name) && steps.every(isStrategic),
)
describe.skipIf(recordings.length === 0)(`recorded API server responses (${RECORDINGS_HINT})`, () => {
  test.each(recordings.map(({ name, steps }) => [name, steps] as const))('%s', (_name, steps) => {
    let current: Json
    for (const step of steps) {
      const body = step.request.body as Json
      if (step.request.method === 'PATCH') current = replayPatchStep(step, current)
      else if (body.kind !== 'Namespace') current = normalize(body)
    }
  })
})

/** The recordings also contain JSON merge patches, which are skipped. */
function isStrategic({ request }: RecordedStep): boolean {
  const type = request.headers?.['Content-Type'] ?? ''
  return request.method !== 'PATCH' || type.includes('strategic')
}

function normalize(object: Json): Json {
  const resource = findResourceByKind(profile, object.apiVersion, object.kind) as ResourceInfo
  return applyDefaults(resource, decodeObject(resource.schema, object).value)
}

/** Compares the patch result with the recording. Validation errors after patching are out of scope. */
function replayPatchStep({ request, response }: RecordedStep, current: Json): Json {
  const resource = findResourceByKind(profile, current.apiVersion, current.kind) as ResourceInfo
  const { value, error } = applyStrategicMergePatch(resource.schema, current, JSON.parse(request.body as string))
  if (error !== undefined) {
    expect([error.code, error.message]).toEqual([response.status, response.body?.message])
    return current
  }
  if (response.status >= 300) expect(response.body?.reason).toBe('Invalid')
  if (response.status >= 300) return current
  const next = normalize(value)
  expect(
    deepEqual(withoutServerFields(next), withoutServerFields(response.body)) || [
      withoutServerFields(next),
      withoutServerFields(response.body),
    ],
  ).toBe(true)
  return next
}

function withoutServerFields(object: Json): Json {
  const copy = structuredClone(object)
  for (const key of ['uid', 'resourceVersion', 'creationTimestamp', 'namespace', 'generation'])
    delete copy.metadata[key]
  if (copy.kind === 'Service')
    for (const key of ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy']) delete copy.spec[key]
  return copy
}
