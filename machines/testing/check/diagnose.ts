/** Derives the cause of an unready workload, and a fix, from the statuses and Events that Kubernetes produced. */

import { describeUntoleratedTaints, omitPostFilterMessage } from '#api/scheduling/fit-error'
import { getPodClaims } from '#api/storage/pod-claims'
import type { Cluster } from '#cluster/cluster'
import { diagnose } from '#cluster/diagnosis/diagnose'
import { createLiveReader } from '#cluster/diagnosis/live-reader'
import { findFailedWebhook, WEBHOOK_FAILURE } from '#cluster/diagnosis/workloads'
import { getObjectCondition } from '#cluster/queries/views'
import { findPodProblem, getContainerStatuses, getController, type Workload } from '#cluster/queries/workloads'
import { getNodesFromClusterDump } from '#cluster/topology/dump'
import type { Event, PersistentVolumeClaim, Pod, StatefulSet } from '#protocol/objects'
import type { FindingCause } from './causes.ts'
import { findUnpublishedPeerService, lacksConfiguration } from './dependencies.ts'
import { addStartupProbe, replaceBeforeCreating, useParallelPods, useRecreate } from './fixes.ts'
import { getArguments, getId, isTerminating, listContainers } from './objects.ts'
import type { SuggestedPatch, Violation } from './types.ts'
import { EXCLUSIVE_ACCESS_MODES } from './volumes.ts'

/** The `reason` of a blocker, an Event, a status or a container state, or the name of a scheduler plugin that rejects a pod. */
interface Symptom {
  readonly reason?: string | undefined
  readonly message?: string | undefined
}

interface Cause {
  readonly cause: FindingCause
  readonly reasons: readonly string[]
  /** Only for a rejected creation: it leaves no pod to inspect, and its Event has no Status. */
  readonly message?: RegExp
  /** Tells apart causes with the same reason. It must hold for one of the pods that are not terminating. */
  readonly appliesTo?: (pod: Pod, cluster: Cluster) => boolean
  readonly fix: string
  /** What it assumes about the nodes, unless the user has described them. */
  readonly assumption?: string
  readonly suggest?: (workload: Workload) => readonly SuggestedPatch[]
}

export const IMAGE_PULL_REASONS = ['ErrImagePull', 'ImagePullBackOff', 'ErrImageNeverPull', 'InvalidImageName']
const PUBLISH_PEERS = 'Set publishNotReadyAddresses: true, so that the pods can find each other before they are ready.'

/** The first match wins. */
const CAUSES: readonly Cause[] = [
  {
    cause: 'webhook',
    reasons: ['FailedCreate'],
    message: WEBHOOK_FAILURE,
    fix: "Exempt the webhook's own namespace with a namespaceSelector, or set failurePolicy: Ignore.",
  },
  {
    cause: 'quota',
    reasons: ['FailedCreate'],
    message: /is forbidden: (exceeded|failed) quota: /,
    fix: 'Raise the ResourceQuota, and set the requests and limits that it covers.',
    suggest: replaceBeforeCreating,
  },
  {
    cause: 'preemptions',
    reasons: ['PreemptionByScheduler'],
    fix: 'Give it a PriorityClass at least as high as those of the other workloads.',
    assumption: 'Your cluster has no more capacity than the simulated one.',
  },
  {
    cause: 'admission',
    reasons: ['FailedCreate'],
    fix: 'Change the pod template, or add what the admission error names.',
  },
  {
    cause: 'multi-attach',
    reasons: ['FailedAttachVolume', 'VolumeRestrictions'],
    appliesTo: (pod, cluster) => !pod.spec.nodeName || isAttachedElsewhere(pod, cluster),
    fix: 'Use the Recreate strategy with one replica, or a StatefulSet with a volume per pod.',
    suggest: useRecreate,
  },
  {
    cause: 'volume-topology',
    reasons: ['VolumeBinding', 'VolumeZone'],
    fix: 'Keep a spare node where the volume is, or use replicated storage.',
    assumption: 'No other node can use the volume.',
  },
  {
    cause: 'unbound-claim',
    reasons: ['ClaimNotBound'],
    fix: 'Add the claim, or a StorageClass or PersistentVolume that satisfies it.',
  },
  {
    cause: 'placement',
    reasons: ['InterPodAffinity', 'NodePorts', 'PodTopologySpread'],
    fix: 'Relax the anti-affinity, host port or spread constraint, or provide more nodes (--nodes).',
    suggest: replaceBeforeCreating,
  },
  {
    cause: 'capacity',
    reasons: ['NodeResourcesFit'],
    fix: 'Lower the resource requests, or describe your cluster with --nodes and the capacity option.',
    assumption: 'Your cluster has no more capacity than the simulated one.',
    suggest: replaceBeforeCreating,
  },
  {
    cause: 'node-selection',
    reasons: ['Unschedulable'],
    fix: 'Correct the node selector and tolerations, or describe your nodes with the nodePools option.',
    assumption: 'Your nodes have the same labels and taints as the simulated ones.',
  },
  {
    cause: 'unbound-claim',
    reasons: ['ResourceClaimMissing'],
    fix: 'Add the ResourceClaim or ResourceClaimTemplate that spec.resourceClaims names.',
  },
  { cause: 'out-of-memory', reasons: ['OOMKilled'], fix: 'Raise resources.limits.memory.' },
  {
    cause: 'evicted',
    reasons: ['Evicted', 'TerminationByKubelet'],
    fix: 'Raise the requests and limits of the resource that ran out.',
  },
  {
    cause: 'missing-configuration',
    reasons: ['CreateContainerConfigError', 'FailedMount'],
    appliesTo: lacksConfiguration,
    fix: 'Add it to the input, or pass --assume-missing if it is created elsewhere.',
  },
  {
    cause: 'runs-as-root',
    reasons: ['CreateContainerConfigError'],
    appliesTo: mayRunAsRoot,
    fix: 'Set securityContext.runAsUser to a non-zero ID.',
  },
  {
    cause: 'image-pull',
    reasons: IMAGE_PULL_REASONS,
    fix: 'Correct the image name or imagePullPolicy.',
  },
  {
    cause: 'liveness-probe',
    reasons: ['Unhealthy'],
    appliesTo: failsLivenessOrStartup,
    fix: "Correct the probe's port and path, or allow more time.",
    suggest: addStartupProbe,
  },
  {
    cause: 'crash',
    reasons: ['Error', 'StartError', 'CrashLoopBackOff', 'BackOff', 'BackoffLimitExceeded'],
    fix: 'Correct the command, or describe the program with an image profile.',
  },
  {
    cause: 'ordered-start',
    reasons: ['Unhealthy', 'InitContainerRunning'],
    appliesTo: (pod, cluster) => awaitsLaterPeer(pod, cluster) && findAwaitedService(pod, cluster) === undefined,
    fix: 'Set podManagementPolicy: Parallel: this pod looks for peers that are created only once it is ready.',
    suggest: useParallelPods,
  },
  {
    cause: 'unpublished-peers',
    reasons: ['Unhealthy', 'InitContainerRunning'],
    appliesTo: (pod, cluster) => findAwaitedService(pod, cluster) !== undefined,
    fix: PUBLISH_PEERS,
  },
  {
    cause: 'readiness-probe',
    reasons: ['Unhealthy'],
    fix: "Correct the readiness probe's port, path or command.",
  },
  {
    cause: 'init-container',
    reasons: ['InitContainerRunning'],
    fix: 'Provide what the init container waits for.',
  },
]
const UNKNOWN_CAUSE: Omit<Cause, 'reasons'> = {
  cause: 'not-ready',
  fix: 'Open the replay in the inspector to see what the pods wait for.',
}
const COMPLETED_SERVER: typeof UNKNOWN_CAUSE = { cause: 'restarts', fix: 'Keep the main process running.' }
const UNFINISHED_JOB: typeof UNKNOWN_CAUSE = {
  cause: 'unfinished',
  fix: 'Make every container exit; a sidecar belongs in initContainers with restartPolicy: Always. For a long Job, raise check.timeout.',
}

/** The causes that one more schedulable node would remove. */
export const NODE_SHORTAGE_CAUSES: readonly FindingCause[] = [
  'volume-topology',
  'placement',
  'capacity',
  'node-selection',
]

/** The commands that must succeed before the pod is ready. */
function listGatingCommands(pod: Pod): string[] {
  const { containers, initContainers = [] } = pod.spec
  const isRunning = ({ name }: { readonly name: string }) =>
    getContainerStatuses(pod).some((each) => each.name === name && each.state?.terminated?.exitCode !== 0)
  return [
    ...containers.flatMap(({ readinessProbe }) => readinessProbe?.exec?.command ?? []),
    ...initContainers.filter(isRunning).flatMap(getArguments),
  ]
}

/** The headless Service in which a readiness probe or an init container looks for the pod's peers. */
const findAwaitedService = (pod: Pod, cluster: Cluster) =>
  findUnpublishedPeerService(cluster, pod, listGatingCommands(pod))

/** Whether the pod looks for a peer, such as `db-1.db` or `db-$i.db`, that its StatefulSet holds back. */
function awaitsLaterPeer(pod: Pod, { reader }: Cluster): boolean {
  const { kind, name = '' } = getController(pod) ?? {}
  if (kind !== 'StatefulSet') return false
  const owner = reader.find('statefulsets.apps', name, pod.metadata.namespace) as StatefulSet | undefined
  const isHeldBack =
    owner?.spec.podManagementPolicy === 'OrderedReady' && (owner.status?.replicas ?? 0) < (owner.spec.replicas ?? 1)
  const peer = new RegExp(String.raw`\b${name}-(?:[1-9]\d*|\$[({]?\w+[)}]?)\.`)
  return isHeldBack && listGatingCommands(pod).some((text) => peer.test(text))
}

function blamePeerService(cluster: Cluster, { pods }: Workload): Partial<Violation> {
  const [object] = pods.flatMap((pod) => findAwaitedService(pod, cluster) ?? []).map(getId)
  if (object === undefined) return {}
  return {
    object,
    patches: [{ object, patch: { spec: { publishNotReadyAddresses: true } }, description: PUBLISH_PEERS }],
  }
}

const hasDescribedNodes = ({ options }: Cluster): boolean =>
  options.nodePools.length > 0 || getNodesFromClusterDump(options.objects).size > 0

function isAttachedElsewhere(pod: Pod, cluster: Cluster): boolean {
  const volumes = getPodClaims(pod)
    .map(({ name }) => cluster.object('persistentvolumeclaims', name, pod.metadata.namespace))
    .filter((claim) => claim?.status?.accessModes?.every((mode) => EXCLUSIVE_ACCESS_MODES.includes(mode)))
    .map((claim) => claim?.spec?.volumeName)
  return cluster
    .get('volumeattachments')
    .some(({ spec }) => spec.nodeName !== pod.spec.nodeName && volumes.includes(spec.source.persistentVolumeName))
}

/** Whether a container that must not be root leaves its user to the image, or asks for root. */
function mayRunAsRoot({ spec }: Pod): boolean {
  return listContainers(spec)
    .map(({ securityContext }) => ({ ...spec.securityContext, ...securityContext }))
    .some(({ runAsNonRoot, runAsUser = 0 }) => runAsNonRoot && runAsUser === 0)
}

/** Whether the kubelet has killed a container that has such a probe, or still waits for its first start. */
function failsLivenessOrStartup(pod: Pod, cluster: Cluster): boolean {
  const kills = cluster
    .events(undefined, pod.metadata.namespace)
    .filter(({ reason, involvedObject }) => reason === 'Killing' && involvedObject.uid === pod.metadata.uid)
  const isStarting = (name: string) =>
    getContainerStatuses(pod).some(
      (each) => each.name === name && each.state?.running && !each.started && each.restartCount === 0,
    )
  return listContainers(pod.spec).some(
    ({ name, livenessProbe, startupProbe }) =>
      ((livenessProbe ?? startupProbe) && kills.length > 0) || (startupProbe && isStarting(name)),
  )
}

function listWarnings(cluster: Cluster, { members, object }: Workload, afterRevision: number): Event[] {
  const uids = new Set(members.map(({ metadata }) => metadata.uid))
  return cluster
    .events(undefined, object.metadata.namespace)
    .filter(
      ({ type, involvedObject, metadata }) =>
        type === 'Warning' && uids.has(involvedObject.uid) && Number(metadata.resourceVersion) > afterRevision,
    )
}

/** Shows only the latest of the Events that begin alike. */
function formatEvents(events: readonly Event[]): string[] {
  const latest = new Map(events.map((event) => [`${event.reason} ${event.message?.slice(0, 8)}`, event]))
  return [...latest.values()].map(
    ({ reason, message, involvedObject: { kind, name } }) => `${reason} on ${kind} ${name}: ${message}`,
  )
}

/** Describes the workload's Warning Events that were written after the revision. */
export const listWarningEvents = (cluster: Cluster, workload: Workload, afterRevision = 0): string[] =>
  formatEvents(listWarnings(cluster, workload, afterRevision))

/** The first plugin that rejects the pod on each node. The volume plugins also reject a claim that has no volume. */
function listSchedulingSymptoms(cluster: Cluster, pod: Pod): Symptom[] {
  const { namespace, name } = pod.metadata
  const { preFilter, nodes } = cluster.explain(`${namespace}/pod/${name}`)
  const findRejection = (results: typeof preFilter) =>
    Object.keys(results).find((plugin) => typeof results[plugin] === 'object')
  const hasUnboundClaim = getPodClaims(pod).some(
    (claim) => cluster.object('persistentvolumeclaims', claim.name, namespace)?.status?.phase !== 'Bound',
  )
  return [preFilter, ...nodes.map(({ filter }) => filter)].map(findRejection).map((plugin = '') => ({
    reason: hasUnboundClaim && ['VolumeBinding', 'VolumeRestrictions'].includes(plugin) ? 'ClaimNotBound' : plugin,
  }))
}

function listPodSymptoms(cluster: Cluster, pod: Pod): Symptom[] {
  const blockers = diagnose(createLiveReader(cluster), pod).filter(({ object }) => object === pod)
  if (blockers[0]?.reason === 'ResourceClaimMissing') return blockers
  if (blockers[0]?.reason === 'Unschedulable') return [...blockers, ...listSchedulingSymptoms(cluster, pod)]
  return [
    pod.status ?? {},
    ...getContainerStatuses(pod).flatMap(({ state, lastState }) => [
      state?.waiting ?? state?.terminated ?? {},
      lastState?.terminated ?? {},
    ]),
    ...blockers,
  ]
}

const describeRunningInitContainers = ({ spec, status }: Pod): string[] =>
  (spec.initContainers ?? [])
    .filter(
      ({ name, restartPolicy }) =>
        restartPolicy !== 'Always' &&
        status?.initContainerStatuses?.some((each) => each.name === name && each.state?.running),
    )
    .map(
      ({ name, image, command = [image], args = [] }) =>
        `Init container ${name} still runs: ${[...command, ...args].join(' ').replaceAll(/\s+/g, ' ').slice(0, 160)}`,
    )

const describeMissingClasses = ({ reader }: Cluster, pod: Pod): string[] =>
  getPodClaims(pod).flatMap(({ name }) => {
    const claim = reader.find('persistentvolumeclaims', name, pod.metadata.namespace) as
      | PersistentVolumeClaim
      | undefined
    const className = claim?.status?.phase === 'Pending' && claim.spec.storageClassName
    if (!className || reader.find('storageclasses.storage.k8s.io', className)) return []
    return `StorageClass ${className} of claim ${name} does not exist; add it, or pass --assume-missing if the cluster has it`
  })

/** @param knownReason The reason of a failure that the present statuses may no longer show. */
export function diagnoseUnready(
  cluster: Cluster,
  workload: Workload,
  afterRevision = 0,
  knownReason?: string,
): Omit<Violation, 'property' | 'message'> {
  const unready = workload.pods.filter((pod) => findPodProblem(pod) !== undefined)
  const starting = unready.filter((pod) => !isTerminating(pod))
  const exits = workload.pods.flatMap(getContainerStatuses).filter(({ lastState }) => lastState?.terminated)
  // Scheduling and creation failures that have since been overcome are not the cause.
  const events = listWarnings(cluster, workload, afterRevision).filter(
    ({ reason }) => reason !== 'FailedScheduling' && (reason !== 'FailedCreate' || starting.length === 0),
  )
  const symptoms: Symptom[] = [
    { reason: knownReason },
    ...events,
    ...starting.flatMap((pod) => listPodSymptoms(cluster, pod)),
    ...exits.flatMap(({ lastState }) => lastState?.terminated ?? []).filter(({ reason }) => reason === 'OOMKilled'),
    getObjectCondition(workload.object, 'Failed') ?? {},
  ]
  const isShown = ({ reasons, message: pattern, appliesTo }: Cause) =>
    symptoms.some(({ reason = '', message = '' }) => reasons.includes(reason) && pattern?.test(message) !== false) &&
    (appliesTo === undefined || workload.pods.some((pod) => !isTerminating(pod) && appliesTo(pod, cluster)))
  const unknown = workload.object.kind === 'Job' ? UNFINISHED_JOB : UNKNOWN_CAUSE
  const fallback = knownReason === 'Completed' ? COMPLETED_SERVER : unknown
  const { cause, fix, assumption, suggest } = CAUSES.find(isShown) ?? fallback
  const evidence = [
    ...[...starting, ...unready.filter(isTerminating)]
      .slice(0, 2)
      .map((pod) => omitPostFilterMessage(`Pod ${pod.metadata.name} is ${findPodProblem(pod)}`)),
    ...starting
      .flatMap((pod) => describeUntoleratedTaints(pod, cluster.get('nodes'), cluster.get('persistentvolumeclaims')))
      .slice(0, 1),
    ...starting.flatMap((pod) => describeMissingClasses(cluster, pod)).slice(0, 1),
    ...exits
      .slice(0, 1)
      .map(({ name, lastState }) => `Container ${name} last ended with ${lastState?.terminated?.reason}`),
    ...unready.flatMap(describeRunningInitContainers).slice(0, 1),
    ...formatEvents(events),
  ]
  return {
    object: workload.id,
    workload: workload.id,
    severity: 'error',
    cause,
    fix,
    assumption: hasDescribedNodes(cluster) ? undefined : assumption,
    evidence:
      evidence.length > 0
        ? evidence
        : workload.pods.map(({ metadata, status }) => `Pod ${metadata.name} is ${status?.phase}`),
    patches: suggest?.(workload) ?? [],
    ...(cause === 'unpublished-peers' && blamePeerService(cluster, workload)),
    ...blameWebhook(cluster, workload, events),
  }
}

function blameWebhook(cluster: Cluster, workload: Workload, events: readonly Event[]): Partial<Violation> {
  const failed = findFailedWebhook(createLiveReader(cluster), events.map(({ message }) => message).join())
  if (failed === undefined) return {}
  const { configuration, webhook } = failed
  const object = `${configuration.kind}/${configuration.metadata.name}`
  const { namespace } = webhook.clientConfig.service ?? workload.object.metadata
  const exemption = { key: 'kubernetes.io/metadata.name', operator: 'NotIn', values: [namespace] }
  const namespaceSelector = { matchExpressions: [...(webhook.namespaceSelector?.matchExpressions ?? []), exemption] }
  const description = `Exempt the namespace ${namespace} with a namespaceSelector.`
  return {
    object,
    patches: [{ object, patch: { webhooks: [{ name: webhook.name, namespaceSelector }] }, description }],
  }
}
