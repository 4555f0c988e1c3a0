/**
 * Explains the work that the inspector's chart shows for a component or an actor. For example, below the scheduler's
 * flow it answers "Why is Pod default/giant Pending?", and not why the process of the scheduler is running.
 */

import { formatSimulatedTime } from '#actor-model/options/duration'
import { findComponentOfActor } from '#machines/components'
import type { Pod } from '#protocol/objects'
import { findOrigin, listChanges } from '../changes/changes.ts'
import type { Change, Explanation } from '../changes/types.ts'
import { explainChange, explainObject, findLastTransition, render } from '../explanations/explain.ts'
import { explainApiLoadBalancer, explainHealthCheck } from '../explanations/load-balancers.ts'
import { TraceSnapshot } from '../explanations/trace-snapshot.ts'
import { hasMainFlow } from '../trace/state-names.ts'
import type { ClusterTrace, TracedActor } from '../trace/trace.ts'
import { findLatestActorChange, findPodOfWorker } from './actor-changes.ts'
import { findServedRequest } from './component-state.ts'
import { findManager, getComponentStatus, getLeadership } from './component-status.ts'
import { findComponentWork } from './component-work.ts'
import { getBoxAddress, getProgram, skipOpeningSteps } from './processes.ts'

/** These machines work on the pods that fit on no node, even in passes that change nothing. */
const PLACING_MACHINES = new Set(['scheduler', 'cluster-autoscaler'])

/** Explains why a process is stopped or cannot work. Returns undefined if it can. */
export function explainIfUnhealthy(trace: ClusterTrace, address: string, step: number): Explanation | undefined {
  const { health, actor } = getComponentStatus(trace, address, step)
  const isUnhealthy = health === 'degraded' || health === 'stopped'
  return actor >= 0 && isUnhealthy ? explainObject(trace, address, step) : undefined
}

/** @param address The address of a box on the inspector's Map, such as `kubelet/node-1`. */
export function explainComponentWork(trace: ClusterTrace, address: string, atStep: number): Explanation {
  const step = skipOpeningSteps(trace, atStep)
  const outage = explainIfUnhealthy(trace, address, step) ?? explainIfLeaderless(trace, address, step)
  if (outage !== undefined) return outage
  const work = findComponentWork(trace, address, step)
  const explanation = work.idleMachine === undefined ? explainWork(trace, work.address, step) : undefined
  return explanation ?? reportMessages(trace, work.leader ?? address, step)
}

/** Explains the work of one actor. For a chart that shows no work, such as that of a process, it explains the state. */
export function explainActorWork(trace: ClusterTrace, address: string, atStep: number): Explanation {
  const step = skipOpeningSteps(trace, atStep)
  const { machine = '', process } = trace.actors[trace.findActor(address, step)] ?? {}
  const isProcessChart = findComponentOfActor(address)?.process === machine && !hasMainFlow(trace, machine)
  if (isProcessChart) return explainObject(trace, address, step)
  // A worker ends with its object, and so is in trouble only if its process is.
  const outage = explainIfUnhealthy(trace, process ?? address, step) && explainIfUnhealthy(trace, address, step)
  return outage ?? explainWork(trace, address, step) ?? reportMessages(trace, address, step)
}

/** Explains why a replica does not work although no other replica leads. Returns undefined for any other process. */
function explainIfLeaderless(trace: ClusterTrace, address: string, step: number): Explanation | undefined {
  const process = findManager(trace, address) ?? address
  const program = getProgram(process)
  const isElected = findComponentOfActor(process)?.process === 'leading-process'
  const isStandby = isElected && getComponentStatus(trace, process, step).health === 'standby'
  if (!isStandby || getLeadership(trace, program, step).leaders.length > 0) return undefined
  const snapshot = new TraceSnapshot(trace, step)
  return render(snapshot, '', {
    question: `Why is ${address} on standby?`,
    changes: snapshot.findOutages([program]),
    notes: [
      `no ${program} leads, and ${process} waits for the Lease, which it can take once that is released or has expired`,
    ],
  })
}

/** Says what a process or an actor has handled, if there is no change to explain. For example, CoreDNS only answers. */
function reportMessages(trace: ClusterTrace, address: string, step: number): Explanation {
  const own = trace.actors.filter((actor) => actor.address === address || getBoxAddress(actor) === address)
  const members = new Set<TracedActor | undefined>(own)
  const isReceived = (id: number): boolean => {
    const sender = trace.actors[trace.steps[id]?.sender ?? -1]
    return id <= step && sender !== undefined && !members.has(sender)
  }
  const received = own.flatMap(({ steps }) => steps.filter(isReceived))
  const notable = received.filter((id) => !trace.steps[id]?.isBackground).sort((a, b) => a - b)
  const latest = trace.steps[notable.at(-1) ?? -1]

  let note = 'it has had no work in this run yet'
  if (latest !== undefined) {
    const message = `"${latest.label}" from ${trace.actors[latest.sender]?.component}`
    const count = notable.length === 1 ? 'one message:' : `${notable.length} messages; the latest was`
    note = `it has handled ${count} ${message} at ${formatSimulatedTime(latest.atMs)}`
  } else if (received.length > 0) note = 'it has handled only routine messages, such as heartbeats'
  const diagnosis = { question: `What has ${address} done?`, changes: [], notes: [note] }
  return render(new TraceSnapshot(trace, step), '', diagnosis)
}

/** Returns undefined if the actor has neither changed anything, nor carried out a change, nor left its state. */
function explainWork(trace: ClusterTrace, address: string, step: number): Explanation | undefined {
  const id = trace.findActor(address, step)
  const actor = trace.actors[id]
  if (actor === undefined) return undefined
  if (actor.isSpawned) return explainObject(trace, address, step)
  const rotation = explainHealthCheck(trace, id, step) ?? explainApiLoadBalancer(trace, id, step)
  if (rotation !== undefined) return rotation
  const served = findPodOfWorker(actor) ?? findServiceOfLoadBalancer(actor)
  if (served !== undefined && trace.objects.has(served)) return explainObject(trace, served, step)

  const transition = findLastTransition(trace, id, step)
  const hasMoved = transition > skipOpeningSteps(trace, 0)
  const relayed = describeRelayedWork(trace, id, step, hasMoved ? transition : undefined)
  if (relayed !== undefined) {
    const { question, change } = relayed
    const notes = change === undefined ? ['it follows from no change in this run'] : []
    return render(new TraceSnapshot(trace, step), '', { question, changes: [change], notes })
  }

  const change = findLatestActorChange(trace, id, step)?.change
  const hasTakenEffect = change !== undefined && change.step <= step
  if (hasTakenEffect) return explainChangeAt(trace, change, step)
  if (change === undefined && PLACING_MACHINES.has(actor.machine)) {
    const waitingPod = findWaitingPod(trace, step)
    return waitingPod === undefined ? undefined : explainObject(trace, waitingPod, step)
  }
  return hasMoved ? explainObject(trace, address, step) : undefined
}

/** Returns the key of the pod that was last found to fit on no node, among those that still have none. */
function findWaitingPod(trace: ClusterTrace, step: number): string | undefined {
  const snapshot = new TraceSnapshot(trace, step)
  const isWaiting = (pod: Pod | undefined) => pod !== undefined && !pod.spec.nodeName
  const isUnschedulable = ({ key, condition }: Change) =>
    condition?.type === 'PodScheduled' && isWaiting(snapshot.read(key) as Pod | undefined)
  return snapshot.changes.findLast(isUnschedulable)?.key
}

/** After a setback, the explanation of the object also says what still stands in its way. */
function explainChangeAt(trace: ClusterTrace, change: Change, step: number): Explanation {
  const exists = new TraceSnapshot(trace, step).read(change.key) !== undefined
  const isSetback = change.isFailure === true && change.kind === 'write'
  return isSetback && exists ? explainObject(trace, change.key, step) : explainChange(trace, change)
}

const findServiceOfLoadBalancer = ({ machine, address }: TracedActor): string | undefined =>
  machine === 'cloud-load-balancer' ? `services/${address.split('/').slice(-2).join('/')}` : undefined

/**
 * Some actors make no changes of their own, but carry out those of others. Returns the question about their latest
 * work, and the change that answers it.
 *
 * @param transition The step at which the actor entered its state, unless that was before the run.
 */
function describeRelayedWork(trace: ClusterTrace, actor: number, step: number, transition: number | undefined) {
  const { machine, address, process, firstStep = 0 } = trace.actors[actor] ?? {}
  const findLatest = (isWanted: (change: Change) => boolean) =>
    listChanges(trace).findLast((change) => change.step <= step && !change.isBackground && isWanted(change))
  const findOutcome = () => {
    const outcome = findLatestActorChange(trace, actor, step)?.change
    return outcome && outcome.step <= step ? outcome : findOrigin(trace, firstStep)
  }
  switch (machine) {
    case 'api-request':
      return {
        question: `Why did ${process} get the request "${findServedRequest(trace, actor)}"?`,
        change: findOutcome(),
      }
    case 'image-pull': {
      // The address ends in the host, the image and the number of the attempt.
      const image = address?.split('/').slice(2, -1).join('/')
      return { question: `Why did ${process} try to pull ${image}?`, change: findOutcome() }
    }
    case 'etcd': {
      // The chart of etcd shows elections, so the question is about a write only if there has been none.
      const change = transition === undefined ? findLatest(({ kind }) => kind === 'write') : undefined
      return change && { question: `Why did ${address} store a write to ${change.objectName}?`, change }
    }
    case 'kube-proxy':
      if (transition === undefined) return undefined
      return { question: `Why did ${address} update its rules?`, change: findOrigin(trace, transition) }
    case 'netfilter': {
      const update = trace.activities.findLast(
        (each) => each.type === 'rules' && each.step <= step && trace.steps[each.step]?.actor === actor,
      )
      return update && { question: `Why did ${address} get new rules?`, change: findOrigin(trace, update.step) }
    }
    case 'cloud-api': {
      const change = findLatest(({ cloudCall }) => cloudCall !== undefined)
      return change && { question: `Why was the cloud asked to ${change.label}?`, change }
    }
    default:
      return undefined
  }
}
