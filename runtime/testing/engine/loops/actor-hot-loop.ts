/**
 * Detects a spawned actor that keeps rewriting an object that it watches, and fails the run.
 *
 * For example, a machine watches ConfigMaps with `fromWatch`, and answers each change by invoking a `fromClient` child
 * that writes a counter into one of them. The run fails when a hundred such children in a row have changed the object.
 *
 * A machine may note a change while it is busy and act on it later, so the chain of causes alone would not show the
 * loop. The detector therefore counts children, and starts again whenever an outside event starts one. An outside event
 * is a timer, a message from another process, or a change by someone else.
 */

import type { Address } from '#actor-model/contract'
import { getWriteEtcdKey } from '#machines/control-plane/kube-apiserver/request/context'
import { RunEndedError } from '../errors.ts'
import { MAX_SELF_TRIGGERS, type StoredWrite } from './changes.ts'

export class ActorHotLoopDetector {
  private readonly root: Address
  /** The etcd keys that the actor has written since an outside event last started a child. */
  private readonly writtenKeys = new Set<string>()
  /** For each object, how many children have changed it since an outside event last started one. */
  private readonly streaks = new Map<string, { readonly length: number; readonly childCount: number }>()
  private childCount = 0
  private outsideEventCount = 0
  /** A tree of actors settles before it gets another event, so this holds for all steps that follow from one. */
  private isHandlingOutsideEvent = false

  constructor(root: Address) {
    this.root = root
  }

  /** Notes that a watch has reported the actor's own change of `object`, and throws if that completes a hot loop. */
  observeOwnChange(object: string): void {
    const { root, childCount } = this
    const streak = this.streaks.get(object)
    // One function may write many times, and several watches may report one write.
    if (streak?.childCount === childCount) return
    const length = (streak?.length ?? 0) + 1
    this.streaks.set(object, { length, childCount })
    // The machine may have queued the outside events, and be writing once for each of them.
    if (length < MAX_SELF_TRIGGERS + this.outsideEventCount) return
    throw new RunEndedError('failed', {
      kind: 'invariant',
      property: `the actor ${root} does not retrigger itself`,
      object,
      message: `the actor ${root} retriggered itself at least ${MAX_SELF_TRIGGERS} times in a row on ${object}`,
      details: [
        'It watches the object, and each of its writes changes it again. Write only when the desired state differs.',
      ],
    })
  }

  observeWrite({ context }: StoredWrite): void {
    // Going on to another object is progress, which the actor may well record in a status each time.
    const key = getWriteEtcdKey(context)
    if (!this.writtenKeys.has(key)) this.streaks.clear()
    this.writtenKeys.add(key)
  }

  observeChildStart(): void {
    this.childCount++
    if (!this.isHandlingOutsideEvent) return
    this.streaks.clear()
    this.writtenKeys.clear()
  }

  observeOutsideEvent(): void {
    this.isHandlingOutsideEvent = true
    this.outsideEventCount++
  }

  /** Notes that a response or a change has arrived, so the next steps no longer follow from the last outside event. */
  endOutsideEvent(): void {
    this.isHandlingOutsideEvent = false
  }
}
