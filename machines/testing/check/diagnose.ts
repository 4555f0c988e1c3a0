/** Derives the cause of an unready workload, and a fix, from the statuses and Events that Kubernetes produced. */
import type { Cluster } from '#cluster/cluster'
import { findPodProblem, getContainerStatuses, type Workload } from '#cluster/queries/workloads'
import type { Pod } from '#protocol/objects'
import { addStartupProbe, replaceBeforeCreating, useRecreate } from './fixes.ts'
import type { SuggestedPatch, Violation } from './types.ts'

interface Cause {
  readonly cause: string
  readonly pattern: RegExp
  readonly fix: string
  readonly assumption?: string
  readonly suggest?: (workload: Workload) => readonly SuggestedPatch[]
}

/** The first match wins. */
const CAUSES: readonly Cause[] = [
  {
    cause: 'webhook',
    pattern: /failed calling webhook/,
    fix: "Exempt the webhook's own namespace with a namespaceSelector, or set failurePolicy: Ignore.",
  },
  {
    cause: 'quota',
    pattern: /(exceeded|failed) quota/,
    fix: 'Raise the ResourceQuota, and set the requests and limits that it covers.',
    suggest: replaceBeforeCreating,
  },
  {
    cause: 'admission',
    pattern: /FailedCreate .*forbidden/,
    fix: 'Change the pod template, or add what the admission error names.',
  },
  {
    cause: 'multi-attach',
    pattern: /Multi-Attach|ReadWriteOncePod/,
    fix: 'Use the Recreate strategy with one replica, or a StatefulSet with a volume per pod.',
    suggest: useRecreate,
  },
  {
    cause: 'volume-topology',
    pattern: /volume node affinity/,
    fix: 'Keep a spare node where the volume is, or use replicated storage.',
    assumption: 'No other node can use the volume.',
  },
  {
    cause: 'unbound-claim',
    pattern: /unbound .*PersistentVolumeClaims|persistentvolumeclaim .* not found/,
    fix: 'Add the claim, or a StorageClass or PersistentVolume that satisfies it.',
  },
  {
    cause: 'placement',
    pattern: /pod (anti-)?affinity rules|pods anti-affinity|free ports|topology spread/,
    fix: 'Relax the anti-affinity, host port or spread constraint, or provide more nodes (--nodes).',
    suggest: replaceBeforeCreating,
  },
  {
    cause: 'capacity',
    pattern: /Insufficient |Too many pods/,
    fix: 'Lower the resource requests, or describe your cluster with --nodes and the capacity option.',
    assumption: 'Your cluster has no more capacity than the simulated one.',
    suggest: replaceBeforeCreating,
  },
  {
    cause: 'node-selection',
    pattern: /nodes (are )?available/,
    fix: 'Correct the node selector and tolerations, or describe your nodes with the nodePools option.',
  },
  { cause: 'out-of-memory', pattern: /OOMKilled/, fix: 'Raise resources.limits.memory.' },
  { cause: 'evicted', pattern: /Evicted/, fix: 'Raise the requests and limits of the resource that ran out.' },
  { cause: 'runs-as-root', pattern: /runAsNonRoot/, fix: 'Set securityContext.runAsUser to a non-zero ID.' },
  {
    cause: 'missing-configuration',
    pattern: /(secret|configmap) ".*" not found|couldn't find key|non-existent/,
    fix: 'Add it to the input, or pass --assume-missing if it is created elsewhere.',
  },
  {
    cause: 'image-pull',
    pattern: /ImagePull|ErrImage|InvalidImageName/,
    fix: 'Correct the image name or imagePullPolicy.',
  },
  {
    cause: 'liveness-probe',
    pattern: /(Liveness|Startup) probe failed/,
    fix: "Correct the probe's port and path, or allow more time.",
    suggest: addStartupProbe,
  },
  {
    cause: 'crash',
    pattern: /exit code [1-9]|CrashLoop|BackOff|BackoffLimit/,
    fix: 'Correct the command, or describe the program with an image profile.',
  },
  {
    cause: 'readiness-probe',
    pattern: /Readiness probe failed/,
    fix: "Correct the readiness probe's port, path or command.",
  },
  {
    cause: 'init-container',
    pattern: /^Init container /,
    fix: 'Provide what the init container waits for. Pods that wait for each other need a Service with publishNotReadyAddresses.',
  },
]
const UNKNOWN_CAUSE: Omit<Cause, 'pattern'> = {
  cause: 'not-ready',
  fix: 'Open the replay in the inspector to see what the pods wait for.',
}
const UNFINISHED_JOB: typeof UNKNOWN_CAUSE = {
  cause: 'unfinished',
  fix: 'Make every container exit; a sidecar belongs in initContainers with restartPolicy: Always. For a long Job, raise check.timeout.',
}

/** The causes that one more schedulable node would remove. */
export const NODE_SHORTAGE_CAUSES: readonly string[] = ['volume-topology', 'placement', 'capacity', 'node-selection']

/** Returns the latest Warning Event of each kind that was written after the revision. */
export function listWarningEvents(cluster: Cluster, { members, object }: Workload, afterRevision = 0): string[] {
  const uids = new Set(members.map(({ metadata }) => metadata.uid))
  const lines = cluster
    .events(undefined, object.metadata.namespace)
    .filter(
      ({ type, involvedObject, metadata }) =>
        type === 'Warning' && uids.has(involvedObject.uid) && Number(metadata.resourceVersion) > afterRevision,
    )
    .map(
      ({ reason, message = '', involvedObject: { kind, name } }) =>
        [`${reason} ${message.slice(0, 8)}`, `${reason} on ${kind} ${name}: ${message}`] as const,
    )
  return [...new Map(lines).values()]
}

const describeRunningInitContainers = ({ spec, status }: Pod): string[] =>
  (spec.initContainers ?? [])
    .filter(
      ({ name, restartPolicy }) =>
        !restartPolicy && status?.initContainerStatuses?.some((each) => each.name === name && each.state?.running),
    )
    .map(
      ({ name, image, command = [image], args = [] }) =>
        `Init container ${name} still runs: ${[...command, ...args].join(' ').replaceAll(/\s+/g, ' ').slice(0, 160)}`,
    )

export function diagnoseUnready(
  cluster: Cluster,
  workload: Workload,
  afterRevision = 0,
): Omit<Violation, 'property' | 'message'> {
  const unready = workload.pods.filter((pod) => findPodProblem(pod) !== undefined)
  const exits = workload.pods
    .flatMap(getContainerStatuses)
    .flatMap(({ name, lastState }) =>
      lastState?.terminated ? [`Container ${name} last ended with ${lastState.terminated.reason}`] : [],
    )
  // Scheduling and creation failures that have since been overcome are not the cause.
  const isCurrent = (line: string) =>
    !line.startsWith('FailedScheduling') &&
    !(line.startsWith('FailedCreate ') && unready.some((pod) => !pod.metadata.deletionTimestamp))
  const evidence = [
    ...unready
      .sort((a, b) => Number(!!a.metadata.deletionTimestamp) - Number(!!b.metadata.deletionTimestamp))
      .slice(0, 2)
      .map((pod) => `Pod ${pod.metadata.name} is ${findPodProblem(pod)}`),
    ...exits.slice(0, 1),
    ...unready.flatMap(describeRunningInitContainers).slice(0, 1),
    ...listWarningEvents(cluster, workload, afterRevision).filter(isCurrent),
  ].map((line) => line.replace(/ preemption: .*/, ''))
  const fallback = workload.object.kind === 'Job' ? UNFINISHED_JOB : UNKNOWN_CAUSE
  const { cause, fix, assumption, suggest } =
    CAUSES.find(({ pattern }) => evidence.some((line) => pattern.test(line))) ?? fallback
  return {
    object: workload.id,
    workload: workload.id,
    severity: assumption ? 'warning' : 'error',
    cause,
    fix,
    assumption,
    evidence:
      evidence.length > 0
        ? evidence
        : workload.pods.map(({ metadata, status }) => `Pod ${metadata.name} is ${status?.phase}`),
    patches: suggest?.(workload) ?? [],
    ...blameWebhook(cluster, workload, evidence),
  }
}

function blameWebhook(cluster: Cluster, workload: Workload, evidence: readonly string[]): Partial<Violation> {
  const name = /failed calling webhook "([^"]+)"/.exec(evidence.join())?.[1]
  for (const { kind, metadata, webhooks } of [
    ...cluster.get('mutatingwebhookconfigurations'),
    ...cluster.get('validatingwebhookconfigurations'),
  ]) {
    const webhook = webhooks?.find((each) => each.name === name)
    if (webhook === undefined) continue
    const object = `${kind}/${metadata.name}`
    const { namespace } = webhook.clientConfig.service ?? workload.object.metadata
    const exemption = { key: 'kubernetes.io/metadata.name', operator: 'NotIn', values: [namespace] }
    const namespaceSelector = { matchExpressions: [...(webhook.namespaceSelector?.matchExpressions ?? []), exemption] }
    return {
      object,
      patches: [
        {
          object,
          patch: { webhooks: [{ name, namespaceSelector }] },
          description: `Exempt the namespace ${namespace} with a namespaceSelector.`,
        },
      ],
    }
  }
  return {}
}
