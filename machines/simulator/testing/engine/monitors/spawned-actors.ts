/** Monitors the watches of the user's spawned actors. It reads the trace, and does not change the run. */
import { formatObjectId } from '#api/assumptions/assumption'
import type { WriteRequestContext } from '#control-plane/kube-apiserver/request/context'
import { describeUnlistedWatch, findWatchProgress } from '#inspection/summaries/spawned-actors'
import type { InformerCacheChanged } from '#protocol/cache'
import type { EtcdResponse } from '#protocol/etcd'
import { findActorOfUser } from '#protocol/kubectl'
import type { Address } from '#runtime/actor/contract'
import {
  ACTOR_START_EVENT,
  type ActorStepSnapshots,
  type TraceRecord,
  type TraceSink,
} from '#runtime/actor-system/trace'
import { isXStateSnapshot } from '#runtime/engines/xstate/snapshot'
import { getRootAddress, listSpawnedActors } from '#runtime/handles/spawned'
import type { CoverageCheck } from '../coverage/names.ts'
import { RunEndedError } from '../errors.ts'
import type { Monitor, RunContext } from '../run-context.ts'
import { getChangeId, listChangeIds, MAX_SELF_TRIGGERED_RECONCILES } from './user-code.ts'

/** The events that answer an actor's own calls. */
const RESPONSE_EVENTS = ['api.response', 'call.lost', 'kubectl.finished']

/**
 * Detects that one actor keeps rewriting an object that it watches. An outside event is a timer, a message from another
 * process, or a change by someone else. A machine may note a change while it is busy and act on it later, so the chain
 * of causes alone would not show the loop.
 */
class HotLoopDetector {
  /** The actor's writes, by the ID that `getChangeId` gives to the resulting change. */
  readonly writes = new Set<string>()
  /** For each object, how many children have changed it since an outside event last started one. */
  private readonly streaks = new Map<string, { readonly length: number; readonly childCount: number }>()
  private readonly root: Address
  private childCount = 0
  private outsideEventCount = 0
  /** A tree of actors settles before it gets another event, so this holds for all steps that follow from one. */
  private isHandlingOutsideEvent = false

  constructor(root: Address) {
    this.root = root
  }

  observe({ event, from }: TraceRecord, { ordinaryTimer }: ActorStepSnapshots): void {
    if (event.type === ACTOR_START_EVENT) {
      this.childCount++
      if (this.isHandlingOutsideEvent) this.streaks.clear()
    } else if (RESPONSE_EVENTS.includes(event.type)) this.isHandlingOutsideEvent = false
    else if (ordinaryTimer !== undefined || getRootAddress(from) !== this.root) this.countOutsideEvent()
  }

  observeChanges({ deltas }: InformerCacheChanged): void {
    this.isHandlingOutsideEvent = false
    for (const delta of deltas) {
      const object = delta.current ?? delta.previous
      if (object && this.writes.has(getChangeId(delta))) this.extendStreak(formatObjectId(object.kind, object.metadata))
      else this.countOutsideEvent()
    }
  }

  private countOutsideEvent(): void {
    this.isHandlingOutsideEvent = true
    this.outsideEventCount++
  }

  private extendStreak(object: string): void {
    const { root, childCount } = this
    const streak = this.streaks.get(object)
    // One function may write many times, and several watches may report one write.
    if (streak?.childCount === childCount) return
    const length = (streak?.length ?? 0) + 1
    this.streaks.set(object, { length, childCount })
    // The machine may have queued the outside events, and be writing once for each of them.
    if (length < MAX_SELF_TRIGGERED_RECONCILES + this.outsideEventCount) return
    throw new RunEndedError('failed', {
      kind: 'invariant',
      property: `the actor ${root} does not retrigger itself`,
      object,
      message: `the actor ${root} retriggered itself at least ${MAX_SELF_TRIGGERED_RECONCILES} times in a row on ${object}`,
      details: [
        'It watches the object, and each of its writes changes it again. Write only when the desired state differs.',
      ],
    })
  }
}

/** Observes the trace of each cluster of a run once it has a spawned actor. Until then, the run need not pay for one. */
function observeActors(run: RunContext, createSink: () => TraceSink): void {
  run.names.forEachCluster(({ system }) => {
    const start = (): void => run.onFinish(system.observers.trace.subscribe(run.guard(createSink())))
    if (listSpawnedActors(system).length > 0) return start()
    const unsubscribe = system.observers.operations.subscribe((operation) => {
      if (operation.op !== 'spawn' || operation.supervision === undefined) return
      unsubscribe()
      start()
    })
    run.onFinish(unsubscribe)
  })
}

function createHotLoopSink(): TraceSink {
  const detectors = new Map<Address | undefined, HotLoopDetector>()
  return (record, snapshots) => {
    const { machine, event } = record
    const { before, after } = snapshots
    if (machine === 'api-request' && event.type === 'etcd.response') {
      const context = before?.context as WriteRequestContext
      const writer = detectors.get(findActorOfUser(context.request.user))
      if (writer !== undefined) for (const id of listChangeIds(context, event as EtcdResponse)) writer.writes.add(id)
    }
    if (!isXStateSnapshot(after)) return
    const { root } = after.identity
    const detector = detectors.get(root) ?? new HotLoopDetector(root)
    detectors.set(root, detector)
    if (findWatchProgress(after) && event.type === 'cache.changed')
      detector.observeChanges(event as InformerCacheChanged)
    else detector.observe(record, snapshots)
  }
}

/** Fails an actor that keeps triggering itself. That ends the run at once, so nothing is left for its end. */
export function monitorActorLoops(run: RunContext): undefined {
  observeActors(run, createHotLoopSink)
}

/** Warns of each resource that an actor watches, and whose lists the API server has all rejected. */
export function monitorActorWatches(run: RunContext): Monitor {
  const problems = new Map<string, CoverageCheck['problem']>()
  const recordList = ({ to }: TraceRecord, { after }: ActorStepSnapshots): void => {
    const watch = findWatchProgress(after)
    if (watch === undefined) return
    const root = getRootAddress(to)
    const property = `${root} lists ${watch.resource}`
    if (watch.hasListed) problems.set(property, undefined)
    else if (watch.listError !== undefined && !problems.has(property))
      problems.set(property, { id: 'failing-code', property, message: describeUnlistedWatch(root, watch) })
  }
  observeActors(run, () => recordList)
  return {
    finish() {
      for (const [property, problem] of problems) run.diagnostics.require(property, problem)
    },
  }
}
