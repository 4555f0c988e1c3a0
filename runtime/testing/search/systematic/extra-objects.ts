/** Finds extra objects: those that a controller creates only under faults, even if it deletes them again. */
import type { ApiRequest } from '#protocol/api'
import type { DiagnosticInput } from '../../engine/verdict.ts'
import { hasSucceeded, type ObservedWrite, type WriteObserver } from './writes.ts'

const MAX_LISTED_NAMES = 8
/** A write that follows the previous write by more than this is attributed to a timer. */
const MAX_REACTION_TIME_MS = 500
/** A periodic timer counts as stopped once it has not fired for this multiple of its longest interval. */
const MAX_JITTER_FACTOR = 1.25
/**
 * An external operator's creations count as periodic after this many intervals, even if they then seem to stop. Its
 * timers use the wall clock, so they do not fire while simulated time is skipped.
 */
const MIN_INTERVALS_TO_ASSUME_PERIODIC = 10

type ApiWrite = ObservedWrite<ApiRequest>

interface ExtraObjectScope {
  /** The user's controllers. Built-in controllers are exempt, because they create extra objects upstream too. */
  readonly controllers: readonly string[]
  /** When the reference run ended. Later writes are ignored, because a longer run may contain more periodic work. */
  readonly untilMs: number
  /** The resources that a controller creates on a timer. Their counts are not compared. */
  readonly periodic: readonly string[]
}

export const getExtraObjectsProperty = (resource: string): string =>
  `faults cause no extra ${resource} to be created or deleted`

/**
 * Reports the resources of which more objects were created than without faults. Names may be random, so are ignored.
 */
export function findExtraObjects(
  actual: WriteObserver,
  expected: WriteObserver,
  { controllers, untilMs, periodic }: ExtraObjectScope,
): readonly DiagnosticInput[] {
  const extraObjects: DiagnosticInput[] = []
  const writes = actual.apiWrites.filter(({ atMs }) => atMs <= untilMs)
  const isOwn = ({ controller }: ApiWrite): boolean => controller !== undefined && controllers.includes(controller)
  const [found, normal] = [listCreationsAndDeletions(writes), listCreationsAndDeletions(expected.apiWrites)]
  for (const resource of new Set(writes.filter(isOwn).map(({ request }) => request.resource))) {
    if (periodic.includes(resource)) continue
    const select = (all: readonly ApiWrite[]) => all.filter(({ request }) => request.resource === resource)
    // Extra deletions alone are ignored: timing decides whether a controller or the garbage collector deletes first.
    if (select(found.created).length <= select(normal.created).length) continue
    const details = (['created', 'deleted'] as const).flatMap((verb) => {
      const own = select(found[verb]).filter(isOwn)
      const normalCount = select(normal[verb]).filter(isOwn).length
      const summary = `${own[0]?.controller} ${verb} ${own.length} ${resource}, and ${normalCount} without faults`
      return own.length > normalCount ? `${summary}: ${formatNames(own)}` : []
    })
    const property = getExtraObjectsProperty(resource)
    if (details.length > 0) extraObjects.push({ kind: 'invariant', property, message: property, details })
  }
  return extraObjects
}

/**
 * Lists the resources that a controller keeps creating on a timer, until the run ends or the script writes again. Their
 * number depends on how long the run takes and on how often the controller restarts. Creations that stop by themselves,
 * as in a staged rollout, are not periodic.
 */
export function listPeriodicResources(observer: WriteObserver, controllers: readonly string[]): readonly string[] {
  const { apiWrites, scriptWrites, finalCluster } = observer
  const isOwn = ({ controller = '' }: ApiWrite): boolean => controllers.includes(controller)
  const creations = listCreationsAndDeletions(apiWrites).created.filter(isOwn)
  const intervalsMs = new Map<string, number[]>()
  const lastCreationsMs = new Map<string, number>()
  let timerExpiredAtMs = -Infinity
  for (const [i, write] of apiWrites.entries()) {
    const { request, atMs } = write
    const { resource } = request
    const isTimerDriven = atMs - (apiWrites[i - 1]?.atMs ?? atMs) > MAX_REACTION_TIME_MS
    if (isTimerDriven) timerExpiredAtMs = isOwn(write) ? atMs : -Infinity
    if (scriptWrites.includes(write)) lastCreationsMs.clear()
    if (!creations.includes(write)) continue
    const previousMs = lastCreationsMs.get(resource) ?? Infinity
    if (previousMs < timerExpiredAtMs) intervalsMs.getOrInsert(resource, []).push(atMs - previousMs)
    lastCreationsMs.set(resource, atMs)
  }
  return [...intervalsMs].flatMap(([resource, intervals]) => {
    const last = creations.findLast(({ request }) => request.resource === resource) as ApiWrite
    const endMs = scriptWrites.find(({ atMs }) => atMs > last.atMs)?.atMs ?? finalCluster.now
    const hasStopped = endMs - last.atMs > Math.max(...intervals) * MAX_JITTER_FACTOR
    const isEndless = last.request.userAgent !== undefined && intervals.length >= MIN_INTERVALS_TO_ASSUME_PERIODIC
    return hasStopped && !isEndless ? [] : resource
  })
}

/**
 * Lists the successful creations and deletions. Objects created for an already deleted owner are left out, because any
 * controller with a cache can create them, and the garbage collector removes them.
 */
function listCreationsAndDeletions(writes: readonly ApiWrite[]): Record<'created' | 'deleted', readonly ApiWrite[]> {
  const created: ApiWrite[] = []
  const deleted = new Map<string | undefined, ApiWrite>()
  for (const write of writes.filter(hasSucceeded)) {
    const { request, response } = write
    const metadata = response?.object?.metadata
    const uid = metadata?.uid ?? response?.status?.details?.uid
    if (request.verb === 'delete' && !deleted.has(uid)) deleted.set(uid, write)
    const isOrphan = metadata?.ownerReferences?.some((owner) => deleted.has(owner.uid)) ?? false
    if (response?.code === 201 && !request.subresource && !isOrphan) created.push(write)
  }
  return { created, deleted: [...deleted.values()] }
}

function formatNames(writes: readonly ApiWrite[]): string {
  const names = writes.map(({ request, response }) => request.name || response?.object?.metadata.name)
  return [...names.slice(0, MAX_LISTED_NAMES), ...(names.length > MAX_LISTED_NAMES ? ['…'] : [])].join(', ')
}
