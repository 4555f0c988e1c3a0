/** Rule 1: every view names a pod's state as kubectl does at that instant. */
import { printPod } from '#api/printers/pod-row'
import { summarizeApplication } from '#runtime/inspection/application/application'
import { listChanges } from '#runtime/inspection/changes/changes'
import { explainObject } from '#runtime/inspection/explanations/explain'
import { StateTracker } from '#runtime/inspection/lifecycle/history'
import { listTracedVersions } from '#runtime/inspection/lifecycle/trace'
import type { ClusterTrace, ObjectRevision } from '#runtime/inspection/trace/trace'
import { formatPlace, listPodRevisions, readPodViews } from './pod-views.ts'
import type { PictureRule } from './types.ts'

/** Returns the STATUS that the API server prints for a version of a pod. */
type StatusReader = (revision: Pick<ObjectRevision, 'revision'> | undefined) => string | undefined

const STATUS_COLUMN = 2
const FAILURE = /Err|BackOff|OOMKilled|Evicted|Invalid/
const STATUS_NAME = /^[A-Z][\w:/]*$/

const omitRemark = (label = ''): string => label.replace(/ \([\w: ]+\)$/, '')

export const checkPodStates: PictureRule = (cluster) => {
  const statuses = new Map<number, string>()
  const subscription = cluster.watch$('pods').subscribe(({ type, object }) => {
    if (type === 'DELETED') return
    statuses.set(Number(object.metadata.resourceVersion), String(printPod(object, 0)[STATUS_COLUMN]))
  })
  const getStatus: StatusReader = (stored) => stored && statuses.get(stored.revision)
  return (trace) => {
    subscription.unsubscribe()
    const checks = [checkViews, checkLifecycle, checkWrites, checkExplanations, checkApplication]
    return checks.flatMap((check) => [...check(trace, getStatus)])
  }
}

function* checkViews(trace: ClusterTrace, getStatus: StatusReader): Generator<string> {
  for (const { revision, views } of readPodViews(trace)) {
    const status = getStatus(revision) ?? 'missing'
    const fact = `${formatPlace(trace, revision)} is ${status}`
    for (const { view, label, severity } of views) {
      if (omitRemark(label) !== status) yield `${fact}, but the ${view} says ${label}`
      const hidesFailure = FAILURE.test(status) && !['failed', 'ending', 'completed'].includes(severity ?? '')
      const isFalselyHealthy = severity === 'healthy' && label !== 'Running'
      if (hidesFailure || isFalselyHealthy) yield `${fact}, but the ${view} shows it as ${severity}`
    }
    const looks = new Set(views.map(({ label, severity }) => `${label}/${severity}`))
    if (looks.size > 1) yield `${fact}, but the views differ: ${[...looks].join(', ')}`
  }
}

function* checkLifecycle(trace: ClusterTrace, getStatus: StatusReader): Generator<string> {
  const tracker = new StateTracker()
  const states = new Map<string | undefined, string>()
  for (const version of listTracedVersions(trace, 'pods')) {
    const { name, uid, resourceVersion } = version.object.metadata
    for (const { to } of tracker.add(version)) states.set(uid, to[0])
    const status = version.type === 'deleted' ? 'Deleted' : getStatus({ revision: Number(resourceVersion) })
    if (omitRemark(states.get(uid)) !== status)
      yield `${name} at ${version.atMs} ms is ${status}, but the lifecycle says ${states.get(uid)}`
  }
}

/** Sequences, the Map's captions, the list of revisions and the lines of explanations all show these changes. */
function* checkWrites(trace: ClusterTrace, getStatus: StatusReader): Generator<string> {
  for (const { key, revision, topic, label, detail = '', sentence } of listChanges(trace)) {
    if (!key.startsWith('pods/') || !revision?.json || revision.isRestored || topic === 'create') continue
    const status = getStatus(revision)
    const fact = `${formatPlace(trace, revision)} is ${status}`
    const phrases = [...label.split(', '), / as (\S+)/.exec(sentence)?.[1], /Timestamp \((.*?)\)/.exec(detail)?.[1]]
    const names = phrases.map(omitRemark).filter((phrase) => STATUS_NAME.test(phrase))
    if (names.some((name) => name !== status)) yield `${fact}, but its write says ${names.join(' and ')}`
    const revisions = trace.objects.get(key) ?? []
    const isNew = status !== getStatus(revisions[revisions.indexOf(revision) - 1])
    const isImplied = label === 'Ready=True' && status === 'Running'
    if (isNew && !isImplied && names.length === 0) yield `${fact}, but its write says only ${label}`
  }
}

function* checkExplanations(trace: ClusterTrace, getStatus: StatusReader): Generator<string> {
  for (const revision of listPodRevisions(trace)) {
    const status = getStatus(revision)
    const { question, lines } = explainObject(trace, revision.key, revision.step)
    const notes = lines.filter(({ change }) => change === undefined).map(({ text }) => text)
    for (const text of [question, ...notes]) {
      const name =
        /^(?:Why is Pod \S+|Why does Pod \S+ have the status|the pod is(?: still)?) ([A-Z][\w:/]*\w)/.exec(text)?.[1] ??
        status
      if (name !== status) yield `${formatPlace(trace, revision)} is ${status}, but its explanation says "${text}"`
    }
  }
}

function* checkApplication(trace: ClusterTrace, getStatus: StatusReader): Generator<string> {
  for (const revision of listPodRevisions(trace)) {
    const { key, step } = revision
    const { nodes } = summarizeApplication(trace, step)
    const box = nodes.find((node) => node.key === key)
    if (box && omitRemark(box.status) !== getStatus(revision))
      yield `${formatPlace(trace, revision)} is ${getStatus(revision)}, but its box says ${box.status}`
    const statuses = trace.listObjects('pods', step).map(getStatus)
    for (const { text } of nodes.flatMap(({ warnings }) => warnings)) {
      const [, count = 0, label] = /^(\d+) pods? (.*)/.exec(text) ?? []
      const actual = statuses.filter((status) => status === omitRemark(label)).length
      if (actual < Number(count)) yield `at step ${step}, a box says "${text}", but kubectl lists ${actual}`
    }
  }
}
