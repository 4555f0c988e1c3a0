/**
 * Decides what the first tests may demand of a workload. What its manifests plainly accept is not demanded: the
 * strategy `Recreate` accepts an outage during a rollout. What they attempt is demanded: a rolling update must lose no
 * request.
 */

import { getScaledValueFromIntOrPercent } from '#api/meta/int-or-percent'
import { toleratesTaint } from '#api/scheduling/tolerations'
import { podHasClaims } from '#api/storage/pod-claims'
import {
  computeMaxSurge,
  computeMaxUnavailable,
} from '#machines/control-plane/kube-controller-manager/controllers/deployment/surge'
import type { ApiObject, core, Deployment, StatefulSet } from '#protocol/objects'
import { getArguments, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { HOSTNAME_LABEL, listWantedLabels } from './node-labels.ts'
import { listServicesOf, listWorkloads, type Workload } from './workloads.ts'

const UNREACHABLE_TAINT = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }
const DEFAULT_TOLERATION_SECONDS = 300
/** From the loss of a node until its pods are evicted. */
const EVICTION_SECONDS = 60 + DEFAULT_TOLERATION_SECONDS
const DEFAULT_TIMEOUT_MINUTES = 10
/** What a pod needs to be scheduled, to get its volumes and to pull its images. */
const POD_START_SECONDS = 30

/** Each reason completes a sentence after "because", and contains no text from the manifests. */
export interface Expectations {
  /** Why a new pod template replaces no pod, if that is so. */
  readonly noRolloutReason: string | undefined
  /** Why a rollout may leave no replica available, if that is so. */
  readonly downtimeReason: string | undefined
  /** Why the workload may not recover before its lost node is back, if that is so. */
  readonly nodeReason: string | undefined
  /** The timeout of each wait, if the default is too short for the manifests' probes and hooks. */
  readonly timeoutMinutes: number | undefined
}

export const deriveExpectations = (workload: Workload, objects: readonly ApiObject[]): Expectations => ({
  noRolloutReason: findNoRolloutReason(workload),
  downtimeReason: findDowntimeReason(workload),
  nodeReason: findNodeReason(workload, objects),
  timeoutMinutes: computeTimeoutMinutes(listWorkloads(objects)),
})

function findNoRolloutReason({ object, fewestReplicas }: Workload): string | undefined {
  if ((object as Deployment).spec.paused) return 'the Deployment is paused'
  const { type, rollingUpdate } = (object as StatefulSet).spec.updateStrategy ?? {}
  if (type === 'OnDelete') return 'the update strategy is OnDelete'
  if ((rollingUpdate?.partition ?? 0) >= fewestReplicas) return 'the partition holds back every replica'
  return undefined
}

/** Returns how many pods a rollout may add, and how many it may take away. */
function getRolloutLimits({ object }: Workload, replicas: number): { surge: number; unavailable: number } {
  if (object.kind === 'StatefulSet') {
    const { maxUnavailable = 1 } = (object as StatefulSet).spec.updateStrategy?.rollingUpdate ?? {}
    return { surge: 0, unavailable: getScaledValueFromIntOrPercent(maxUnavailable, replicas, false) || 1 }
  }
  const { spec } = object as Deployment
  if (object.kind !== 'Deployment' || spec.strategy?.type === 'Recreate') return { surge: 0, unavailable: replicas }
  const rollingUpdate = { maxSurge: '25%', maxUnavailable: '25%', ...spec.strategy?.rollingUpdate }
  const defaulted = { ...object, spec: { ...spec, replicas, strategy: { type: 'RollingUpdate', rollingUpdate } } }
  return {
    surge: computeMaxSurge(defaulted as Deployment),
    unavailable: computeMaxUnavailable(defaulted as Deployment),
  }
}

function findDowntimeReason(workload: Workload): string | undefined {
  const { object, fewestReplicas } = workload
  if ((object as Deployment).spec.strategy?.type === 'Recreate') return 'the strategy Recreate stops all pods first'
  if (getRolloutLimits(workload, fewestReplicas).unavailable < fewestReplicas) return undefined
  if (object.kind === 'StatefulSet' && fewestReplicas === 1) return 'a StatefulSet stops its only pod first'
  return 'maxUnavailable lets a rollout stop every replica'
}

function findNodeReason(workload: Workload, objects: readonly ApiObject[]): string | undefined {
  const ownReason = findOwnNodeReason(workload)
  if (ownReason !== undefined) return ownReason
  // The lost node may also have run a database, for which the replacement pod then waits.
  const { spec } = workload.pod
  const boundServices = listWorkloads(objects)
    .filter((each) => each.object.kind !== 'DaemonSet' && findOwnNodeReason(each) !== undefined)
    .flatMap((each) => listServicesOf(each, objects))
  const words = spec.containers.flatMap(getArguments).flatMap((argument) => String(argument).split(/[^\w-]+/))
  const hasInitStep = (spec.initContainers ?? []).some(({ restartPolicy }) => restartPolicy !== 'Always')
  const mayWait = boundServices.some(({ metadata }) => hasInitStep || words.includes(metadata.name))
  return mayWait ? 'a new pod may wait for another workload that cannot leave the node' : undefined
}

function findOwnNodeReason({ object, pod }: Workload): string | undefined {
  const { spec } = pod
  if (object.kind === 'StatefulSet') return 'a StatefulSet does not replace a pod that may still be running'
  if (podHasClaims(pod)) return "a pod's volume may be tied to the node"
  if (spec.nodeName || HOSTNAME_LABEL in listWantedLabels(spec)) return 'the pods are pinned to one node'
  if (spec.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.length)
    return 'a pod must run beside other pods, which may be on that node'
  const staysLonger = (toleration: core.Toleration) =>
    toleratesTaint(toleration, UNREACHABLE_TAINT) &&
    (toleration.tolerationSeconds ?? Number.POSITIVE_INFINITY) > DEFAULT_TOLERATION_SECONDS
  return spec.tolerations?.some(staysLonger) ? 'the pods tolerate an unreachable node' : undefined
}

/** Estimates how long a pod takes from its creation until it is available. */
function estimateStartSeconds({ object, pod }: Workload): number {
  const getProbeSeconds = (probe: core.Probe | undefined) =>
    probe ? (probe.initialDelaySeconds ?? 0) + (probe.periodSeconds ?? 10) * (probe.successThreshold ?? 1) : 0
  const delays = listContainers(pod.spec).map(
    ({ startupProbe, readinessProbe }) => getProbeSeconds(startupProbe) + getProbeSeconds(readinessProbe),
  )
  return POD_START_SECONDS + Math.max(...delays) + ((object as Deployment).spec.minReadySeconds ?? 0)
}

function estimateRolloutSeconds(workload: Workload): number {
  const { surge, unavailable } = getRolloutLimits(workload, workload.mostReplicas)
  const { containers, terminationGracePeriodSeconds = 30 } = workload.pod.spec
  const hasPreStop = containers.some(({ lifecycle }) => lifecycle?.preStop)
  const stopSeconds = surge === 0 && hasPreStop ? terminationGracePeriodSeconds : 0
  const rounds = Math.ceil(workload.mostReplicas / Math.max(1, surge + unavailable))
  return rounds * (stopSeconds + estimateStartSeconds(workload))
}

/** Every test first waits for all workloads, so the slowest of them decides. */
export function computeTimeoutMinutes(workloads: readonly Workload[]): number | undefined {
  const seconds = workloads.flatMap((each) => [
    estimateRolloutSeconds(each),
    EVICTION_SECONDS + estimateStartSeconds(each),
  ])
  const minutes = Math.ceil(Math.max(0, ...seconds) / 300) * 5
  return minutes > DEFAULT_TIMEOUT_MINUTES ? minutes : undefined
}
