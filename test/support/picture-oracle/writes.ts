/**
 * Rule 3: every field that the user changed is named.
 *
 * The facts come from etcd's history, unredacted, and are compared here without the code of the views.
 */

import { isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import type { ApiRequest } from '#protocol/api'
import { ADMIN_USER } from '#protocol/kubectl'
import type { ApiObject, EndpointSlice } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import type { SequenceMessage } from '#runtime/diagrams/sequence'
import { listChanges } from '#runtime/inspection/changes/changes'
import { explainChange } from '#runtime/inspection/explanations/explain'
import { getChangeFlow } from '#runtime/inspection/pictures/flows'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'
import { listRowSteps, openFolds } from './sequence-rows.ts'
import type { PictureRule } from './types.ts'

interface Update {
  readonly revision: number
  readonly before: ApiObject
  readonly after: ApiObject
}

/** The API server and kubectl write these on their own. */
const AUTOMATIC = /^(resourceVersion|generation|managedFields)$|last-applied-configuration$|template\.generation$/
/** The verbs of kubectl that stand for a field. */
const VERBS: Readonly<Record<string, RegExp>> = { replicas: /scale/, unschedulable: /cordon/, paused: /pause|resume/ }
const MAX_EXPLAINED_EFFECTS = 20

export const checkWrites: PictureRule = (cluster) => {
  const updates = observeUpdates(cluster)
  const userRevisions = observeUserRevisions(cluster)
  return (trace) => {
    const rows = openFolds(selectSequence(trace, { limit: Infinity }).messages)
    return [
      ...updates
        .filter(({ revision }) => userRevisions.has(revision))
        .flatMap((update) => findUnnamedFields(trace, rows, update)),
      ...updates.flatMap((update) => findHiddenEndpoints(trace, update)),
    ]
  }
}

function observeUpdates({ system, reader }: Cluster): Update[] {
  const updates: Update[] = []
  let { revision } = reader
  system.observers.trace.subscribe(({ machine }) => {
    if (machine !== 'api-request') return
    for (const { kv, prev } of reader.listChangesAfter(revision)) {
      if (prev === undefined || !isLiveKeyVersion(kv)) continue
      updates.push({ revision: kv.modRevision, before: prev.value as ApiObject, after: kv.value as ApiObject })
    }
    revision = reader.revision
  })
  return updates
}

/** Collects the revisions with which the API server answers the administrator's updates and patches. */
function observeUserRevisions({ system, reader }: Cluster): Set<number> {
  const revisions = new Set<number>()
  const handlers = new Map<string, number>()
  system.observers.trace.subscribe(({ machine, to, event, effects }) => {
    if (machine !== 'api-request') return
    const request: ApiRequest | undefined = Reflect.get(event, 'input')?.request
    const isEdit = request?.verb === 'update' || request?.verb === 'patch'
    if (isEdit && request.user.name === ADMIN_USER.name) handlers.set(to, reader.revision)
    else if (request !== undefined) handlers.delete(to)
    for (const effect of effects) {
      if (!('event' in effect) || effect.event.type !== 'api.response') continue
      const written = Number(Reflect.get(effect.event, 'object')?.metadata?.resourceVersion)
      // A request that changes nothing is answered with an older revision.
      if (written > (handlers.get(to) ?? Infinity)) revisions.add(written)
    }
  })
  return revisions
}

const isEqual = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)
const isMap = (value: unknown): boolean => typeof value === 'object' && !Array.isArray(value)

/** Returns a word for each difference: the name of its field, or of the list item that came or went. */
function listChangedWords(before: unknown, after: unknown, name = ''): string[] {
  if (AUTOMATIC.test(name) || isEqual(before, after)) return []
  if (isMap(before ?? {}) && isMap(after ?? {})) {
    const [a, b] = [Object(before), Object(after)]
    return Object.keys({ ...a, ...b }).flatMap((key) => listChangedWords(a[key], b[key], key))
  }
  const [a, b] = [before ?? [], after ?? []]
  if (!Array.isArray(a) || !Array.isArray(b)) return [name]
  const changed = [...a, ...b].filter((item) => ![a, b].every((list) => list.some((each) => isEqual(each, item))))
  return changed.flatMap((item) => {
    if (name === 'finalizers') return item
    if (name === 'taints') return item.key
    if (item.name === undefined) return name
    const [previous, current] = [a, b].map((list) => list.find((each) => each.name === item.name))
    return previous && current ? listChangedWords(previous, current) : item.name
  })
}

const findChange = (trace: ClusterTrace, update: Update) =>
  listChanges(trace).find(({ revision }) => revision?.revision === update.revision)

/** Helm's record of a release is told by its status. Helm also saves it around each hook, which gets no row. */
function findWrongReleaseRow(trace: ClusterTrace, rows: readonly SequenceMessage[], update: Update): string[] {
  const { name, version, status } = update.after.metadata.labels ?? {}
  const { step = -1 } = findChange(trace, update) ?? {}
  const row = rows.find((each) => each.from === 'helm' && listRowSteps(each).includes(step))
  const isNewStatus = status !== update.before.metadata.labels?.['status']
  const expected = isNewStatus ? `release ${name}, revision ${version}: status ${status}` : 'no row'
  const drawn = row?.label ?? 'no row'
  return drawn === expected ? [] : [`Helm's write at step ${step} has "${drawn}" instead of "${expected}"`]
}

function findUnnamedFields(trace: ClusterTrace, rows: readonly SequenceMessage[], update: Update): string[] {
  const { before, after } = update
  if (Reflect.get(after, 'type') === 'helm.sh/release.v1') return findWrongReleaseRow(trace, rows, update)
  const words = [...new Set(listChangedWords(before, after))]
  const subject = `the user's write of ${after.kind} ${after.metadata.name}`
  const change = findChange(trace, update)
  if (words.length === 0) return []
  if (change === undefined || change.isBackground) return [`${subject} is in no view`]

  const flow = getChangeFlow(trace, change)
  const row = rows.findLast((each) => listRowSteps(each).includes(change.step) && each.from === change.component)
  const labels = { 'the sequence': row?.label ?? '' }
  const texts = Object.entries(labels).filter(([, label]) => !/ and \d+ more$/.test(label))
  texts.push(["the map's caption", flow.sentence])

  const effects = new Map([[change.id, change]])
  for (const each of listChanges(trace)) if (effects.has(each.cause)) effects.set(each.id, each)
  // The last effects have the longest explanations, which are shortened.
  const lastEffects = [...effects.values()].filter(({ isBackground }) => !isBackground).slice(-MAX_EXPLAINED_EFFECTS)
  for (const effect of [change, ...lastEffects]) {
    const line = explainChange(trace, effect).lines.find((each) => each.change === change.id)
    texts.push(['a cause', line?.text ?? ''])
  }

  const problems = texts.flatMap(([view, text]) => {
    const missing = words.filter((word) => !text.includes(word) && !VERBS[word]?.test(text))
    return missing.length === 0 ? [] : `${view} does not name ${missing.join(', ')} for ${subject}: "${text}"`
  })
  return [...new Set(problems)]
}

function listReadyAddresses(slice: ApiObject): string[] {
  const endpoints = (slice as EndpointSlice).endpoints ?? []
  return endpoints.filter(({ conditions }) => conditions?.ready !== false).flatMap(({ addresses }) => addresses)
}

function findHiddenEndpoints(trace: ClusterTrace, update: Update): string[] {
  if (update.after.kind !== 'EndpointSlice') return []
  const before = listReadyAddresses(update.before)
  const after = listReadyAddresses(update.after)
  const change = findChange(trace, update)
  return [...before, ...after]
    .filter((address) => before.includes(address) !== after.includes(address))
    .filter((address) => change !== undefined && !change.detail?.includes(address))
    .map((address) => `a write of EndpointSlice ${update.after.metadata.name} does not name ${address}`)
}
