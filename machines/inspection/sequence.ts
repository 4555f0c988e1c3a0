/** Selects the changes or messages of a trace that a sequence diagram shows. */

import { CONTAINER_RUNTIME_NAMES } from '#protocol/container-runtimes'
import type { SequenceDiagram, SequenceMessage } from '#runtime/diagrams/sequence'
import { isLongDuration } from '#runtime/options/duration'
import { listChangeRows } from './change-rows.ts'
import { listChanges } from './changes/changes.ts'
import type { Change } from './changes/types.ts'
import { resolveObjectKey } from './explanations/subject.ts'
import { formatSkip } from './labels.ts'
import { listRevisionsWithDependents } from './objects.ts'
import { type ClusterTrace, findAtStep, findLastAtMost, type TracedActor, type TraceStep } from './trace.ts'

export interface SequenceDiagramFilter {
  /** `deployment/web` or `shop/deployment/web`: shows the changes of the object and of what it owns, with their causes. */
  readonly object?: string | undefined
  /** The range of virtual time. Default: the whole trace. */
  readonly fromMs?: number | undefined
  readonly toMs?: number | undefined
  /** Shows each message between components instead of each change. Default false; always so without a cluster. */
  readonly messages?: boolean | undefined
  /** Shows messages, including heartbeats, health checks and Raft. Default false. */
  readonly background?: boolean | undefined
  /** The maximum number of rows. Default 300. */
  readonly limit?: number | undefined
}

/** Reads and successful responses, which would double the length of an object's diagram. */
const ROUTINE_LABEL = /^(get |response (2|404)|etcd\.|cri\.response)/
const DEFAULT_LIMIT = 300
const OUTSIDE_LANE = 'outside'
const LEADING_LANES = ['kubectl', 'operator', 'external client', 'etcd', 'kube-apiserver']
const NODE_COMPONENTS = new Set([
  'kubelet',
  ...CONTAINER_RUNTIME_NAMES,
  'kube-proxy',
  'flanneld',
  'calico-node',
  'netfilter',
])

const isOnNode = (lane: string): boolean => lane.includes('/') || lane === 'container' || NODE_COMPONENTS.has(lane)

/** @throws {UsageError} When `object` matches no object of the trace, or several. */
export function selectSequence(trace: ClusterTrace, filter: SequenceDiagramFilter = {}): SequenceDiagram {
  const showsMessages = filter.messages || filter.background || !trace.isCluster
  const key = filter.object === undefined ? undefined : resolveObjectKey(trace, filter.object)
  const rows = showsMessages
    ? selectMessages(trace, key, filter)
    : listChangeRows(trace, selectChanges(trace, key, filter))
  const matching = insertSkipRows(trace, rows)
  const messages = matching.slice(0, filter.limit ?? DEFAULT_LIMIT)
  const getRank = (lane: string): number => {
    const index = LEADING_LANES.findIndex((name) => lane.startsWith(name))
    return index < 0 ? LEADING_LANES.length + Number(isOnNode(lane)) : index
  }
  const lanes = [...new Set(messages.flatMap(({ from, to }) => [from, to]))]
  if (trace.isCluster) lanes.sort((a, b) => getRank(a) - getRank(b))
  return { lanes, messages, omitted: matching.length - messages.length }
}

/** Puts one row between two others if a long time was skipped between them. */
function insertSkipRows(trace: ClusterTrace, rows: readonly SequenceMessage[]): SequenceMessage[] {
  const skips = trace.listSkips()
  const countSkipsUntil = ({ step }: SequenceMessage): number => findLastAtMost(skips, step, (skip) => skip.step) + 1
  return rows.flatMap((row, i): SequenceMessage[] => {
    const between = skips.slice(countSkipsUntil(rows[i - 1] ?? row), countSkipsUntil(row))
    const durationMs = between.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0)
    const [first] = between
    if (first === undefined || !isLongDuration(durationMs)) return [row]
    const label = formatSkip(durationMs)
    return [{ step: first.step, atMs: first.fromMs, from: row.to, to: row.to, kind: 'skip', label }, row]
  })
}

const isInRange = (atMs: number, { fromMs = 0, toMs = Infinity }: SequenceDiagramFilter): boolean =>
  fromMs <= atMs && atMs <= toMs

function selectChanges(trace: ClusterTrace, key: string | undefined, filter: SequenceDiagramFilter): Change[] {
  const changes = listChanges(trace)
  const isShown = ({ isBackground, atMs }: Change) => !isBackground && isInRange(atMs, filter)
  if (key === undefined) return changes.filter(isShown)
  const keys = new Set(listRevisionsWithDependents(trace, key).map((revision) => revision.key))
  const related = new Set(changes.filter((change) => keys.has(change.key) && !change.isBackground))
  for (const { cause } of related) if (changes[cause] !== undefined) related.add(changes[cause])
  return changes.filter((change) => related.has(change) && isShown(change))
}

function selectMessages(
  trace: ClusterTrace,
  key: string | undefined,
  filter: SequenceDiagramFilter,
): SequenceMessage[] {
  const { background = false } = filter
  const writes = new Map([...trace.objects.values()].flat().map((revision) => [revision.cause, revision]))
  const causes = key === undefined ? undefined : collectCauses(trace, key, writes)
  return trace.steps.flatMap(({ atMs, isBackground }, id) => {
    const isSelected = isBackground ? background : (causes?.has(id) ?? true)
    if (!isSelected || !isInRange(atMs, filter)) return []
    if (!trace.isCluster) return toActorMessages(trace, id)
    const message = toMessage(trace, id, background)
    const write = writes.get(id)
    if (message === undefined || write === undefined) return message ?? []
    return { ...message, label: `${write.json ? 'put' : 'delete'} (rev ${write.revision})` }
  })
}

function collectCauses(trace: ClusterTrace, key: string, writes: ReadonlyMap<number, unknown>): Set<number> {
  const steps = new Set<number>()
  for (const { cause: write } of listRevisionsWithDependents(trace, key)) {
    for (const id of trace.walkCauses(write)) {
      // An earlier write either has its own chain, or belongs to an unrelated object.
      if (steps.has(id) || (id !== write && writes.has(id))) break
      steps.add(id)
    }
  }
  return new Set([...steps].filter((id) => writes.has(id) || !ROUTINE_LABEL.test(trace.steps[id]?.label ?? '')))
}

/** Without a cluster, each actor has a lane. Timers, faults and changes of state are notes. */
function toActorMessages(trace: ClusterTrace, id: number): SequenceMessage[] {
  const { atMs, actor, sender, label, states } = trace.steps[id] as TraceStep
  const toRow = (from: string, to: string, text: string) => ({ step: id, atMs, from, to, label: text })
  const receiver = trace.actors[actor]
  if (receiver === undefined) {
    const isFault = findAtStep(trace.markers, id)?.kind === 'fault'
    return isFault ? [toRow(OUTSIDE_LANE, OUTSIDE_LANE, label)] : []
  }
  // The steps before the first marker only list the actors that were already running.
  if (id < (trace.markers[0]?.step ?? 0)) return []
  const to = receiver.address
  const from = receiver.firstStep === id ? to : (trace.actors[sender]?.address ?? OUTSIDE_LANE)
  const previous = trace.getStates(actor, id - 1)
  const entered = states.filter((state) => !previous.includes(state))
  if (entered.length === 0) return [toRow(from, to, label)]
  const change = `→ ${entered.join(', ')}`
  return from === to ? [toRow(to, to, `${label} ${change}`)] : [toRow(from, to, label), toRow(to, to, change)]
}

/** The load balancer and shared informers only pass messages on, so they get no lane. */
const isRelay = (actor: TracedActor | undefined): boolean =>
  actor?.machine === 'load-balancer' ||
  (actor?.machine === 'reflector' && actor.component === 'kube-controller-manager')

function toMessage(trace: ClusterTrace, id: number, hasEtcdLanes: boolean): SequenceMessage | undefined {
  const step = trace.steps[id] as TraceStep
  const receiver = trace.actors[step.actor]
  if (receiver === undefined || isRelay(receiver) || receiver.firstStep === id) return undefined
  const originId = isRelay(trace.actors[step.sender]) ? step.cause : id
  const origin = trace.steps[originId]
  const sender = trace.actors[origin?.sender ?? -1]
  if (
    origin === undefined ||
    isRelay(sender) ||
    origin.label.startsWith('cache.') ||
    (sender === undefined && !origin.isRequest)
  )
    return undefined
  const getLane = ({ component, host }: TracedActor): string =>
    NODE_COMPONENTS.has(component) || (hasEtcdLanes && component === 'etcd') ? `${component}/${host}` : component
  const from = sender === undefined ? (trace.getDetails(originId).client ?? 'external client') : getLane(sender)
  const to = getLane(receiver)
  return from === to ? undefined : { step: id, atMs: step.atMs, from, to, label: origin.label }
}
