import { describe, expect, test } from 'vitest'
import { applyDefaults } from '#api/defaults/defaults'
import { withCustomResources } from '#api/schema/custom-resource'
import { decodeObject } from '#api/schema/decoding'
import { findResourceByGvr, findResourceByName, type ResourceInfo } from '#api/schema/schema'
import {
  type FieldError,
  formatInvalidObjectMessage,
  validateObjectCreate,
  validateObjectUpdate,
} from '#api/validation/validation'
import { profile } from '#test/support/profile'
import { type Json, loadRecordings, RECORDINGS_HINT, type Recording } from '../recordings.ts'

const getResourceInfo = (name: string): ResourceInfo => findResourceByName(profile, name) as ResourceInfo
const cause = (field: string, message: string): FieldError => ({ reason: 'FieldValueInvalid', field, message })

test('formats one cause directly and several as a deduplicated list', () => {
  expect(formatInvalidObjectMessage('Deployment', 'apps', 'web', [cause('a', 'x')])).toBe(
    'Deployment.apps "web" is invalid: a: x',
  )
  expect(formatInvalidObjectMessage('Pod', '', 'p', [cause('a', 'x'), cause('b', 'y'), cause('a', 'x')])).toBe(
    'Pod "p" is invalid: [a: x, b: y]',
  )
})
test('validates a custom resource against its schema', () => {
  const customResource = {
    plural: 'ws',
    group: 'g.io',
    version: 'v1',
    kind: 'W',
    namespaced: false,
    schema: { type: 'object' as const, required: ['spec'] },
  }
  const resource = findResourceByName(withCustomResources(profile, [customResource]), 'ws.g.io') as ResourceInfo
  const object = { apiVersion: 'g.io/v1', kind: 'W', metadata: { name: 'w', resourceVersion: '1' } }
  expect(validateObjectCreate(resource, object).map(({ field }) => field)).toEqual(['spec'])
  expect(validateObjectUpdate(resource, object, object).map(({ field }) => field)).toEqual(['spec'])
})
test('a Namespace phase must agree with deletionTimestamp', () => {
  const namespace = (phase: string, metadata: object = {}) =>
    ({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: 'n', resourceVersion: '1', ...metadata },
      status: { phase },
    }) as never
  const terminating = { deletionTimestamp: '2026-01-01T00:00:00Z' }
  const validateStatus = (next: never, previous: never) =>
    validateObjectUpdate(getResourceInfo('namespaces'), next, previous, 'status').map(({ message }) => message)
  expect(validateStatus(namespace('Active'), namespace('Active'))).toEqual([])
  expect(validateStatus(namespace('Terminating'), namespace('Active'))).toHaveLength(1)
  expect(validateStatus(namespace('Active', terminating), namespace('Active', terminating))).toHaveLength(1)
})
test('an Event name need not be a DNS subdomain', () => {
  const event = {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { name: 'A_B', namespace: 'default' },
    involvedObject: { namespace: 'default' },
  }
  expect(validateObjectCreate(getResourceInfo('events'), event)).toEqual([])
})

/** Recordings whose result depends on code outside validation, each with the reason. */
const SKIPPED_RECORDINGS: Readonly<Record<string, string>> = {
  'service-clusterip-outside': 'the allocator of cluster IPs',
  'service-clusterip-taken': 'the allocator of cluster IPs',
  'service-nodeport-outside': 'the allocator of node ports',
  'service-ipfamily-v6': 'the allocator of cluster IPs',
  'service-require-dual': 'the allocator of cluster IPs',
  'update-service-to-externalname': 'the allocator releases what the Service had',
  'ns-psa-bad': 'admission',
  'body-configmap-too-big': 'the recorded body is truncated',
  'fieldvalidation-strict-duplicate': 'the parser of bodies',
  'fieldvalidation-bogus-nested': 'options of the request',
  'update-pod-no-rv': 'the registry fills in the resource version',
  'eventsk8s-notime': 'reported with the group of the storage version',
  'update-pod-spec-env': 'the diff is formatted differently (docs/internals/fidelity.md)',
  'update-pod-spec-nodename': 'the diff is formatted differently (docs/internals/fidelity.md)',
  'update-pod-grace': 'the diff is formatted differently (docs/internals/fidelity.md)',
  'update-pod-resources': 'the diff is formatted differently (docs/internals/fidelity.md)',
}
const KINDS = [
  'Pod',
  'Deployment',
  'ReplicaSet',
  'Service',
  'Endpoints',
  'EndpointSlice',
  'Node',
  'Namespace',
  'ConfigMap',
  'Secret',
  'ServiceAccount',
  'Event',
  'Lease',
]
const PATH = /^\/(?:api|apis\/([^/]+))\/([^/]+)\/(?:namespaces\/([^/]+)\/)?([^/?]+)(?:\/([^/?]+))?(?:\/([^/?]+))?/

interface ValidationCase {
  readonly resource: ResourceInfo
  readonly namespace: string | undefined
  readonly subresource: string | undefined
  readonly body: Json
}
function toValidationCase({ name, category, steps }: Recording): ValidationCase | undefined {
  const { request, response } = steps.at(-1) as Recording['steps'][number]
  const [, group = '', version = '', namespace, plural = '', , subresource] = PATH.exec(request.path) ?? []
  const resource = findResourceByGvr(profile, group, version, plural)
  const body = typeof request.body === 'string' ? tryParseJson(request.body) : request.body
  if (
    resource === undefined ||
    SKIPPED_RECORDINGS[name] !== undefined ||
    category === 'Patch' ||
    category === 'Options'
  )
    return undefined
  if (body?.kind !== resource.kind || !KINDS.includes(resource.kind)) return undefined
  const isInScope =
    response.status !== 400 || /cannot unmarshal|quantities must|parsing time/.test(response.body?.message)
  return isInScope && [200, 201, 400, 422].includes(response.status)
    ? { resource, namespace, subresource, body }
    : undefined
}
function tryParseJson(text: string): Json {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

const recordings = (loadRecordings('api/validation/cases.jsonl') ?? []).filter(
  (recording) => toValidationCase(recording) !== undefined,
)
describe.skipIf(recordings.length === 0)(`recorded API server validation results (${RECORDINGS_HINT})`, () => {
  test('covers more than 200 recordings', () => {
    expect(recordings.length).toBeGreaterThan(200)
  })
  test.each(recordings.map((recording) => [recording.name, recording] as const))('%s', (_name, recording) => {
    const { resource } = toValidationCase(recording) as ValidationCase
    const { response } = recording.steps.at(-1) as Recording['steps'][number]
    const result = validateRecording(recording)
    if (response.status < 300) expect(result).toEqual([])
    else if (typeof result === 'string')
      expect(
        `${resource.kind} in version "${resource.version}" cannot be handled as a ${resource.kind}: ${result}`,
      ).toBe(response.body.message)
    else {
      expect(result.map(({ field, message, reason }) => ({ field, message, reason }))).toEqual(
        response.body.details.causes,
      )
      expect(formatInvalidObjectMessage(resource.kind, resource.group, response.body.details.name ?? '', result)).toBe(
        response.body.message,
      )
    }
  })
})

/** Returns the validation causes, or the decoding error. */
function validateRecording(recording: Recording): readonly FieldError[] | string {
  const { resource, namespace, subresource, body } = toValidationCase(recording) as ValidationCase
  const { value, error } = decodeObject(resource.schema, body)
  if (error !== undefined) return error
  const next = withAdmissionFields(applyDefaults(resource, value), namespace)
  const [first] = recording.steps
  if (recording.steps.at(-1)?.request.method === 'POST') return validateObjectCreate(resource, next)
  const previous = withAdmissionFields(
    reconstructPreviousObject(resource, body, first?.request.body, recording.steps.at(-1)?.note),
    namespace,
  )
  const proposed =
    subresource === 'status' ? { ...previous, status: next.status } : { ...next, status: previous.status }
  return validateObjectUpdate(
    resource,
    { ...proposed, metadata: { ...next.metadata, generation: previous.metadata.generation } },
    previous,
    subresource,
  )
}

/** Adds the fields that the registry and admission set before validation. */
function withAdmissionFields(object: Json, namespace: string | undefined): Json {
  const metadata = namespace === undefined ? object.metadata : { namespace, ...object.metadata }
  if (object.kind === 'Pod') return { ...object, metadata, spec: { serviceAccountName: 'default', ...object.spec } }
  const ips = object.spec?.clusterIPs ?? (object.spec?.clusterIP === undefined ? undefined : [object.spec.clusterIP])
  if (object.kind !== 'Service' || ips === undefined) return { ...object, metadata }
  return { ...object, metadata, spec: { ...object.spec, clusterIPs: ips, clusterIP: ips[0] } }
}

/** Reconstructs the old object by reverting the changes listed in the recording's note. */
function reconstructPreviousObject(resource: ResourceInfo, body: Json, created: Json, note = ''): Json {
  const base: Json = applyDefaults(resource, decodeObject(resource.schema, created).value)
  const previous = structuredClone(body)
  for (const path of Object.keys(JSON.parse(/with (\{.*\})$/.exec(note)?.[1] ?? '{}'))) {
    const parts: string[] = path.split('.')
    const last = parts.pop() as string
    const getParent = (object: Json): Json => parts.reduce((value, part) => value?.[part], object)
    const [from, to] = [getParent(base)?.[last], getParent(previous)]
    if (to === undefined) continue
    if (from === undefined) delete to[last]
    else to[last] = from
  }
  return applyDefaults(resource, decodeObject(resource.schema, previous).value)
}
