/**
 * Compares the normalized timelines of a replay and its recording. Implements rules 1 to 3 under "Comparing" in the
 * README of the recordings, and checks timing.
 */
import { isFarFuture } from './timestamps.ts'
import type { EmittedEvent, JsonObject, ObjectHistory, ObjectVersion, ScenarioTimeline } from './trace.ts'

export interface TraceDifference {
  readonly text: string
  /** How much later the change occurred in the replay. Set only if timing is the sole difference. */
  readonly lateBySeconds?: number
}
const toDifference = (text: string): TraceDifference => ({ text })

/** @param toleranceSeconds How much earlier or later than recorded a change may occur. */
export function diffTimelines(
  actual: ScenarioTimeline,
  expected: ScenarioTimeline,
  toleranceSeconds: number,
): readonly TraceDifference[] {
  return [
    ...diffObjectHistories(actual, expected, toleranceSeconds),
    ...diffScalingOrder(actual, expected).map(toDifference),
    ...diffEvents(actual.events, expected.events).map(toDifference),
  ]
}

/** Rules 1 and 2: each recorded object must appear once, with the same sequence of changes and the same final state. */
function diffObjectHistories(
  actual: ScenarioTimeline,
  expected: ScenarioTimeline,
  toleranceSeconds: number,
): readonly TraceDifference[] {
  const differences: TraceDifference[] = []
  const [actualByKey, expectedByKey] = [groupByKey(actual.histories), groupByKey(expected.histories)]
  for (const name of new Set([...expectedByKey.keys(), ...actualByKey.keys()])) {
    const unmatched = [...(actualByKey.get(name) ?? [])]
    const missed: ObjectHistory[] = []
    for (const history of expectedByKey.get(name) ?? []) {
      const index = unmatched.findIndex((candidate) => diffHistory(candidate, history, toleranceSeconds).length === 0)
      if (index < 0) missed.push(history)
      else unmatched.splice(index, 1)
    }
    if (isInterchangeablePod(name) && matchStartsAndEnds(unmatched, missed, toleranceSeconds)) continue
    for (const history of missed) {
      const candidate = findClosestByStartTime(unmatched, history)
      if (candidate === undefined) differences.push(toDifference(`${name}: is missing`))
      else
        differences.push(
          ...diffHistory(candidate, history, toleranceSeconds).map((difference) => ({
            ...difference,
            text: `${name}: ${difference.text}`,
          })),
        )
      unmatched.splice(unmatched.indexOf(candidate as ObjectHistory), candidate === undefined ? 0 : 1)
    }
    for (const history of unmatched)
      differences.push(toDifference(`${name}: is unexpected, first seen at ${history[0]?.t.toFixed(1)} s`))
  }
  return differences
}

const getHistoryKey = (history: ObjectHistory): string => {
  const { kind, metadata } = history[0]?.object as unknown as {
    kind: string
    metadata: { name: string; namespace?: string }
  }
  return [kind, metadata.namespace, metadata.name].filter((part) => part !== undefined).join('/')
}
function groupByKey(histories: readonly ObjectHistory[]): ReadonlyMap<string, readonly ObjectHistory[]> {
  const groups = new Map<string, ObjectHistory[]>()
  for (const history of histories) {
    const name = getHistoryKey(history)
    const group = groups.get(name)
    if (group === undefined) groups.set(name, [history])
    else group.push(history)
  }
  return groups
}
/**
 * Random UIDs decide which of several equivalent pods is deleted, so the starts and ends of their histories are matched
 * separately. An end includes the readiness of the pod when it was deleted.
 */
const isInterchangeablePod = (name: string): boolean => name.startsWith('Pod/') && name.endsWith('<rand>')
function matchStartsAndEnds(
  actual: readonly ObjectHistory[],
  expected: readonly ObjectHistory[],
  toleranceSeconds: number,
): boolean {
  return [getHistoryStart, getHistoryEnd].every((select) => {
    const unmatched = actual.map(select)
    return (
      actual.length === expected.length &&
      expected.map(select).every((history) => {
        const index = unmatched.findIndex((candidate) => diffHistory(candidate, history, toleranceSeconds).length === 0)
        if (index >= 0) unmatched.splice(index, 1)
        return index >= 0
      })
    )
  })
}
const isTerminating = ({ object }: ObjectVersion): boolean =>
  (object['metadata'] as JsonObject)['deletionTimestamp'] !== undefined
const getHistoryStart = (history: ObjectHistory): ObjectHistory =>
  history.filter((version) => !isTerminating(version)).slice(0, 3)
function getHistoryEnd(history: ObjectHistory): ObjectHistory {
  const index = history.findIndex(isTerminating)
  return index < 0 ? history.slice(-1).map((last) => ({ ...last, t: 0 })) : history.slice(index)
}

/** Returns the unmatched history whose start time is closest to that of the given history. */
const findClosestByStartTime = (
  unmatched: readonly ObjectHistory[],
  { 0: first }: ObjectHistory,
): ObjectHistory | undefined =>
  unmatched.toSorted((a, b) => computeStartDistance(a, first) - computeStartDistance(b, first))[0]
const computeStartDistance = (history: ObjectHistory, first: ObjectVersion | undefined): number =>
  Math.abs((history[0]?.t ?? 0) - (first?.t ?? 0))

function diffHistory(
  actual: ObjectHistory,
  expected: ObjectHistory,
  toleranceSeconds: number,
): readonly TraceDifference[] {
  const [actualTracks, expectedTracks] = [buildTracks(actual), buildTracks(expected)]
  for (const [i, track] of expectedTracks.entries()) {
    const differences = diffTrack(actualTracks[i] ?? [], track, toleranceSeconds)
    if (differences.length > 0) return differences
  }
  return [
    ...diffConditions(actual, expected, toleranceSeconds),
    ...diffFinalVersions(actual.at(-1), expected.at(-1), toleranceSeconds),
  ]
}

function diffTrack(
  actual: readonly TimedState[],
  expected: readonly TimedState[],
  toleranceSeconds: number,
): readonly TraceDifference[] {
  for (let i = 0; i < Math.max(actual.length, expected.length); i++) {
    const [a, b] = [actual[i], expected[i]]
    if (a === undefined) return [toDifference(`change ${i} is missing: at ${b?.t} s ${formatTruncated(b?.state)}`)]
    if (b === undefined)
      return [toDifference(`change ${i} is unexpected: at ${a.t.toFixed(2)} s ${formatTruncated(a.state)}`)]
    const mismatches = diffValues(a.state, b.state, `change ${i}`)
    if (mismatches.length > 0) return mismatches.map(toDifference)
    if (exceedsTolerance(a.t, b.t, toleranceSeconds)) return [createTimingDifference(`change ${i}`, a.t, b.t)]
  }
  return []
}
const exceedsTolerance = (actual: number, expected: number, toleranceSeconds: number): boolean =>
  Math.abs(actual - expected) > toleranceSeconds
const createTimingDifference = (label: string, actual: number, expected: number): TraceDifference => ({
  text: `${label} comes at ${actual.toFixed(2)} s, not at ${expected} s`,
  lateBySeconds: actual - expected,
})

function diffFinalVersions(
  actual: ObjectVersion | undefined,
  expected: ObjectVersion | undefined,
  toleranceSeconds: number,
): readonly TraceDifference[] {
  if (actual === undefined || expected === undefined || expected.type === 'DELETED') return []
  const mismatches = diffValues(normalizeFinalState(actual.object), normalizeFinalState(expected.object), 'final state')
  if (mismatches.length > 0 || !exceedsTolerance(actual.t, expected.t, toleranceSeconds))
    return mismatches.map(toDifference)
  return [createTimingDifference('the final state', actual.t, expected.t)]
}
const formatTruncated = (value: unknown): string => (JSON.stringify(value) ?? '').slice(0, 160)

interface TimedState {
  readonly t: number
  readonly state: unknown
}
/**
 * Returns the changes of an object that are stable across runs. Fields that different controllers write independently
 * go into separate tracks.
 */
function buildTracks(history: ObjectHistory): readonly (readonly TimedState[])[] {
  const kind = history[0]?.object['kind']
  return (kind === 'Node' ? NODE_TRACKS : [extractStableState]).map((select) => listStateChanges(history, select))
}
function listStateChanges(history: ObjectHistory, select: (object: JsonObject) => unknown): readonly TimedState[] {
  const list: TimedState[] = []
  let before = ''
  for (const { t, type, object } of history) {
    const state = type === 'DELETED' ? 'deleted' : select(object)
    const text = JSON.stringify(state)
    if (text !== before) list.push({ t, state })
    before = text
  }
  return list
}

/**
 * Extracts the desired state, deletion timestamp, owners and finalizers. Only `nodeName` is taken from a pod spec: the
 * rest never changes and is compared in the final state.
 */
function extractStableState(object: JsonObject): unknown {
  const { kind, spec, data, metadata } = object as {
    kind: string
    spec?: JsonObject
    data?: unknown
    metadata: JsonObject
  }
  const { deletionTimestamp, ownerReferences, finalizers } = metadata
  const desired = kind === 'Pod' ? { nodeName: spec?.['nodeName'] } : spec
  return sortKeys({ wanted: desired, data, deletionTimestamp, ownerReferences, finalizers })
}
/** Different controllers write the pod CIDRs and the taints of a Node. */
const NODE_TRACKS = [
  (object: JsonObject): unknown => {
    const { podCIDR: _, podCIDRs: __, ...spec } = (object['spec'] ?? {}) as JsonObject
    return extractStableState({ ...object, spec })
  },
  ({ spec }: JsonObject): unknown => ({ podCIDRs: (spec as JsonObject | undefined)?.['podCIDRs'] }),
]

/**
 * Compares the sequences of an object's conditions. Status updates may be merged or split, so either sequence may be a
 * subsequence of the other.
 */
function diffConditions(
  actual: ObjectHistory,
  expected: ObjectHistory,
  toleranceSeconds: number,
): readonly TraceDifference[] {
  const [actualStates, expectedStates] = [listConditionChanges(actual), listConditionChanges(expected)]
  const forwardPairs = matchSubsequence(actualStates, expectedStates)
  const matchedPairs = forwardPairs ?? matchSubsequence(expectedStates, actualStates)
  const formatStates = (list: readonly TimedState[]): string => list.map(({ state }) => state).join(' → ')
  if (matchedPairs === undefined)
    return [toDifference(`conditions: ${formatStates(actualStates)} is not ${formatStates(expectedStates)}`)]
  const pairs = forwardPairs === undefined ? matchedPairs.map(([a, b]) => [b, a] as const) : matchedPairs
  const mistimed = pairs.find(([a, b]) => exceedsTolerance(a.t, b.t, toleranceSeconds))
  return mistimed === undefined ? [] : [createTimingDifference(String(mistimed[0].state), mistimed[0].t, mistimed[1].t)]
}
function listConditionChanges(history: ObjectHistory): readonly TimedState[] {
  const list: TimedState[] = []
  for (const { t, object } of history) {
    const status = object['status'] as { phase?: string; conditions?: readonly Record<string, string>[] } | undefined
    const conditions = (status?.conditions ?? []).map(
      ({ type, status, reason }) => `${type}=${status}${reason ? `(${reason})` : ''}`,
    )
    const state = [status?.phase, ...conditions.toSorted()].filter((part) => part !== undefined).join(' ')
    if (state !== list.at(-1)?.state) list.push({ t, state })
  }
  return list
}
/** Pairs up equal states if `small` is a subsequence of `large`. Returns undefined otherwise. */
function matchSubsequence(
  small: readonly TimedState[],
  large: readonly TimedState[],
): readonly (readonly [TimedState, TimedState])[] | undefined {
  const pairs: (readonly [TimedState, TimedState])[] = []
  for (const entry of large) {
    const next = small[pairs.length]
    if (next !== undefined && next.state === entry.state) pairs.push([next, entry])
  }
  return pairs.length === small.length ? pairs : undefined
}

/** Compares the order in which each Deployment scales its ReplicaSets. */
function diffScalingOrder(actual: ScenarioTimeline, expected: ScenarioTimeline): readonly string[] {
  const [actualSteps, expectedSteps] = [listScalingSteps(actual), listScalingSteps(expected)]
  return [...expectedSteps].flatMap(([owner, list]) => {
    const ownerSteps = actualSteps.get(owner) ?? []
    return ownerSteps.join() === list.join()
      ? []
      : [`${owner}: sizes ${ownerSteps.join(', ')} are not ${list.join(', ')}`]
  })
}
function listScalingSteps({ histories }: ScenarioTimeline): ReadonlyMap<string, readonly string[]> {
  const versions = histories
    .filter((history) => getHistoryKey(history).startsWith('ReplicaSet/'))
    .flatMap((history) => history.map((version) => ({ ...version, history })))
  const lists = new Map<string, string[]>()
  const lastReplicas = new Map<ObjectHistory, unknown>()
  for (const { history, object, type } of versions.toSorted((a, b) => a.n - b.n)) {
    const { metadata, spec } = object as {
      metadata: { name: string; ownerReferences?: readonly { kind: string; name: string }[] }
      spec: JsonObject
    }
    const owner = metadata.ownerReferences?.find(({ kind }) => kind === 'Deployment')?.name
    if (owner === undefined || type === 'DELETED' || lastReplicas.get(history) === spec['replicas']) continue
    lastReplicas.set(history, spec['replicas'])
    lists.set(owner, [...(lists.get(owner) ?? []), `${metadata.name}=${spec['replicas']}`])
  }
  return lists
}

/** Rule 3: each Event must be emitted as often as recorded. */
function diffEvents(actual: readonly EmittedEvent[], expected: readonly EmittedEvent[]): readonly string[] {
  const [actualCounts, expectedCounts] = [countEvents(actual), countEvents(expected)]
  return [...new Set([...expectedCounts.keys(), ...actualCounts.keys()])].flatMap((text) => {
    const [a = 0, b = 0] = [actualCounts.get(text), expectedCounts.get(text)]
    return a === b ? [] : [`event ${text}: ${a} times, not ${b} times`]
  })
}
/** Components whose Events depend on a race (CIDRAssignmentFailed) and are not compared. */
const IGNORED_EVENT_SOURCES: ReadonlySet<string> = new Set(['cidrAllocator'])
function countEvents(events: readonly EmittedEvent[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  for (const { type, reason, component, object, message } of events) {
    if (IGNORED_EVENT_SOURCES.has(component)) continue
    const text = `${type} ${reason} ${component} ${object}: ${message}`
    counts.set(text, (counts.get(text) ?? 0) + 1)
  }
  return counts
}

/** Sorts lists whose order depends on races, and expresses `observedGeneration` relative to `generation`. */
function normalizeFinalState(object: JsonObject): unknown {
  const { metadata, status, ...rest } = object as { metadata: JsonObject; status?: JsonObject } & JsonObject
  const { generation, creationTimestamp: _, ...stableMetadata } = metadata
  const observed = status?.['observedGeneration']
  const caughtUp =
    observed === undefined ? {} : { observedGeneration: observed === generation ? '<generation>' : observed }
  return sortLists({
    ...rest,
    // Only the generation of a pod is free of races.
    metadata: object['kind'] === 'Pod' ? { ...stableMetadata, generation } : stableMetadata,
    ...(status === undefined ? {} : { status: { ...status, ...caughtUp } }),
  })
}
/**
 * Recursively sorts lists of objects, such as conditions and addresses, by their JSON. Container lists keep their
 * order.
 */
function sortLists(value: unknown): unknown {
  if (Array.isArray(value)) {
    const items = value.map(sortLists)
    const isUnordered = items.every((item) => typeof item === 'object' && item !== null && !('image' in item))
    return isUnordered ? items.toSorted((a, b) => (toSortKey(a) < toSortKey(b) ? -1 : 1)) : items
  }
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, sortLists(item)]))
}
const toSortKey = (value: unknown): string => JSON.stringify(sortKeys(value)).replace(/<t[+-][\d.]+>/g, '')
const sortKeys = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(sortKeys)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value)
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, item]) => [key, sortKeys(item)]),
  )
}

const TIME_PLACEHOLDER = /^<t([+-][\d.]+)>$/
/** Timestamps in objects may differ by this much, because both sides truncate them to seconds. */
const TIMESTAMP_TOLERANCE_SECONDS = 1
const WILDCARD_PLACEHOLDERS: ReadonlySet<unknown> = new Set(['<pem>', '<token>', '<data>', '<nodeport>', '<rv>'])

/** Returns one message for each path at which two values differ. */
export function diffValues(actual: unknown, expected: unknown, path: string): readonly string[] {
  if (actual === expected || WILDCARD_PLACEHOLDERS.has(expected) || (isNullish(actual) && isNullish(expected)))
    return []
  if (typeof actual === 'string' && typeof expected === 'string') {
    const [a, b] = [TIME_PLACEHOLDER.exec(actual)?.[1], TIME_PLACEHOLDER.exec(expected)?.[1]]
    if (a !== undefined && b !== undefined && timestampsMatch(Number(a), Number(b))) return []
  } else if (Array.isArray(actual) && Array.isArray(expected)) {
    if (actual.length === expected.length)
      return expected.flatMap((item, i) => diffValues(actual[i], item, `${path}[${i}]`))
  } else if (isMap(actual) && isMap(expected)) {
    return [...new Set([...Object.keys(expected), ...Object.keys(actual)])].flatMap((key) =>
      diffValues(actual[key], expected[key], `${path}.${key}`),
    )
  }
  return [`${path} is ${formatTruncated(actual)}, not ${formatTruncated(expected)}`]
}
const timestampsMatch = (a: number, b: number): boolean =>
  Math.abs(a - b) <= TIMESTAMP_TOLERANCE_SECONDS + 1e-9 || (isFarFuture(a) && isFarFuture(b))
const isMap = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
const isNullish = (value: unknown): boolean => value === undefined || value === null
