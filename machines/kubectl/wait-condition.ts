/** Decides when a wait ends, and what it prints (pkg/cmd/wait and polymorphichelpers/rollout_status.go). */
import { convertToRequestedVersion } from '#api/conversion/index'
import { evaluateJsonPath } from '#api/jsonpath/evaluate'
import { JsonPathError, parseJsonPath } from '#api/jsonpath/parse'
import { findStatusCondition } from '#api/meta/conditions'
import type { WaitFlow } from '#protocol/kubectl'
import type { ApiObject, DaemonSet, Deployment, Pod, StatefulSet } from '#protocol/objects'

/** The progress line to print, and an `outcome` once the wait has finished. */
export interface KubectlWaitStatus {
  readonly line: string
  readonly outcome: 'succeeded' | 'failed' | undefined
}

/**
 * Evaluates a command's wait condition.
 *
 * @param stored The live object, or undefined if it does not exist.
 */
export function evaluateKubectlWait(
  { resource, name, until, convertTo }: WaitFlow,
  stored: ApiObject | undefined,
): KubectlWaitStatus {
  const object = stored && convertTo ? convertToRequestedVersion(convertTo, stored) : stored
  if (until.for === 'delete') {
    // An object with another UID is a replacement (`IsDeleted` in pkg/cmd/wait).
    const isGone = object === undefined || (until.uid !== undefined && object.metadata.uid !== until.uid)
    return { line: '', outcome: isGone ? 'succeeded' : undefined }
  }
  if (until.for === 'create') return object === undefined ? waiting('') : succeeded('')
  if (until.for === 'condition')
    return object && hasCondition(object, until.type, until.status) ? succeeded('') : waiting('')
  if (until.for === 'jsonpath')
    return object === undefined ? waiting('') : evaluatePath(object, until.path, until.value)
  if (object === undefined) return failed(`Error from server (NotFound): ${resource} "${name}" not found`)
  if (until.for === 'start' || until.for === 'exit') return evaluateContainer(object as Pod, until.container, until.for)
  if (resource === 'deployments.apps') return getDeploymentStatus(object as Deployment)
  if (resource === 'statefulsets.apps') return getStatefulSetStatus(object as StatefulSet)
  if (resource === 'daemonsets.apps') return getDaemonSetStatus(object as DaemonSet)
  return failed(`error: no status viewer has been implemented for ${object.kind}`)
}

const waiting = (line: string): KubectlWaitStatus => ({ line, outcome: undefined })
const succeeded = (line: string): KubectlWaitStatus => ({ line, outcome: 'succeeded' })
const failed = (line: string): KubectlWaitStatus => ({ line, outcome: 'failed' })
const NOT_ROLLING_UPDATE = failed('error: rollout status is only available for RollingUpdate strategy type')

function evaluateContainer({ metadata, status }: Pod, container: string, awaited: 'start' | 'exit'): KubectlWaitStatus {
  const { state, lastState } = status?.containerStatuses?.find(({ name }) => name === container) ?? {}
  const hasExited = (state?.terminated ?? lastState?.terminated) !== undefined
  if (hasExited || (awaited === 'start' && state?.running)) return succeeded('')
  return status?.phase === 'Failed'
    ? failed(`error: pod ${metadata.name} failed before its container ran`)
    : waiting('')
}

interface Observed {
  readonly observedGeneration?: number
}
type ConditionedObject = ApiObject & {
  readonly status?: Observed & {
    readonly conditions?: readonly (Observed & { readonly type?: string; readonly status?: string })[]
  }
}

/** A condition that describes an earlier generation does not count (`checkCondition`). */
function hasCondition({ metadata, status }: ConditionedObject, type: string, wanted: string): boolean {
  const isSame = (text: unknown, other: string): boolean => String(text).toLowerCase() === other.toLowerCase()
  const condition = Array.isArray(status?.conditions)
    ? status.conditions.find((each) => isSame(each?.type, type))
    : undefined
  const observedGeneration = condition?.observedGeneration ?? status?.observedGeneration ?? Infinity
  return condition !== undefined && observedGeneration >= (metadata.generation ?? 0) && isSame(condition.status, wanted)
}

function evaluatePath(object: ApiObject, path: string, wanted: string | undefined): KubectlWaitStatus {
  try {
    const [value, ...others] = evaluateJsonPath(parseJsonPath(path), object)
    if (value === undefined) return waiting('')
    if (others.length > 0) return failed('error: given jsonpath expression matches more than one value')
    if (wanted === undefined) return succeeded('')
    if (typeof value === 'object')
      return failed('error: jsonpath leads to a nested object or list which is not supported')
    return String(value).trim() === wanted.trim() ? succeeded('') : waiting('')
  } catch (error) {
    if (!(error instanceof JsonPathError)) throw error
    return failed(`error: ${error.message}`)
  }
}

function getStatefulSetStatus({ metadata, spec, status }: StatefulSet): KubectlWaitStatus {
  if (spec.updateStrategy?.type === 'OnDelete') return NOT_ROLLING_UPDATE
  if (status === undefined || (metadata.generation ?? 0) > (status.observedGeneration ?? 0))
    return waiting('Waiting for statefulset spec update to be observed...')
  const { replicas = 1 } = spec
  const { readyReplicas = 0, updatedReplicas = 0, currentReplicas = 0, currentRevision, updateRevision } = status
  if (readyReplicas < replicas) return waiting(`Waiting for ${replicas - readyReplicas} pods to be ready...`)
  const partition = spec.updateStrategy?.rollingUpdate?.partition
  if (partition !== undefined) {
    const progress = `${updatedReplicas} out of ${replicas - partition} new pods have been updated...`
    return updatedReplicas < replicas - partition
      ? waiting(`Waiting for partitioned roll out to finish: ${progress}`)
      : succeeded(`partitioned roll out complete: ${updatedReplicas} new pods have been updated...`)
  }
  return updateRevision === currentRevision
    ? succeeded(`statefulset rolling update complete ${currentReplicas} pods at revision ${currentRevision}...`)
    : waiting(
        `waiting for statefulset rolling update to complete ${updatedReplicas} pods at revision ${updateRevision}...`,
      )
}

function getDaemonSetStatus({ metadata, spec, status }: DaemonSet): KubectlWaitStatus {
  if (spec.updateStrategy?.type === 'OnDelete') return NOT_ROLLING_UPDATE
  if (status === undefined || (metadata.generation ?? 0) > (status.observedGeneration ?? 0))
    return waiting('Waiting for daemon set spec update to be observed...')
  const { desiredNumberScheduled: desired, updatedNumberScheduled: updated = 0, numberAvailable = 0 } = status
  const rollout = `Waiting for daemon set "${metadata.name}" rollout to finish:`
  if (updated < desired) return waiting(`${rollout} ${updated} out of ${desired} new pods have been updated...`)
  if (numberAvailable < desired)
    return waiting(`${rollout} ${numberAvailable} of ${desired} updated pods are available...`)
  return succeeded(`daemon set "${metadata.name}" successfully rolled out`)
}

function getDeploymentStatus({ metadata, spec, status = {} }: Deployment): KubectlWaitStatus {
  const { name, generation = 0 } = metadata
  if (generation > (status.observedGeneration ?? 0))
    return waiting('Waiting for deployment spec update to be observed...')
  const progressing = findStatusCondition(status, 'Progressing')
  if (progressing?.reason === 'ProgressDeadlineExceeded')
    return failed(`error: deployment "${name}" exceeded its progress deadline`)
  const { replicas = 0, updatedReplicas = 0, availableReplicas = 0 } = status
  const rollout = `Waiting for deployment "${name}" rollout to finish:`
  if (spec.replicas !== undefined && updatedReplicas < spec.replicas)
    return waiting(`${rollout} ${updatedReplicas} out of ${spec.replicas} new replicas have been updated...`)
  if (replicas > updatedReplicas)
    return waiting(`${rollout} ${replicas - updatedReplicas} old replicas are pending termination...`)
  if (availableReplicas < updatedReplicas)
    return waiting(`${rollout} ${availableReplicas} of ${updatedReplicas} updated replicas are available...`)
  return succeeded(`deployment "${name}" successfully rolled out`)
}
