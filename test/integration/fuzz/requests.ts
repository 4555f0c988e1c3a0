/** Generates one fuzz case: a request derived from the corpus and from what the cluster currently holds. */

import { createJsonMergePatch } from '#api/patch/merge'
import { type ApiProfile, type ResourceInfo, type Schema } from '#api/schema/schema'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { getOwnProperty } from '#base/collections/own-property'
import { isRecord } from '#base/collections/records'
import type { ApiObject } from '#protocol/objects'
import type { Request } from '#test/support/api-server/fuzz-client'
import { collectionPath, findResource, instantiate, listServedTemplates } from './corpus.ts'
import { chance, mutate, PROTOTYPE_KEYS, pick, type Random, STRINGS } from './mutate.ts'

/** A valid document, and where it can be sent. */
interface Target {
  readonly path: string
  readonly schema: Schema
  readonly document: object
  readonly focus?: string
}

/** Kinds with the most code behind them are picked more often. */
const FREQUENT = /^(Pod|Node|Service|Deployment|StatefulSet|DaemonSet|Job|CustomResourceDefinition|Widget)$/
const getWeightedTemplates = memoizeByIdentity((profile: ApiProfile) =>
  listServedTemplates(profile).flatMap((each) => (FREQUENT.test(each.kind) ? [each, each, each] : [each])),
)
export const TABLE = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' }

/** Returns the stored objects of a resource, in the resource's version. */
export type ObjectLister = (resource: ResourceInfo) => readonly ApiObject[]

/**
 * @param profile The kinds of the base cluster; earlier cases may have removed some.
 * @param suffix Makes the name of a new object unique.
 */
export function generateRequest(random: Random, profile: ApiProfile, list: ObjectLister, suffix: string): Request {
  const template = pick(random, getWeightedTemplates(profile))
  const resource = findResource(profile, template)
  const { schema } = resource
  const live = pickLiveObject(random, list(resource), instantiate(template).metadata.name)
  if (live === undefined || chance(random, 45)) {
    const document = instantiate(template, suffix)
    const path = collectionPath(resource)
    return chance(random, resource.verbs.includes('update') ? 85 : 98)
      ? { method: 'POST', path, body: mutate(random, schema, document) }
      : generateUpdate(random, { path: `${path}/${document.metadata.name ?? 'a'}`, schema, document })
  }
  const collection = collectionPath(resource, live.metadata.namespace)
  const path = `${collection}/${encodeURIComponent(live.metadata.name)}`
  if (chance(random, 7)) return generateRead(random, pick(random, [collection, collection, path, `${path}/scale`]))
  if (chance(random, 8)) {
    const options = { gracePeriodSeconds: 1, propagationPolicy: pick(random, ['Foreground', 'Background', 'Orphan']) }
    const body = mutate(random, findDefinition(profile, 'meta.v1.DeleteOptions'), options)
    return { method: 'DELETE', path: chance(random, 10) ? `${collection}?labelSelector=app` : path, body }
  }
  const subresources = resource.subresources.filter((name) => !/attach|exec|log|portforward|proxy/.test(name))
  if (subresources.length === 0 || chance(random, 50)) return generateUpdate(random, { path, schema, document: live })
  const name = subresources.includes('status') && chance(random, 40) ? 'status' : pick(random, subresources)
  const target = { path: `${path}/${name}`, schema, ...describeSubresource(profile, name, live, template) }
  return /binding|eviction|token/.test(name)
    ? { method: 'POST', path: target.path, body: mutate(random, target.schema, target.document) }
    : generateUpdate(random, target)
}

/** Picks the corpus object or any other of its kind, including those that controllers and earlier cases created. */
function pickLiveObject(random: Random, objects: readonly ApiObject[], name: string): ApiObject | undefined {
  return chance(random, 40) ? objects.find((each) => each.metadata.name === name) : pick(random, objects)
}

function findDefinition({ definitions }: ApiProfile, suffix: string): Schema {
  const schema = Object.values(definitions).find(({ definition }) => definition?.endsWith(suffix))
  if (schema === undefined) throw new Error(`the profile has no definition ${suffix}`)
  return schema
}

function describeSubresource(profile: ApiProfile, name: string, live: ApiObject, template: ApiObject) {
  const typed = (definition: string, fields: object) => ({
    schema: findDefinition(profile, definition),
    document: { metadata: { name: live.metadata.name }, ...fields },
  })
  switch (name) {
    case 'scale':
      return typed('v1.Scale', { apiVersion: 'autoscaling/v1', kind: 'Scale', spec: { replicas: 2 } })
    case 'binding':
      return typed('v1.Binding', { target: { name: 'node-1' } })
    case 'eviction':
      return typed('v1.Eviction', { deleteOptions: { preconditions: { uid: live.metadata.uid } } })
    case 'token': {
      const boundObjectRef = { apiVersion: 'v1', kind: 'Secret', name: 'secret' }
      return typed('authentication.v1.TokenRequest', { spec: { audiences: ['a'], boundObjectRef } })
    }
    case 'ephemeralcontainers': {
      const spec = { ...(live as { spec?: object }).spec, ephemeralContainers: [{ name: 'debug', image: 'busybox' }] }
      return { document: { ...live, spec } }
    }
    case 'resize':
      return { document: live, focus: 'spec' }
    default: {
      const { status = {} } = template as { status?: object }
      return {
        document: { ...live, status: { ...status, ...(live as { status?: object }).status } },
        focus: name === 'finalize' ? 'spec' : 'status',
      }
    }
  }
}

/** Sends a mutation as a PUT or as one of the four patch types. Sometimes the patch itself is malformed. */
function generateUpdate(random: Random, { path, schema, document, focus }: Target): Request {
  const type = pick(random, ['put', 'put', 'json', 'merge', 'strategic-merge', 'apply'])
  const without = type === 'apply' ? 'managedFields' : undefined
  const before = JSON.parse(JSON.stringify(document, (key, value) => (key === without ? undefined : value)))
  const after = mutate(random, schema, before, focus)
  const query = chance(random, 10) ? generateQuery(random) : ''
  if (type === 'put') return { method: 'PUT', path: `${path}?${query}`, body: after }
  const headers = { 'content-type': `application/${type}-patch+${type === 'apply' ? 'yaml' : 'json'}` }
  if (type === 'apply')
    return { method: 'PATCH', path: `${path}?fieldManager=fuzz&force=${chance(random, 80)}`, headers, body: after }
  let body =
    type === 'json'
      ? diffAsJsonPatch(random, before, after)
      : isRecord(after)
        ? createJsonMergePatch(before, after)
        : after
  if (type === 'strategic-merge' && chance(random, 30)) body = addDirectives(random, body)
  if (chance(random, 15)) body = mutate(random, {}, body)
  return { method: 'PATCH', path: `${path}?${query}`, headers, body }
}

function diffAsJsonPatch(random: Random, before: unknown, after: unknown, path = ''): readonly object[] {
  if (before === after) return []
  if (after === undefined) return [{ op: 'remove', path }]
  if (!isRecord(before) || !isRecord(after)) {
    if (JSON.stringify(before) === JSON.stringify(after)) return []
    if (chance(random, 85)) return [{ op: before === undefined ? 'add' : 'replace', path, value: after }]
    const from = pick(random, ['', path, '/metadata', '/spec', '/constructor', '/metadata/__proto__'])
    return [
      pick<object>(random, [
        { op: 'move', path, from },
        { op: 'copy', path, from },
        { op: 'test', path, value: after },
      ]),
    ]
  }
  return Object.keys({ ...before, ...after }).flatMap((key) =>
    diffAsJsonPatch(
      random,
      getOwnProperty(before, key),
      getOwnProperty(after, key),
      `${path}/${key.replaceAll('/', '~1')}`,
    ),
  )
}

function addDirectives(random: Random, patch: unknown): unknown {
  return JSON.parse(JSON.stringify(patch), (_, value) => {
    if (!isRecord(value) || chance(random, 70)) return value
    const key = pick(random, Object.keys(value)) ?? 'constructor'
    const directive = pick<object>(random, [
      { $patch: pick(random, ['replace', 'delete', 'merge']) },
      { $retainKeys: Object.keys(value) },
      { [`$setElementOrder/${key}`]: getOwnProperty(value, key) ?? [null] },
      { [`$deleteFromPrimitiveList/${key}`]: getOwnProperty(value, key) ?? [null] },
    ])
    return { ...value, ...directive }
  })
}

const PARAMETERS = [
  ...['labelSelector', 'fieldSelector', 'resourceVersion', 'resourceVersionMatch', 'continue', 'limit', 'watch'],
  ...['timeoutSeconds', 'includeObject', 'fieldManager', 'fieldValidation', 'dryRun', 'pretty', '__proto__'],
]

function generateQuery(random: Random): string {
  const key = pick(random, PROTOTYPE_KEYS)
  if (chance(random, 30)) return pick(random, ['dryRun=All', 'fieldValidation=Strict', 'limit=1', 'watch=1'])
  const value = pick(random, chance(random, 50) ? STRINGS : [`${key}=a`, `!${key}`, `${key}>1`, 'bnVsbA', 'e30'])
  return `${pick(random, PARAMETERS)}=${encodeURIComponent(value)}`
}

function generateRead(random: Random, validPath: string): Request {
  const other = pick(random, ['/apis', '/apis/apps/v1', '/healthz/ping', '/openapi/v3/apis/fuzz.example.com/v1'])
  const segments = (chance(random, 90) ? validPath : other).split('/')
  if (chance(random, 30)) segments[pick(random, [...segments.keys()]) + 1] = pick(random, [...PROTOTYPE_KEYS, '%', ''])
  const path = `${segments.join('/')}?${generateQuery(random)}&${generateQuery(random)}`
  return { method: 'GET', path, headers: pick(random, [TABLE, {}, { 'impersonate-user': 'alice' }]) }
}
