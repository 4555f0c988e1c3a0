/**
 * With its folds opened, each row of a sequence has the sender, the receiver and the place that the trace gives
 * it, and no failure is missing. Rows are matched by their steps, without the code that selects or words them.
 */

import { isBanner, type SequenceDiagram, type SequenceMessage } from '#runtime/diagrams/sequence'
import { listChanges } from '#runtime/inspection/changes/changes'
import type { Change } from '#runtime/inspection/changes/types'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import type { ClusterTrace, ObjectRevision, TracedAction, TracedActivity } from '#runtime/inspection/trace/trace'
import { listFailures } from './failures.ts'
import type { PictureRule } from './types.ts'

const API_SERVER = 'kube-apiserver'
const LOAD_BALANCER = 'cloud-load-balancer'

export const checkSequenceRows: PictureRule = () => (trace) =>
  findWrongRows(trace, selectSequence(trace, { limit: Infinity }))

export const openFolds = (rows: readonly SequenceMessage[]): SequenceMessage[] =>
  rows.flatMap((row) => (row.folded ? openFolds(row.folded) : row))
export const listRowSteps = ({ step, steps = [] }: SequenceMessage): number[] => [...new Set([step, ...steps])]
const describeRow = ({ label, step }: SequenceMessage): string => `the row "${label}" at step ${step}`

export function findWrongRows(trace: ClusterTrace, diagram: SequenceDiagram): string[] {
  const rows = openFolds(diagram.messages).filter(({ kind }) => kind !== 'wait' && kind !== 'skip' && kind !== 'note')
  const messages = rows.filter((row) => !isBanner(row))
  return [
    ...checkEnds(trace, messages, diagram.lanes),
    ...checkWatches(trace, messages, diagram),
    ...checkOrder(trace, rows),
    ...checkFailures(trace, rows, diagram.messages),
    ...checkHealthChecks(trace, messages),
    ...checkWaits(diagram.messages),
    ...checkFolds(diagram.messages),
  ]
}

type Ends = readonly [from: string, to: string]

const getActor = ({ actors, steps }: ClusterTrace, step: number, role: 'actor' | 'sender' = 'actor') =>
  actors[steps[step]?.[role] ?? -1]

/** The runtime and its containers count as one party. Any other action is a note on the component that acts. */
const NODE_ENDS: Partial<Record<(TracedAction | TracedActivity)['type'], readonly Ends[]>> = {
  start: [['kubelet', 'container']],
  cri: [['kubelet', 'container']],
  signal: [['kubelet', 'container']],
  pull: [['container', 'container']],
  exit: [['container', 'container']],
  overload: [['container', 'container']],
}
const getParty = (lane: string): string => lane.replace(/\/.*/, '').replace(/^(containerd|cri-o)$/, 'container')

/** Collects, for each step, the arrows that would be true of what it records. */
function collectTrueEnds(trace: ClusterTrace): Map<number, Ends[]> {
  const ends = new Map<number, Ends[]>()
  const add = (step: number, ...arrows: readonly Ends[]) => ends.set(step, [...(ends.get(step) ?? []), ...arrows])
  const changes = listChanges(trace)
  const evictions = new Set(changes.filter((change) => change.isEviction).map((change) => change.decisionStep))
  for (const { kind, topic, step, decisionStep, component, callee } of changes) {
    const isEviction = kind === 'write' && evictions.has(decisionStep)
    if (isEviction || topic === 'rejection') add(decisionStep, [component, API_SERVER])
    if (isEviction) add(step, [API_SERVER, API_SERVER])
    else if (kind === 'write') add(step, [component, API_SERVER])
    else if (topic === 'rejection') add(step, [API_SERVER, component])
    else if (callee !== undefined) add(step, [component, callee], [callee, component])
    else if (kind === 'action') add(step, ...(NODE_ENDS[topic as TracedAction['type']] ?? [[component, component]]))
  }
  for (const { step, type, isFailure } of trace.activities) {
    const component = getActor(trace, step, type === 'rules' ? 'sender' : 'actor')?.component ?? ''
    // Only SIGKILL is a failure, and the runtime sends that by itself.
    if (type === 'signal' && isFailure) add(step, ['container', 'container'])
    else if (type === 'health-check') add(step, [LOAD_BALANCER, LOAD_BALANCER])
    else add(step, ...(NODE_ENDS[type] ?? [[component, component]]))
  }
  for (const { step } of trace.trafficResults) add(step, ['client', 'client'])
  return ends
}

function* checkEnds(trace: ClusterTrace, rows: readonly SequenceMessage[], lanes: readonly string[]) {
  const trueEnds = collectTrueEnds(trace)
  for (const row of rows) {
    const { from, to, storedIn = to } = row
    if (![from, to, storedIn].every((lane) => lanes.includes(lane))) yield `${describeRow(row)} has no lane`
    if (row.kind === 'watch') continue
    for (const step of listRowSteps(row)) {
      // A step without a change, as in an election, is drawn as its delivery or as a note on its receiver.
      const receiver = getActor(trace, step)?.component ?? ''
      const sender = getActor(trace, step, 'sender')?.component ?? ''
      const candidates: Ends[] = trueEnds.get(step) ?? [
        [sender, receiver],
        [receiver, receiver],
      ]
      // One row stands for a request and its response, and may have the step of the response.
      const request: Ends[] = trace.steps[step]?.requestOutcome === 'answered' ? [[receiver, sender]] : []
      const arrows = [...candidates, ...request].map((ends) => ends.map(getParty).join(' → '))
      if (!arrows.includes(`${getParty(from)} → ${getParty(to)}`))
        yield `${describeRow(row)} has the ends ${from} → ${to}, but step ${step} has ${arrows.join(' or ')}`
    }
  }
}

/** Lists the revisions that a step delivers from a watch, directly or through an informer. */
function listDeliveredRevisions(trace: ClusterTrace, step: number): number[] {
  const isFromInformer = getActor(trace, step, 'sender')?.machine === 'reflector'
  const { event } = trace.getDetails(isFromInformer ? (trace.steps[step]?.cause ?? -1) : step)
  if (Object(event).type !== 'watch.events') return []
  return (JSON.stringify(event).match(/(?<=@)\d+(?=>)/g) ?? []).map(Number)
}

/** An EndpointSlice goes by the name of its Service, and a UID in a name is cut short. */
function isNamedBy(words: readonly string[], { json = '{}' }: ObjectRevision): boolean {
  const { metadata } = JSON.parse(json)
  const name: string = metadata?.labels?.['kubernetes.io/service-name'] ?? metadata?.name ?? ''
  return words.some((word) => (word.endsWith('…') ? name.startsWith(word.slice(0, -1)) : name === word))
}

/** A watch arrow delivers to its lane a write that is drawn above it, and names the object of that write. */
function* checkWatches(trace: ClusterTrace, rows: readonly SequenceMessage[], { names = [] }: SequenceDiagram) {
  const revisions = [...trace.objects.values()].flat()
  for (const [index, row] of rows.entries()) {
    if (row.kind !== 'watch') continue
    const delivered = listDeliveredRevisions(trace, row.step)
    const words = row.label.split(/[ /]/).map((word) => names.find(({ short }) => short === word)?.full ?? word)
    const writes = revisions.filter((each) => delivered.includes(each.revision) && isNamedBy(words, each))
    const hasEnds = getParty(row.from) === API_SERVER && getParty(row.to) === getActor(trace, row.step)?.component
    const above = rows.slice(0, index).flatMap(listRowSteps)
    if (writes.length === 0 || !hasEnds) yield `${describeRow(row)} is no recorded delivery to ${row.to}`
    else if (!writes.some(({ step }) => above.includes(step))) yield `${describeRow(row)} follows no drawn write`
  }
}

/** etcd applies the writes of several components in one step, so a write is known by its step and its writer. */
const identifyChange = ({ kind, step, component }: Change): string =>
  kind === 'write' ? `${step} ${getParty(component)}` : `${step}`
const listChangeIds = (row: SequenceMessage): string[] =>
  listRowSteps(row).flatMap((step) => [`${step}`, `${step} ${getParty(row.onBehalfOf ?? row.from)}`])

/** A row for several messages stands at the first. None of them may pass its cause, or a change of the same object. */
function* checkOrder(trace: ClusterTrace, rows: readonly SequenceMessage[]) {
  const places = new Map<string, number[]>()
  for (const [index, row] of rows.entries()) {
    if (row.step < (rows[index - 1]?.step ?? 0)) yield `${describeRow(row)} is below a later row`
    if (row.atMs !== trace.getTimeMs(row.step)) yield `${describeRow(row)} has the wrong time`
    for (const id of listChangeIds(row)) places.set(id, [...(places.get(id) ?? []), index])
  }
  const changes = listChanges(trace)
  const latestByObject = new Map<string, Change>()
  for (const change of changes) {
    const place = places.get(identifyChange(change))?.at(-1)
    if (place === undefined || change.key === '' || change.isBackground) continue
    for (const earlier of new Set([changes[change.cause], latestByObject.get(change.key)])) {
      if (earlier === undefined || earlier.isBackground) continue
      const earlierPlace = places.get(identifyChange(earlier))?.[0] ?? -1
      if (earlierPlace > place) yield `"${change.sentence}" is drawn above "${earlier.sentence}", which it follows`
    }
    latestByObject.set(change.key, change)
  }
}

/** Each failure of each object has a row, and the first row of each kind of failure is outside the folds. */
function* checkFailures(trace: ClusterTrace, rows: readonly SequenceMessage[], closed: readonly SequenceMessage[]) {
  const drawn = new Set(rows.flatMap(listChangeIds))
  const visible = new Set(closed.filter(({ kind }) => kind !== 'fold' && kind !== 'wait').flatMap(listChangeIds))
  const shownKinds = new Set<string>()
  const checked = new Set<string>()
  for (const { step, key, kind } of listFailures(trace)) {
    const failure = `the failure "${kind}" of ${key}`
    const change = listChanges(trace).find((each) => each.step === step && each.key === key)
    const id = change === undefined ? `${step}` : identifyChange(change)
    if (visible.has(id)) shownKinds.add(kind)
    if (checked.has(failure)) continue
    checked.add(failure)
    if (!drawn.has(id)) yield `${failure} at step ${step} has no row`
    else if (!shownKinds.has(kind)) yield `${failure} at step ${step} is folded before it has been shown`
  }
}

/** Lists each change in the health of a load balancer's node, as the cloud's console would show it. */
function listHealthChanges({ topologies }: ClusterTrace) {
  return topologies.flatMap(({ step, loadBalancers = [] }, i) =>
    loadBalancers.flatMap(({ service, nodes }) => {
      const earlier = topologies[i - 1]?.loadBalancers?.find((each) => each.service === service)?.nodes
      const changes = Object.entries(nodes).map(([node, after]) => ({ step, node, before: earlier?.[node], after }))
      return changes.filter(({ before, after }) => before !== undefined && before !== after)
    }),
  )
}

/** A node that is taken out or back in has a row that says so, and a load balancer has no other rows but packets. */
function* checkHealthChecks(trace: ClusterTrace, all: readonly SequenceMessage[]) {
  const rows = all.filter(({ from, to }) => from === LOAD_BALANCER && !to.startsWith('netfilter/'))
  const changes = listHealthChanges(trace)
  const tells = (row: SequenceMessage, { step, node, after }: (typeof changes)[number]): boolean => {
    const isNamed = row.label.split(/[ ,]/).includes(node) || row.label.includes(' more')
    return listRowSteps(row).includes(step) && isNamed && row.label.endsWith(after === 'healthy' ? ' in' : ' out')
  }
  for (const change of changes)
    if (change.before !== 'initial' && !rows.some((row) => tells(row, change)))
      yield `no row says that ${change.node} becomes ${change.after} at step ${change.step}`
  for (const row of rows)
    if (!changes.some((change) => tells(row, change))) yield `${describeRow(row)} is no change of a node's health`
}

/** Each step that a fold lists as similar has a hidden row between the same parties. Only a first round has watches. */
function* checkFolds(rows: readonly SequenceMessage[]) {
  const identify = ({ from, to, isFailure = false }: SequenceMessage): string => [from, to, isFailure].join()
  for (const fold of rows) {
    const ranges = /more steps like ([\d–, ]+)$/.exec(fold.label)?.[1]?.split(', ') ?? []
    const hidden = new Set(fold.folded?.map(identify))
    for (const [first = 0, last = first] of ranges.map((range) => range.split('–').map(Number)))
      for (const row of rows.filter(({ number = 0, kind }) => first <= number && number <= last && kind !== 'watch'))
        if (!hidden.has(identify(row))) yield `${describeRow(fold)} hides nothing like "${row.label}"`
  }
}

/** Each wait has a reason without the name of an event, unless the test has ended it, or nothing was awaited. */
function* checkWaits(rows: readonly SequenceMessage[]) {
  for (const [index, row] of rows.entries()) {
    if (row.kind !== 'wait' && row.kind !== 'skip') continue
    const isEndedByTest = ['command', 'fault', 'recovery', 'note'].includes(rows[index + 1]?.kind ?? '')
    const [, reason] = row.label.split(' later: ')
    // A client only observes the cluster, and the last heartbeat of a series is drawn only because none follows.
    const isAwaited = rows[index + 1]?.from !== 'client' && !rows[index + 1]?.isLastOfRoutine
    if (reason === undefined && !isEndedByTest && isAwaited) yield `${describeRow(row)} has no reason`
    if (/[a-z]\.[a-z]/.test(reason ?? '')) yield `${describeRow(row)} names an event`
  }
}
