/** Collects what Kubernetes shows about a workload that is not ready: blockers, statuses, Events and logs. */

import { getMountedClaims, getPodClaims } from '#api/storage/pod-claims'
import type { FailedConnection } from '#machines/container/network/types'
import type { StartFailureNote } from '#machines/container/server-start'
import { type Event, isTerminating, type Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { KubectlError } from '#runtime/cluster/commands/kubectl-result'
import { diagnose } from '#runtime/cluster-state/diagnosis/diagnose'
import { createLiveReader } from '#runtime/cluster-state/diagnosis/live-reader'
import { findFailedWebhook } from '#runtime/cluster-state/diagnosis/workloads'
import { getNamespace } from '#runtime/cluster-state/queries/pod-templates'
import {
  findProgramCrash,
  findStartFailure,
  formatCrashCause,
  toContainerAddress,
} from '#runtime/cluster-state/queries/programs'
import { getObjectCondition } from '#runtime/cluster-state/queries/views'
import { findPodProblem, getContainerStatuses, type Workload } from '#runtime/cluster-state/queries/workloads'
import { type ClusterView, countRestarts, findReferencedObject } from '../queries/objects.ts'
import { EXCLUSIVE_ACCESS_MODES } from '../queries/volumes.ts'
import { type ClosedPort, findClosedPort } from './closed-port.ts'
import { findDeniedRequest, findFailedCall } from './denied-request.ts'

/** The reasons why a pod cannot be placed, most specific first, each with the scheduler plugins that report it. */
const PLUGINS_BY_SHORTAGE = {
  'multi-attach': ['VolumeRestrictions'],
  'volume-topology': ['VolumeBinding', 'VolumeZone'],
  'unbound-claim': [],
  placement: ['InterPodAffinity', 'NodePorts', 'PodTopologySpread'],
  capacity: ['NodeResourcesFit'],
  'node-selection': [],
} satisfies Record<string, string[]>
/** Why no node can run a pod. */
export type Shortage = keyof typeof PLUGINS_BY_SHORTAGE
const SHORTAGE_NAMES = Object.keys(PLUGINS_BY_SHORTAGE) as Shortage[]

export interface Symptoms {
  readonly workload: Workload
  /** The cluster at the moment of the observation. */
  readonly cluster: ClusterView
  /** The `reason` fields of the blockers, Events, statuses and container states of its pods. */
  readonly reasons: ReadonlySet<string | undefined>
  /** What rejected the latest pod that its controller tried to create. */
  readonly rejectedBy: 'webhook' | 'quota' | 'admission' | undefined
  readonly failedWebhook: ReturnType<typeof findFailedWebhook>
  readonly shortage: Shortage | undefined
  /** The last line in the log of a container that has crashed, or its program's uncaught error. */
  readonly lastLog: { readonly container: string; readonly line: string } | undefined
  /** Why the server of a stock image exits at its start. */
  readonly startFailure?: StartFailureNote | undefined
  /** A request that NetworkPolicies deny, if the workload becomes ready without them. */
  readonly deniedRequest?: FailedConnection | undefined
  /** A call of `dependsOn` that fails a probe or the start of a container. */
  readonly failedCall?: FailedConnection | undefined
  /** A probed port that stays closed even if the container gets more time. */
  readonly closedPort?: ClosedPort | undefined
  readonly evidence: readonly string[]
}

export const IMAGE_PULL_REASONS = ['ErrImagePull', 'ImagePullBackOff', 'ErrImageNeverPull', 'InvalidImageName']
/** Recognizes a ResourceQuota rejection in a FailedCreate Event, which has no structured field for the cause. */
const QUOTA_REJECTION = /is forbidden: (exceeded|failed) quota: /
const MAX_LINE_LENGTH = 500

/** Whether an additional schedulable node could let the pod run. */
export const isNodeShortage = (shortage: Shortage | undefined): boolean =>
  shortage !== undefined && shortage !== 'multi-attach' && shortage !== 'unbound-claim'

const listStartingPods = ({ pods }: Workload): Pod[] =>
  pods.filter((pod) => findPodProblem(pod) !== undefined && !isTerminating(pod))

function isAttachedElsewhere(cluster: ClusterView, pod: Pod): boolean {
  const volumes = getMountedClaims(pod)
    .map(({ name }) => findReferencedObject(cluster, 'pvc', name, pod.metadata.namespace))
    .filter((claim) => claim?.status?.accessModes?.every((mode) => EXCLUSIVE_ACCESS_MODES.includes(mode)))
    .map((claim) => claim?.spec?.volumeName)
  return cluster
    .get('volumeattachments')
    .some(({ spec }) => spec.nodeName !== pod.spec.nodeName && volumes.includes(spec.source.persistentVolumeName))
}

/** Returns why the pod cannot run on each node, according to the first scheduler plugin that rejects it there. */
function listShortages(cluster: ClusterView, pod: Pod): Shortage[] {
  const { namespace, name } = pod.metadata
  const [blocker] = diagnose(createLiveReader(cluster), pod)
  if (blocker?.reason === 'ResourceClaimMissing') return ['unbound-claim']
  if (pod.spec.nodeName) return isAttachedElsewhere(cluster, pod) ? ['multi-attach'] : []
  if (blocker?.reason !== 'Unschedulable') return []
  const { preFilter, nodes } = cluster.explainScheduling(`${namespace}/pod/${name}`)
  const hasUnboundClaim = getPodClaims(pod).some(
    (claim) => findReferencedObject(cluster, 'pvc', claim.name, namespace)?.status?.phase !== 'Bound',
  )
  return [preFilter, ...nodes.map(({ filter }) => filter)].map((results) => {
    const plugin = Object.keys(results).find((each) => typeof results[each] === 'object') ?? ''
    // The volume plugins also reject a claim that has no volume.
    if (hasUnboundClaim && ['VolumeBinding', 'VolumeRestrictions'].includes(plugin)) return 'unbound-claim'
    return SHORTAGE_NAMES.find((each) => PLUGINS_BY_SHORTAGE[each].some((name) => name === plugin)) ?? 'node-selection'
  })
}

export function findShortage(cluster: ClusterView, workload: Workload): Shortage | undefined {
  const shortages = listStartingPods(workload).flatMap((pod) => listShortages(cluster, pod))
  return SHORTAGE_NAMES.find((each) => shortages.includes(each))
}

function listWarnings(cluster: ClusterView, { members, object }: Workload, afterRevision: number): Event[] {
  const uids = new Set(members.map(({ metadata }) => metadata.uid))
  return cluster
    .events({ namespace: object.metadata.namespace })
    .filter(
      ({ type, involvedObject, metadata }) =>
        type === 'Warning' && uids.has(involvedObject.uid) && Number(metadata.resourceVersion) > afterRevision,
    )
}

/** Formats Events. Of those with the same reason and message prefix, only the latest is kept. */
function formatEvents(events: readonly Event[]): string[] {
  const latest = new Map(events.map((event) => [`${event.reason} ${event.message?.slice(0, 8)}`, event]))
  return [...latest.values()].map(
    ({ reason, message, involvedObject: { kind, name } }) => `${reason} on ${kind} ${name}: ${message}`,
  )
}

/** Describes the workload's Warning Events that were written after the revision. */
export const listWarningEvents = (cluster: ClusterView, workload: Workload, afterRevision: number): string[] =>
  formatEvents(listWarnings(cluster, workload, afterRevision))

const MAX_COMMAND_LENGTH = 160

/** Cuts between words, because redaction would not recognize half of a Secret's value. */
function shortenCommand(command: string): string {
  const line = command.replaceAll(/\s+/g, ' ')
  return line.length <= MAX_COMMAND_LENGTH ? line : `${line.slice(0, line.lastIndexOf(' ', MAX_COMMAND_LENGTH) + 1)}…`
}

export const describeRunningInitContainers = ({ spec, status }: Pod): string[] =>
  (spec.initContainers ?? [])
    .filter(
      ({ name, restartPolicy }) =>
        restartPolicy !== 'Always' &&
        status?.initContainerStatuses?.some((each) => each.name === name && each.state?.running),
    )
    .map(
      ({ name, image, command = [image], args = [] }) =>
        `Init container ${name} still runs: ${shortenCommand([...command, ...args].join(' '))}`,
    )

const MISSING_CLASS_HINT = '; add the class, or list it under `provided` if the cluster has it'

/** Describes the chain of what the workload waits for, and its other Warning Events after the revision. */
export function listEvidence(cluster: ClusterView, workload: Workload, afterRevision: number): string[] {
  const starting = listStartingPods(workload)
  const chain = diagnose(createLiveReader(cluster), workload.object)
    .filter(
      ({ reason, object }) => reason !== 'WorkloadNotReady' || object.metadata.uid !== workload.object.metadata.uid,
    )
    .map(({ reason, message }) => (reason === 'StorageClassMissing' ? message + MISSING_CLASS_HINT : message))
  const exit = workload.pods.flatMap(getContainerStatuses).find(({ lastState }) => lastState?.terminated)
  // Scheduling and creation failures that have since been overcome are no evidence.
  const events = listWarnings(cluster, workload, afterRevision)
    .filter(({ reason }) => reason !== 'FailedScheduling' && (reason !== 'FailedCreate' || starting.length === 0))
    .filter(({ message = '' }) => !chain.some((line) => line.includes(message)))
  const evidence = [
    ...chain,
    ...(exit && chain.length === 0
      ? [`Container ${exit.name} last ended with ${exit.lastState?.terminated?.reason}`]
      : []),
    ...starting.flatMap(describeRunningInitContainers).slice(0, 1),
    ...formatEvents(events),
  ]
  if (evidence.length > 0) return evidence
  return workload.pods.map(({ metadata, status }) => `Pod ${metadata.name} is ${status?.phase}`)
}

function listReasons(cluster: ClusterView, workload: Workload, afterRevision: number): (string | undefined)[] {
  const reader = createLiveReader(cluster)
  const hasRestarts = workload.pods.some((pod) => countRestarts(pod) > 0)
  const exits = workload.pods.flatMap(getContainerStatuses).flatMap(({ lastState }) => lastState?.terminated ?? [])
  return [
    // Without restarts, a BackOff Event is about an image pull and must not be taken for a crash loop.
    ...listWarnings(cluster, workload, afterRevision).filter(({ reason }) => reason !== 'BackOff' || hasRestarts),
    ...listStartingPods(workload).flatMap((pod) => [
      pod.status,
      ...getContainerStatuses(pod).flatMap(({ state, lastState }) => [
        state?.waiting ?? state?.terminated,
        lastState?.terminated,
      ]),
      ...diagnose(reader, pod).filter(({ object }) => object === pod),
    ]),
    ...exits.filter(({ reason }) => reason === 'OOMKilled'),
    getObjectCondition(workload.object, 'Failed'),
  ].map((each) => each?.reason)
}

function findRejection(cluster: ClusterView, { object }: Workload): Pick<Symptoms, 'rejectedBy' | 'failedWebhook'> {
  const reader = createLiveReader(cluster)
  const [, blocker] = diagnose(reader, object)
  if (blocker?.reason !== 'CreationRejected') return { rejectedBy: undefined, failedWebhook: undefined }
  const failedWebhook = findFailedWebhook(reader, blocker.message)
  if (failedWebhook !== undefined) return { rejectedBy: 'webhook', failedWebhook }
  return { rejectedBy: QUOTA_REJECTION.test(blocker.message) ? 'quota' : 'admission', failedWebhook }
}

function findFailedStart({ system }: Cluster, pod: Pod): StartFailureNote | undefined {
  return getContainerStatuses(pod)
    .filter(({ ready }) => !ready)
    .map(({ state, lastState }) => (state?.terminated ?? lastState?.terminated)?.containerID)
    .map((id) => (id === undefined ? undefined : findStartFailure(system, toContainerAddress(pod, id))))
    .find(Boolean)
}

function readLastLog(cluster: Cluster, { pods }: Workload): Symptoms['lastLog'] {
  for (const pod of pods) {
    const status = getContainerStatuses(pod).find(
      ({ state, lastState }) => !state?.running && (state?.terminated ?? lastState?.terminated)?.exitCode,
    )
    if (status === undefined) continue
    const container = status.name
    // A program's log ends with a stack trace, whose last line does not name the error.
    const { containerID = '' } = status.state?.terminated ?? status.lastState?.terminated ?? {}
    const crash = findProgramCrash(cluster.system, toContainerAddress(pod, containerID))
    if (crash !== undefined) return { container, line: formatCrashCause(crash) }
    try {
      // Reading a log advances the clock, so it is read from a copy of the cluster.
      const log = cluster.fork().logs(pod.metadata.name, { ...getNamespace(pod), container })
      const line = log.trimEnd().split('\n').at(-1)
      // A long line is omitted rather than truncated, because redaction would not recognize half of a Secret's value.
      if (line) return { container, line: line.length > MAX_LINE_LENGTH ? `a line of ${line.length} characters` : line }
    } catch (error) {
      if (!(error instanceof KubectlError)) throw error
    }
  }
  return undefined
}

/**
 * @param afterRevision Earlier Events are ignored.
 * @param knownReason The reason of a failure that the present statuses may no longer show.
 */
export function observeSymptoms(
  cluster: Cluster,
  workload: Workload,
  afterRevision = 0,
  knownReason?: string,
): Symptoms {
  const [pod] = listStartingPods(workload)
  const deniedRequest = pod && findDeniedRequest(cluster, workload, pod)
  const failedCall = pod && findFailedCall(cluster, pod)
  // A program that waits for another may listen only afterwards.
  const isWaiting = (deniedRequest ?? failedCall) !== undefined
  return {
    workload,
    cluster: cluster.fork(),
    reasons: new Set([knownReason, ...listReasons(cluster, workload, afterRevision)]),
    ...findRejection(cluster, workload),
    shortage: findShortage(cluster, workload),
    lastLog: readLastLog(cluster, workload),
    startFailure: workload.pods.map((each) => findFailedStart(cluster, each)).find(Boolean),
    deniedRequest,
    failedCall,
    closedPort: pod && !isWaiting ? findClosedPort(cluster, workload, pod) : undefined,
    evidence: listEvidence(cluster, workload, afterRevision),
  }
}
