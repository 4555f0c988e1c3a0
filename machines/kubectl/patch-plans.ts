/** Pure functions that compute the patch and output of a kubectl command from the live object. */

import { POD_SPEC_PATHS } from '#api/assumptions/origin'
import { getOwnProperty } from '#base/collections/own-property'
import { formatRfc3339 } from '#base/time/time'
import type { ObjectRequestTarget } from '#client/requests'
import type { PatchType } from '#protocol/api'
import type { KubectlCommand, KubectlTarget } from '#protocol/kubectl'
import type { ApiObject, core, Deployment, Node, ReplicaSet } from '#protocol/objects'
import { formatKubectlObjectName } from './naming.ts'

/** A kubectl command that patches a single object. */
export type KubectlPatchCommand =
  | Extract<
      KubectlCommand,
      { command: 'scale' } | { command: 'set image' } | { command: 'annotate' } | { command: 'rollout undo' }
    >
  | CordonCommand
  | RolloutCommand
interface CordonCommand {
  readonly command: 'cordon' | 'uncordon'
  readonly node: string
}
interface RolloutCommand extends KubectlTarget {
  readonly command: 'rollout restart' | 'rollout pause' | 'rollout resume'
}
/** What a command will do: send a patch, change nothing, or fail. `line` is the output to print. */
export type KubectlPatchPlan =
  | {
      readonly do: 'patch'
      readonly target: ObjectRequestTarget
      readonly type: PatchType
      readonly body: unknown
      readonly line: string
    }
  | { readonly do: 'nothing'; readonly line: string }
  | { readonly do: 'refuse'; readonly line: string }

const DEPLOYMENT_REVISION_ANNOTATION = 'deployment.kubernetes.io/revision'

/** Returns the resource, namespace and name that the command targets. */
export function getKubectlCommandTarget(command: KubectlPatchCommand): ObjectRequestTarget {
  if (command.command === 'cordon' || command.command === 'uncordon') return { resource: 'nodes', name: command.node }
  const { resource, name, namespace } = command as KubectlTarget
  return { resource, name, ...(namespace === undefined ? {} : { namespace }) }
}

/**
 * Computes a command's patch and output.
 *
 * @param replicaSets The Deployment's ReplicaSets, used only by `rollout undo`.
 */
export function planKubectlPatch(
  command: KubectlPatchCommand,
  object: ApiObject,
  replicaSets: readonly ReplicaSet[],
  at: number,
): KubectlPatchPlan {
  const target = getKubectlCommandTarget(command)
  const subject = formatKubectlObjectName(target.resource, target.name)
  const patch = (body: unknown, line: string): KubectlPatchPlan => ({
    do: 'patch',
    target,
    type: 'strategic',
    body,
    line,
  })
  const refusal = findUnsupportedKindError(command.command, target, object.kind)
  if (refusal !== undefined) return { do: 'refuse', line: `error: ${refusal}` }
  switch (command.command) {
    case 'scale':
      return {
        do: 'patch',
        target: { ...target, subresource: 'scale' },
        type: 'merge',
        body: { spec: { replicas: command.replicas } },
        line: `${subject} scaled`,
      }
    case 'set image':
      return planSetImage(object, command.images, subject, patch)
    case 'annotate':
      return {
        do: 'patch',
        target,
        type: 'merge',
        line: `${subject} annotated`,
        body: { metadata: { annotations: command.annotations } },
      }
    case 'rollout restart': {
      const annotations = { 'kubectl.kubernetes.io/restartedAt': formatRfc3339(at) }
      return patch({ spec: { template: { metadata: { annotations } } } }, `${subject} restarted`)
    }
    case 'rollout pause':
    case 'rollout resume':
      return planPauseOrResume(object as Deployment, command.command === 'rollout pause', subject, patch)
    case 'rollout undo':
      return planRollback(object as Deployment, replicaSets, command.toRevision, target, subject)
    case 'cordon':
    case 'uncordon':
      return planCordon(object as Node, command.command === 'cordon', subject, patch)
  }
}

/** Returns why a `rollout` command does not apply to the object, if it does not. */
function findUnsupportedKindError(
  command: KubectlPatchCommand['command'],
  { resource, name }: ObjectRequestTarget,
  kind: string,
): string | undefined {
  if (resource === 'deployments.apps') return undefined
  const hasRevisions = resource === 'statefulsets.apps' || resource === 'daemonsets.apps'
  switch (command) {
    case 'rollout restart':
      return hasRevisions ? undefined : `${resource} "${name}" restarting is not supported`
    case 'rollout pause':
      return `${resource} "${name}" pausing is not supported`
    case 'rollout resume':
      return `${resource} "${name}" resuming is not supported`
    case 'rollout undo':
      return hasRevisions
        ? `rollout undo is simulated only for Deployments; apply the earlier template of ${kind} "${name}" instead`
        : `no rollbacker has been implemented for "${kind}"`
    default:
      return undefined
  }
}

type PatchBuilder = (body: unknown, line: string) => KubectlPatchPlan

function planSetImage(
  object: ApiObject,
  images: Readonly<Record<string, string>>,
  subject: string,
  patch: PatchBuilder,
): KubectlPatchPlan {
  const path = (object.kind === 'Pod' ? 'spec' : POD_SPEC_PATHS.get(object.kind))?.split('.') ?? []
  const spec = path.reduce<unknown>((parent, key) => (parent as Record<string, unknown> | undefined)?.[key], object)
  if (path.length === 0 || spec === undefined)
    return { do: 'refuse', line: `error: ${subject} is not a pod and does not have a pod template` }
  const { containers = [], initContainers = [] } = spec as Partial<core.PodSpec>
  const currentContainers = [...containers, ...initContainers]
  const unknown = Object.keys(images).filter(
    (name) => name !== '*' && !currentContainers.some((container) => container.name === name),
  )
  if (unknown.length > 0)
    return { do: 'refuse', line: unknown.map((name) => `error: unable to find container named "${name}"`).join('\n') }
  const listChanges = (list: readonly core.Container[]) =>
    list.flatMap(({ name, image }) => {
      const newImage = getOwnProperty(images, name) ?? images['*']
      return newImage === undefined || newImage === image ? [] : [{ name, image: newImage }]
    })
  const changes = Object.entries({ containers: listChanges(containers), initContainers: listChanges(initContainers) })
  const changed = changes.filter(([, list]) => list.length > 0)
  if (changed.length === 0) return { do: 'nothing', line: '' }
  const body = path.reduceRight<object>((child, key) => ({ [key]: child }), Object.fromEntries(changed))
  return patch(body, `${subject} image updated`)
}

function planPauseOrResume(
  { spec }: Deployment,
  pause: boolean,
  subject: string,
  patch: PatchBuilder,
): KubectlPatchPlan {
  const result = pause ? 'paused' : 'resumed'
  if ((spec.paused === true) === pause) {
    const problem = pause ? 'already paused' : 'is not paused'
    return {
      do: 'refuse',
      line: `error: ${subject.slice(0, subject.indexOf('/'))} "${subject.slice(subject.indexOf('/') + 1)}" ${problem}`,
    }
  }
  return patch({ spec: { paused: pause ? true : null } }, `${subject} ${result}`)
}

function planCordon({ spec }: Node, cordon: boolean, subject: string, patch: PatchBuilder): KubectlPatchPlan {
  const result = cordon ? 'cordoned' : 'uncordoned'
  if ((spec?.unschedulable === true) === cordon) return { do: 'nothing', line: `${subject} already ${result}` }
  return patch({ spec: { unschedulable: cordon ? true : null } }, `${subject} ${result}`)
}

/**
 * Builds a JSON patch that restores an earlier ReplicaSet's template and annotations (polymorphichelpers/rollback.go).
 */
function planRollback(
  deployment: Deployment,
  replicaSets: readonly ReplicaSet[],
  toRevision: number | undefined,
  target: ObjectRequestTarget,
  subject: string,
): KubectlPatchPlan {
  if (deployment.spec.paused === true)
    return {
      do: 'refuse',
      line: `error: you cannot rollback a paused deployment; resume it first with 'kubectl rollout resume' and try again`,
    }
  const replicaSet = findRevision(replicaSets, toRevision ?? 0)
  if (replicaSet === undefined) {
    const line =
      toRevision === undefined || toRevision === 0
        ? 'error: no rollout history found for deployment'
        : `error: unable to find specified revision ${toRevision} in history`
    return { do: 'refuse', line: line.endsWith('deployment') ? `${line} "${target.name}"` : line }
  }
  const template = withoutTemplateHash(replicaSet.spec.template as core.PodTemplateSpec)
  if (JSON.stringify(withoutTemplateHash(deployment.spec.template)) === JSON.stringify(template)) {
    const revision = getRolloutRevision(replicaSet)
    return {
      do: 'nothing',
      line: `${subject} skipped rollback (current template already matches revision ${revision})`,
    }
  }
  const body = [
    { op: 'replace', path: '/spec/template', value: template },
    { op: 'replace', path: '/metadata/annotations', value: computeRollbackAnnotations(deployment, replicaSet) },
  ]
  return { do: 'patch', target, type: 'json', body, line: `${subject} rolled back` }
}

export const getRolloutRevision = ({ metadata }: ApiObject): number =>
  Number(metadata.annotations?.[DEPLOYMENT_REVISION_ANNOTATION] ?? 0)

/** Finds the ReplicaSet of a revision. Revision 0 means the previous revision. */
function findRevision(replicaSets: readonly ReplicaSet[], revision: number): ReplicaSet | undefined {
  const byRevision = [...replicaSets].sort((a, b) => getRolloutRevision(b) - getRolloutRevision(a))
  return revision === 0 ? byRevision[1] : byRevision.find((replicaSet) => getRolloutRevision(replicaSet) === revision)
}

function withoutTemplateHash(template: core.PodTemplateSpec): core.PodTemplateSpec {
  const { 'pod-template-hash': _, ...labels } = template.metadata?.labels ?? {}
  return { ...template, metadata: { ...template.metadata, labels } }
}

const ANNOTATIONS_TO_SKIP = [
  'kubectl.kubernetes.io/last-applied-configuration',
  DEPLOYMENT_REVISION_ANNOTATION,
  'deployment.kubernetes.io/revision-history',
  'deployment.kubernetes.io/desired-replicas',
  'deployment.kubernetes.io/max-replicas',
  'deprecated.deployment.rollback.to',
]

function computeRollbackAnnotations(deployment: Deployment, replicaSet: ReplicaSet): Record<string, string> {
  const fromDeployment = Object.entries(deployment.metadata.annotations ?? {}).filter(([key]) =>
    ANNOTATIONS_TO_SKIP.includes(key),
  )
  const fromReplicaSet = Object.entries(replicaSet.metadata.annotations ?? {}).filter(
    ([key]) => !ANNOTATIONS_TO_SKIP.includes(key),
  )
  return Object.fromEntries([...fromDeployment, ...fromReplicaSet])
}
