/** Detects the actions of a test script: commands and faults that change the cluster, unlike reads and waits. */

import { findCommandPurpose } from '#machines/kubectl/command-purpose'
import type { ApiRequest } from '#protocol/api'
import type { KubectlInput } from '#protocol/kubectl'
import type { ActorSystem, ExternalOperation } from '#runtime/actor-system/actor-system'
import type { Cluster } from '#runtime/cluster/cluster'
import { type FaultCommand, listScheduledFaults } from '#runtime/faults/schedule'

/** A `command` is an API request, which the server may reject. `other` is any other action, such as a fault. */
export type ActionKind = 'command' | 'other'

/** An action of the script, and the state of the run just before it. */
export interface Action {
  readonly kind: ActionKind
  readonly atMs: number
  readonly revision: number
  /** The number of conditions, waits and assertions so far. */
  readonly checks: number
}

/** How many conditions, waits and assertions a script had made at two points. */
export interface CheckCounts {
  readonly beforeAction: number
  readonly afterScript: number
  /** Whether something is still checked after the script: an `always`, `linearizable` or the option `settles`. */
  readonly hasLaterCheck: boolean
}

/** Whether nothing checks the effect of a script's last action. */
export function isActionUnchecked({ beforeAction, afterScript, hasLaterCheck }: CheckCounts): boolean {
  // `always('web is available', …)` followed by `powerOff` is a sound test, because the settle period checks it.
  if (hasLaterCheck) return false
  // A script of commands alone is inconclusive because it checks nothing, and would get two messages for one mistake.
  if (beforeAction === 0) return false
  // `eventually('web is available', …)` followed by `powerOff` would pass, and seem to show that web survives.
  return afterScript === beforeAction
}

/** Whether an action may have changed the cluster. A command that wrote nothing, such as a rejected one, has not. */
export function mayHaveEffect({ kind, revision }: Action, { reader }: Cluster): boolean {
  // After a compaction of etcd, or on a real cluster, the writes cannot be listed, so an effect is assumed.
  const isHistoryKnown = (reader.store?.compactRevision ?? Infinity) <= revision
  return kind === 'other' || !isHistoryKnown || reader.listChangesAfter(revision).length > 0
}

/**
 * Calls `listener` before each action of the test script. The listener may advance time. Requests that observers or
 * external operators send while time advances do not count as actions.
 *
 * @returns A function that unsubscribes.
 */
export const observeActions = ({ system, clock }: Cluster, listener: (kind: ActionKind) => void): (() => void) =>
  system.observers.beforeOperation.subscribe((operation) => {
    const kind = clock.isStepping ? undefined : classifyOperation(operation, system)
    if (kind !== undefined) listener(kind)
  })

/** Returns the kind of action, or undefined for reads, test traffic, generated faults and the simulator's bookkeeping. */
function classifyOperation(operation: ExternalOperation, system: ActorSystem): ActionKind | undefined {
  switch (operation.op) {
    case 'bindExternal':
    case 'skip':
    case 'saveDisk':
    case 'closeChannel':
      return undefined
    case 'command':
      return 'command'
    case 'stop':
      return operation.process.startsWith('kubectl/') ? undefined : 'other'
    case 'fault':
      return isGeneratedFault(operation.event as FaultCommand, system) ? undefined : 'other'
    case 'send':
      if (operation.event.type === 'request.abort') return undefined
      return /^(?:traffic|kubectl)\./.test(operation.event.type) ? undefined : 'other'
    case 'call':
      if (operation.event.type.startsWith('etcd.')) return 'other'
      return isCommandRequest(operation.event as ApiRequest) ? 'command' : undefined
    case 'spawn': {
      if (!operation.address.startsWith('kubectl/')) return operation.machine === 'traffic' ? undefined : 'other'
      return findCommandPurpose((operation.input as KubectlInput).command) === 'read' ? undefined : 'command'
    }
    default:
      return 'other'
  }
}

/** Whether an API request may change the cluster. An `exec` may, although its verb is `get`. */
function isCommandRequest({ verb, subresource, helmCommand }: ApiRequest): boolean {
  // All requests of a Helm command are one action. It begins before Helm plans, so that the plan is not stale.
  if (helmCommand !== undefined) return helmCommand.isStart
  const isRead = verb === 'list' || (verb === 'get' && subresource !== 'exec')
  return !isRead
}

/** Whether a command starts or ends a fault that a search has generated, as opposed to one of the script. */
function isGeneratedFault(command: FaultCommand, system: ActorSystem): boolean {
  if (command.type === 'inject') return command.owner === 'generated'
  // The IDs of faults count from 1.
  return command.type === 'end' && listScheduledFaults(system)[command.id - 1]?.owner === 'generated'
}
