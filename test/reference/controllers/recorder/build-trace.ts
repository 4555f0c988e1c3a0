/** Turns what a real control plane did during one scenario into a trace. */
import { createJsonMergePatch } from '#api/patch/merge'
import type { ApiObject, Event } from '#protocol/objects'
import type {
  ControllerTrace,
  JsonObject,
  RecordedApiRequest,
  RecordedEvent,
  RecordedObject,
  RecordedObjectChange,
} from '../trace.ts'
import type { AuditEvent, WatchedChange } from './control-plane.ts'

type TraceHeader = Omit<ControllerTrace, 'objects' | 'events' | 'requests' | 'final'>
type NumberedChange = WatchedChange & { readonly n: number; readonly t: number }

const SERVICE_ACCOUNT_PREFIX = 'system:serviceaccount:kube-system:'
const RANDOM_SUFFIX_LENGTH = 5
const UNRECORDED_RESOURCES: ReadonlySet<unknown> = new Set(['events', 'leases'])

/** @param startedAt Wall-clock time at the start of the scenario, in ms. */
export function buildTrace(
  header: TraceHeader,
  startedAt: number,
  allChanges: readonly WatchedChange[],
  auditLog: readonly AuditEvent[],
): ControllerTrace {
  const toSeconds = (at: number): number => Math.round((at - startedAt) / 10) / 100
  const isDuringScenario = (t: number): boolean => t >= 0 && t <= header.duration
  // The names of a scenario's namespaces and cluster-scoped objects are its own name, or that and `--`.
  const isOwn = ({ namespace, name }: { readonly namespace?: string; readonly name?: string }): boolean =>
    (namespace ?? name)?.split('--')[0] === header.name
  const changes = allChanges
    .filter(({ object }) => isOwn(object.kind === 'Event' ? (object as Event).involvedObject : object.metadata))
    .toSorted((a, b) => Number(a.object.metadata.resourceVersion) - Number(b.object.metadata.resourceVersion))
  const earlier = changes.filter(({ at }) => at < startedAt)
  const current = changes
    .filter(({ at }) => at >= startedAt && isDuringScenario(toSeconds(at)))
    .map((change, i) => ({ ...change, n: i + 1, t: toSeconds(change.at) }))
  const objectChanges = current.filter(({ object }) => object.kind !== 'Event')
  const objects = [...new Set(objectChanges.map(({ object }) => object.metadata.uid))].map((uid) => {
    const hasUid = ({ object }: WatchedChange): boolean => object.metadata.uid === uid
    return buildRecordedObject(header, objectChanges.filter(hasUid), earlier.findLast(hasUid)?.object)
  })
  const requests = auditLog.flatMap((event): RecordedApiRequest[] => {
    const { objectRef = {}, verb, responseStatus } = event
    const t = toSeconds(Date.parse(event.requestReceivedTimestamp))
    const writer = getWriter(event)
    if (writer === undefined || !isDuringScenario(t) || !isOwn(objectRef)) return []
    if (UNRECORDED_RESOURCES.has(objectRef.resource)) return []
    const resource = [objectRef.resource, objectRef.subresource ?? []].flat().join('/')
    return [[t, writer, verb, resource, objectRef.name ?? '', responseStatus.code]]
  })
  const events = current.filter(({ object }) => object.kind === 'Event').map(buildRecordedEvent)
  const final = objects
    .filter(({ history }) => history.at(-1)?.type !== 'DELETED')
    .map(({ kind, namespace, name }) => [kind, namespace ?? [], name].flat().join('/'))
  const generated = objectChanges.map(({ object }) => object.metadata).filter(hasRandomName)
  return insertPlaceholders({ ...header, objects, events, requests, final }, generated, startedAt)
}

/** A StatefulSet's pods have a `generateName`, too. */
const hasRandomName = ({ name, generateName }: ApiObject['metadata']): boolean =>
  generateName !== undefined && name.length === generateName.length + RANDOM_SUFFIX_LENGTH

/** Returns undefined for the recorder's own requests. */
function getWriter({ user, userAgent = '' }: AuditEvent): string | undefined {
  if (user.username.startsWith(SERVICE_ACCOUNT_PREFIX)) return user.username.slice(SERVICE_ACCOUNT_PREFIX.length)
  return ['kube-scheduler', 'kube-controller-manager'].find((program) => userAgent.startsWith(program))
}

function buildRecordedObject(
  header: TraceHeader,
  changes: readonly NumberedChange[],
  initial: ApiObject | undefined,
): RecordedObject {
  const { kind, metadata } = (changes[0] as NumberedChange).object
  const { name, namespace = header.namespace } = metadata
  const history = changes.map(({ n, t, type, object }, i): RecordedObjectChange => {
    const previous = changes[i - 1]?.object ?? initial
    const state = stripMetadata(object)
    if (previous === undefined) return { n, t, type, object: state }
    return { n, t, type, patch: createJsonMergePatch(stripMetadata(previous), state) }
  })
  return {
    kind,
    name,
    ...(namespace === header.namespace ? {} : { namespace }),
    ...(initial === undefined ? {} : { initial: stripMetadata(initial) }),
    history,
  }
}

function stripMetadata(object: ApiObject): JsonObject {
  const { resourceVersion: _, managedFields: __, ...metadata } = object.metadata
  return { ...object, metadata }
}

function buildRecordedEvent({ n, t, type: op, object }: NumberedChange): RecordedEvent {
  const { type = '', reason = '', message = '', source, reportingComponent = '', involvedObject } = object as Event
  const component = source?.component ?? reportingComponent
  return { n, t, op, type, reason, message, component, object: `${involvedObject.kind}/${involvedObject.name}` }
}

/** Replaces the values that differ from run to run. Placeholders of one sort are numbered by first appearance. */
function insertPlaceholders(
  trace: ControllerTrace,
  generated: readonly ApiObject['metadata'][],
  startedAt: number,
): ControllerTrace {
  const numbered = (sort: string): ((value: string) => string) => {
    const numbers = new Map<string, number>()
    return (value) => {
      numbers.set(value, numbers.get(value) ?? numbers.size + 1)
      return `<${sort}:${numbers.get(value)}>`
    }
  }
  const maskSuffix = numbered('rand')
  const names = new Map(generated.map(({ name, generateName }) => [name, `${generateName}${maskSuffix(name)}`]))
  const text = JSON.stringify(trace)
    .replace(/[a-z0-9]+(?:-+[a-z0-9]+)+/g, (word) => names.get(word) ?? word)
    .replace(/\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g, numbered('uid'))
    .replace(/\bkwok-\d\b/g, numbered('node'))
    .replace(/\b10\.0\.\d+\.\d+\b/g, numbered('podip'))
    .replace(/\b10\.96\.\d+\.\d+\b/g, numbered('clusterip'))
    .replace(/"resourceVersion":"\d+"/g, '"resourceVersion":"<rv>"')
    .replace(/"ca\.crt":"[^"]*"/g, '"ca.crt":"<pem>"')
    .replace(/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g, (timestamp) => {
      const seconds = (Date.parse(timestamp) - Math.floor(startedAt / 1_000) * 1_000) / 1_000
      return `<t${seconds < 0 ? '' : '+'}${seconds}>`
    })
  return JSON.parse(text) as ControllerTrace
}
