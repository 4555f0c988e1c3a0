/** Replays recorded HTTP requests against the simulated kube-apiserver and compares the responses. */
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { parse } from 'yaml'
import type { ResourceQuota } from '#api/quota/usage'
import type { ApiProfile } from '#api/schema/schema'
import type { HttpResponse } from '#machines/control-plane/kube-apiserver/http'
import type { ApiObject } from '#protocol/objects'
import type { ApiserverHarness } from '#test/support/api-server/harness'
import { ApiServerHttpHarness, type TestHttpRequest } from '#test/support/api-server/http-harness'
import { RecordingComparison } from '#test/support/api-server/recording-comparison'
import { createCaseFamily, type RecordingFamily } from '../family.ts'
import { readJsonLines } from '../recording-files.ts'
import { aggregateClusterRoles, createNamespaceDefaults, updateQuotaUsage } from './controller-stubs.ts'
import { resolveRequestUser } from './users.ts'

/** Only these families were recorded with `managedFields`. */
const FAMILIES_WITH_MANAGED_FIELDS = /server-side-apply|managed-fields/

/** @param file Path below the area, without `.jsonl`. */
export const createApiRequestFamily = (family: string, file = family): RecordingFamily =>
  createCaseFamily(
    'api',
    family,
    (folder) => readJsonLines<Case>(join(folder, 'api', `${file}.jsonl`)),
    (testCase) => ({
      name: testCase.name,
      differences: replayCase(testCase, new RecordingComparison(FAMILIES_WITH_MANAGED_FIELDS.test(family))),
    }),
  )

interface RecordedRequest extends TestHttpRequest {
  readonly method: string
  readonly user?: string
}
interface RecordedResponse {
  readonly status: number
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: unknown
  readonly events?: readonly { readonly type: string; readonly object: unknown }[]
}
interface Step {
  readonly setup?: true
  readonly note?: string
  readonly request?: RecordedRequest
  readonly response?: RecordedResponse
}
interface Case {
  readonly name: string
  readonly category: string
  readonly steps: readonly Step[]
}

/** The date of the recording. Some printed ages are computed from fixed timestamps. */
const RECORDED_AT = Date.parse('2026-11-21T12:00:00Z')

/** Replays a case and returns the differences of the first step that has any. */
function replayCase({ steps }: Case, comparison: RecordingComparison): readonly string[] {
  const conversation = new ApiServerHttpHarness()
  conversation.server.at = RECORDED_AT
  prepareServer(conversation.server, steps)
  let created: ApiObject | undefined
  for (const { setup, note, request, response } of steps) {
    // Build information is not compared.
    if (request === undefined || response === undefined || request.path === '/version') continue
    const [sent, user] = resolveRequestUser(
      comparison.fillPlaceholders(expandAbbreviations(resolveDerivedBody(request, note, created))),
    )
    const requestLine = `${request.method} ${request.path}`
    if (response.events !== undefined) {
      if (note?.startsWith('meanwhile') === true) return ['watches with concurrent requests are not supported']
      compareEvents(comparison, response.events, conversation.watch(sent, user))
    } else {
      const actualResponse = conversation.send(sent, user)
      if (actualResponse.code < 300 && request.method === 'POST')
        created = parseResponseObject(actualResponse) ?? created
      if (setup !== true) compareResponse(comparison, response, actualResponse, conversation.server.profile)
      else if (actualResponse.code >= 300) return [`setup: ${actualResponse.body}`]
      else emulateControllers(conversation.server, created)
      conversation.server.pollCrdFinalizers()
    }
    if (comparison.differences.length > 0) return [requestLine, ...comparison.differences]
  }
  return []
}

/** Applies the controller writes that the recorder waited for before its next step. */
function emulateControllers(server: ApiserverHarness, created: ApiObject | undefined): void {
  if (created?.kind === 'Namespace') createNamespaceDefaults(server, created.metadata.name)
  if (created?.kind === 'ResourceQuota') updateQuotaUsage(server, created as ResourceQuota)
}

const parseResponseObject = ({ headers, body }: HttpResponse): ApiObject | undefined =>
  headers['content-type'] === 'application/json' ? (JSON.parse(body) as ApiObject) : undefined

function compareResponse(
  comparison: RecordingComparison,
  { status, headers = {}, body }: RecordedResponse,
  actualResponse: HttpResponse,
  { resources }: ApiProfile,
): void {
  comparison.compare(status, actualResponse.code, 'code')
  // Only the simulator says which other release accepts a refused value or serves a missing subresource.
  const hint = /(, )?299 - "(Kubernetes [\d.]+ accepts|pods\/resize is not served:) [^"]*"/
  const warning = actualResponse.headers['warning']?.replace(hint, '')
  comparison.compare(headers['Warning'], warning || undefined, 'warning')
  if (body === undefined || body === null || body === '<long>' || body === '<created>') return
  const read = headers['Content-Type']?.includes('yaml') === true ? parse : String
  if (typeof body === 'string') comparison.compare(read(body), read(actualResponse.body))
  else {
    const actual = JSON.parse(stripColumnDescriptions(actualResponse.body)) as ErrorStatus
    const isCustomResource = resources.some(({ group, custom }) => custom === true && group === actual.details?.group)
    comparison.compare(body, isCustomResource ? sortCausesAsRecorded(body, actual) : actual)
  }
}
interface ErrorStatus {
  readonly message?: string
  readonly details?: { readonly group?: string; readonly causes?: readonly { field: string; message: string }[] }
}
/**
 * Sorts validation errors into the recorded order, because upstream validates the fields of a custom resource in random
 * map order.
 */
function sortCausesAsRecorded(recorded: ErrorStatus, actual: ErrorStatus): ErrorStatus {
  const { message, details } = actual
  const [recordedCauses, causes] = [recorded.details?.causes ?? [], details?.causes ?? []]
  if (causes.length < 2) return actual
  const recordedIndex = (cause: object): number =>
    recordedCauses.findIndex((recordedCause) => isDeepStrictEqual(recordedCause, cause))
  const sorted = causes.toSorted((a, b) => recordedIndex(a) - recordedIndex(b))
  const formatCauses = (list: typeof causes): string =>
    list.map(({ field, message: reason }) => `${field}: ${reason}`).join(', ')
  const sortedMessage = message?.replace(formatCauses(causes), () => formatCauses(sorted)) ?? ''
  return { ...actual, details: { ...details, causes: sorted }, message: sortedMessage }
}

/** The recordings omit the descriptions of Table columns. */
const stripColumnDescriptions = (body: string): string => body.replaceAll('"description":"",', '')

/** Compares the initial events of a watch. */
function compareEvents(
  comparison: RecordingComparison,
  expected: RecordedResponse['events'],
  actual: readonly unknown[],
): void {
  comparison.compare(expected, actual)
}

/** Builds a request body that the recording describes as changes to the previously created object. */
function resolveDerivedBody(
  request: RecordedRequest,
  note: string | undefined,
  created: ApiObject | undefined,
): RecordedRequest {
  const match = /^body = object returned by create, with (.*)$/.exec(note ?? '')
  if (match === null || created === undefined) return request
  const body = structuredClone(created) as unknown as Record<string, unknown>
  const changes = JSON.parse(match[1] as string) as Readonly<Record<string, unknown>>
  for (const [path, value] of Object.entries(changes))
    setAtPath(body, path.replace(/\[(\d+)\]/g, '.$1').split('.'), value)
  return { ...request, body }
}
function setAtPath(target: Record<string, unknown>, [key = '', ...rest]: readonly string[], value: unknown): void {
  if (rest.length > 0) setAtPath((target[key] ??= {}) as Record<string, unknown>, rest, value)
  else if (value === '<deleted>') delete target[key]
  else target[key] = value
}

/** Expands the placeholders that replace very long values in a recording. */
function expandAbbreviations(request: RecordedRequest): RecordedRequest {
  const [, operations] = /^<array of (\d+) test operations>$/.exec(String(request.body)) ?? []
  if (operations !== undefined) {
    const operation = { op: 'test', path: '/metadata/name', value: '' }
    return { ...request, body: JSON.stringify(Array.from({ length: Number(operations) }, () => operation)) }
  }
  const text = JSON.stringify(request)
  if (!text.includes(' repeated ')) return request
  return JSON.parse(
    text.replace(/<\\"(.)\\" repeated (\d+) times>/g, (_, character: string, times) => character.repeat(Number(times))),
  ) as RecordedRequest
}

/** Creates the namespaces that a case assumes to exist, and the objects that controllers would add to them. */
function prepareServer(server: ApiserverHarness, steps: readonly Step[]): void {
  if (steps.some(({ request }) => request?.user !== undefined)) aggregateClusterRoles(server)
  for (const namespace of ['default', 'kube-system']) createNamespaceDefaults(server, namespace)
  for (const namespace of findRequiredNamespaces(steps)) {
    server.request({ verb: 'create', resource: 'namespaces', body: { metadata: { name: namespace } } })
    createNamespaceDefaults(server, namespace)
  }
}

function findRequiredNamespaces(steps: readonly Step[]): ReadonlySet<string> {
  const createsNamespace = (step: Step): boolean =>
    step.request?.method === 'POST' && step.request.path === '/api/v1/namespaces'
  if (steps.some(createsNamespace)) return new Set()
  return new Set(
    steps.flatMap(
      ({ request }) => /\/namespaces\/(defaults|validation|[a-z-]*base)\//.exec(request?.path ?? '')?.[1] ?? [],
    ),
  )
}
