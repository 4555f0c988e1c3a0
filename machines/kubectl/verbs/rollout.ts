/** The six commands of `kubectl rollout` (kubectl/pkg/cmd/rollout and pkg/polymorphichelpers). */

import { parseInt64 } from '#api/selectors/requirement'
import { formatLabelSelector } from '#api/selectors/selector'
import { deepEqual } from '#base/collections/equality'
import { formatRfc3339 } from '#base/time/time'
import { WORKLOAD_LOAD_ANNOTATION } from '#protocol/metrics'
import type { ApiObject, apps, core, Deployment, ReplicaSet } from '#protocol/objects'
import { LAST_APPLIED_ANNOTATION } from '../apply-patch.ts'
import { joinLines } from '../describe/layout.ts'
import { describePodTemplate } from '../describe/pod.ts'
import { type Edit, sendEdit, updateField } from '../editing.ts'
import { formatKind, printNoResources, printResult } from '../printing.ts'
import { type LiveTarget, selectObjects, toRequestFields } from '../selection.ts'
import { CommandError, type Request, type Session, type Steps } from '../session.ts'
import type { Verb, Verbs } from '../verb.ts'
import { evaluateKubectlWait } from '../wait-condition.ts'
import { toWaitFlow, waitForEach } from './wait.ts'

const WORKLOADS = ['deployments.apps', 'statefulsets.apps', 'daemonsets.apps']
const REVISION_ANNOTATION = 'deployment.kubernetes.io/revision'
export const CHANGE_CAUSE_ANNOTATION = 'kubernetes.io/change-cause'
const SELECTION = { listsByDefault: true }

/** In kubectl, only `rollout history` and `rollout undo` are silent about an empty selection. */
function* selectOrReportNone(session: Session): Steps<LiveTarget[]> {
  const targets = yield* selectObjects(session, SELECTION)
  if (targets.length === 0 && session.exitCode === 0) printNoResources(session)
  return targets
}

/** The operands of these verbs may be a type alone, which selects all its objects. */
const defineEdit = (description: string, example: string, edit: (target: LiveTarget, now: number) => Edit): Verb => ({
  description,
  example,
  flags: ['selector', 'filename', 'output'],
  *run(session) {
    const targets = yield* selectOrReportNone(session)
    yield* session.forEach(targets, (target) => sendEdit(session, target, edit(target, session.now)))
  },
})
const defineVisit = (visit: (session: Session, target: LiveTarget) => Steps): Verb['run'] =>
  function* (session) {
    yield* session.forEach(yield* selectObjects(session, SELECTION), (target) => visit(session, target))
  }

export const rolloutVerbs: Verbs = {
  'rollout status': {
    description: 'Waits until a rollout has finished. It fails when a Deployment exceeds its progress deadline.',
    example: 'rollout status deployment/web --timeout=2m',
    flags: ['selector', 'filename', 'timeout', 'watch'],
    isReadOnly: true,
    isCheck: true,
    *run(session) {
      const { timeout, watch = true } = session.flags
      const targets = yield* selectOrReportNone(session)
      const until = { for: 'rollout' } as const
      if (watch) return yield* waitForEach(session, targets, { timeoutMs: timeout, getCondition: () => until })
      for (const target of targets) {
        const { line, outcome } = evaluateKubectlWait(toWaitFlow(target, until), target.object)
        if (outcome === 'failed') throw new CommandError({ reason: 'CommandFailed', message: line })
        session.write(`${line}\n`)
      }
    },
  },
  'rollout history': {
    description: 'Lists the revisions of a workload. With `--revision`, prints the pod template of that revision.',
    example: 'rollout history deployment/web',
    flags: ['selector', 'filename', 'revision'],
    isReadOnly: true,
    run: defineVisit(printHistory),
  },
  'rollout undo': {
    description: 'Returns a Deployment, StatefulSet or DaemonSet to an earlier revision.',
    example: 'rollout undo deployment/web --to-revision=1',
    flags: ['selector', 'filename', 'toRevision', 'dryRun', 'output'],
    run: defineVisit(undo),
  },
  'rollout restart': defineEdit(
    'Replaces the pods of a workload by a rollout.',
    'rollout restart deployment/web',
    restart,
  ),
  'rollout pause': defineEdit(
    'Stops a Deployment from rolling out changes.',
    'rollout pause deployment/web',
    (target) => setPaused(target, true),
  ),
  'rollout resume': defineEdit('Lets a paused Deployment roll out again.', 'rollout resume deployment/web', (target) =>
    setPaused(target, false),
  ),
}

const refuse = ({ info, name }: LiveTarget, problem: string) => new CommandError(`${info.name} "${name}" ${problem}`)
const isPaused = ({ object }: LiveTarget): boolean => (object as Deployment).spec.paused === true

function restart(target: LiveTarget, now: number): Edit {
  if (!WORKLOADS.includes(target.info.name)) throw refuse(target, 'restarting is not supported')
  if (isPaused(target)) throw refuse(target, "can't restart paused deployment (run rollout resume first)")
  const key = 'kubectl.kubernetes.io/restartedAt'
  const object = updateField<Record<string, string> | undefined>(
    target.object,
    'spec.template.metadata.annotations',
    (annotations) => {
      if (annotations?.[key] === formatRfc3339(now))
        throw refuse(target, 'was restarted within the past second; please wait before attempting to trigger another')
      return { ...annotations, [key]: formatRfc3339(now) }
    },
  )
  return { object, operation: 'restarted' }
}

function setPaused(target: LiveTarget, paused: boolean): Edit {
  if (target.info.name !== 'deployments.apps')
    throw refuse(target, `${paused ? 'pausing' : 'resuming'} is not supported`)
  if (isPaused(target) === paused) throw refuse(target, paused ? 'is already paused' : 'is not paused')
  return {
    object: updateField(target.object, 'spec.paused', () => paused || undefined),
    operation: paused ? 'paused' : 'resumed',
  }
}

interface Revision {
  readonly number: bigint
  /** The template of a ReplicaSet has the label `pod-template-hash`. */
  readonly template: core.PodTemplateSpec
  readonly annotations: Readonly<Record<string, string>>
}

/** Reads the ReplicaSets or ControllerRevisions of a workload, oldest first. */
function* listRevisions(session: Session, target: LiveTarget): Steps<Revision[]> {
  if (!WORKLOADS.includes(target.info.name)) throw refuse(target, 'has no revisions')
  const { metadata, spec } = target.object as Deployment
  const { list } = yield* session.request({
    verb: 'list',
    resource: target.info.name === 'deployments.apps' ? 'replicasets.apps' : 'controllerrevisions.apps',
    namespace: target.namespace as string,
    options: { labelSelector: formatLabelSelector(spec.selector) },
  })
  const isOwned = (object: ApiObject) => object.metadata.ownerReferences?.some(({ uid }) => uid === metadata.uid)
  return (list?.objects.values() ?? [])
    .filter(isOwned)
    .flatMap((object) => toRevision(object) ?? [])
    .sort((a, b) => Number(a.number - b.number))
}

/** Returns undefined for a ReplicaSet whose revision is not an integer, which kubectl skips. */
function toRevision(object: ApiObject): Revision | undefined {
  const { annotations = {} } = object.metadata
  if (object.kind !== 'ReplicaSet') {
    const { revision, data } = object as apps.ControllerRevision
    const { $patch: _, ...template } = (data as { spec: { template: { $patch?: string } } }).spec.template
    return { number: BigInt(revision ?? 0), template, annotations }
  }
  const template = (object as ReplicaSet).spec.template as core.PodTemplateSpec
  const number = parseInt64(annotations[REVISION_ANNOTATION] ?? '0')
  if (number === undefined) return undefined
  return { number, template, annotations }
}

function removeTemplateHash(template: core.PodTemplateSpec): core.PodTemplateSpec {
  const { 'pod-template-hash': _, ...labels } = template.metadata?.labels ?? {}
  return { ...template, metadata: { ...template.metadata, labels } }
}

/** Unlike `describe`, these commands print the tabs, and do not align the columns (`printTemplate`). */
function formatTemplate(template: core.PodTemplateSpec): string {
  // kubectl does not indent the further lines of labels, annotations and tolerations, which only shows here.
  return joinLines(describePodTemplate(template)).replaceAll('\n  \t', '\n\t')
}

/** The history of a Deployment shows the cause of a change among the annotations of the template. */
function addChangeCause({ template, annotations }: Revision): core.PodTemplateSpec {
  const cause = annotations[CHANGE_CAUSE_ANNOTATION]
  if (!cause) return template
  return updateField<object | undefined, core.PodTemplateSpec>(template, 'metadata.annotations', (others) => ({
    ...others,
    [CHANGE_CAUSE_ANNOTATION]: cause,
  }))
}

function* printHistory(session: Session, target: LiveTarget): Steps {
  const revisions = yield* listRevisions(session, target)
  const title = `${formatKind(target.info)}/${target.name}`
  const { revision: wanted } = session.flags
  if (wanted) {
    const revision = revisions.find(({ number }) => number === wanted)
    if (revision === undefined) throw new CommandError('unable to find the specified revision')
    const template = target.info.kind === 'Deployment' ? addChangeCause(revision) : revision.template
    return session.write(`${title} with revision #${wanted}\n${formatTemplate(template)}\n`)
  }
  const width = Math.max('REVISION'.length, ...revisions.map(({ number }) => String(number).length)) + 2
  const rows = revisions.map(
    ({ number, annotations }) => `${String(number).padEnd(width)}${annotations[CHANGE_CAUSE_ANNOTATION] || '<none>'}\n`,
  )
  session.write(`${title} \n${'REVISION'.padEnd(width)}CHANGE-CAUSE\n${rows.join('')}\n`)
}

function* undo(session: Session, target: LiveTarget): Steps {
  const { toRevision: wanted, dryRun } = session.flags
  const revisions = yield* listRevisions(session, target)
  const revision = wanted ? revisions.find(({ number }) => number === wanted) : revisions.at(-2)
  if (revision === undefined) {
    if (wanted) throw new CommandError(`unable to find specified revision ${wanted} in history`)
    if (target.info.kind !== 'Deployment') throw new CommandError('no last revision to roll back to')
    throw new CommandError(`no rollout history found for deployment "${target.name}"`)
  }
  const { info, object } = target
  const isDeployment = info.kind === 'Deployment'
  if (dryRun === 'client') {
    const prefix = isDeployment ? '' : 'will roll back to '
    return printResult(session, info, object, prefix + formatTemplate(revision.template))
  }
  if (isPaused(target))
    throw new CommandError(
      "you cannot rollback a paused deployment; resume it first with 'kubectl rollout resume' and try again",
    )
  const template = isDeployment ? removeTemplateHash(revision.template) : revision.template
  if (deepEqual((object as Deployment).spec.template, template))
    return printResult(
      session,
      info,
      object,
      `skipped rollback (current template already matches revision ${revision.number})`,
    )
  yield* session.request(buildRollback(target, { ...revision, template }))
  printResult(session, info, object, 'rolled back')
}

/** A rollback keeps these annotations of a Deployment, and takes the others from the ReplicaSet. */
const ANNOTATIONS_TO_SKIP = [
  LAST_APPLIED_ANNOTATION,
  REVISION_ANNOTATION,
  'deployment.kubernetes.io/revision-history',
  'deployment.kubernetes.io/desired-replicas',
  'deployment.kubernetes.io/max-replicas',
  'deprecated.deployment.rollback.to',
  WORKLOAD_LOAD_ANNOTATION,
]

function buildRollback(target: LiveTarget, { template, annotations }: Revision): Request {
  const body: object[] = [{ op: 'replace', path: '/spec/template', value: template }]
  if (target.info.name === 'deployments.apps') {
    const kept = Object.entries(target.object.metadata.annotations ?? {}).filter(([key]) =>
      ANNOTATIONS_TO_SKIP.includes(key),
    )
    const restored = Object.entries(annotations).filter(([key]) => !ANNOTATIONS_TO_SKIP.includes(key))
    body.push({ op: 'replace', path: '/metadata/annotations', value: Object.fromEntries([...kept, ...restored]) })
  }
  return { verb: 'patch', ...toRequestFields(target), patchType: 'json', body }
}
