/** Remembers the outcome of Jobs and standalone Pods that the control plane deletes, so that verdicts include them. */

import type { RecordDiagnosticNoteEffect } from '#actor-model/contract'
import { parseTime } from '#base/time/time'
import type { ApiObject, Job, Pod } from '#protocol/objects'

/** Each outcome has its own topic, so that many successes cannot crowd out a failure. */
export const REMOVAL_TOPICS = {
  failed: 'removed-failed',
  succeeded: 'removed-succeeded',
  disrupted: 'removed-disrupted',
} as const

const DISRUPTION_REASONS: readonly unknown[] = ['DeletionByPodGC', 'DeletionByTaintManager', 'PreemptionByScheduler']

/** The note for an object that is being deleted, unless a user deleted it or a controller replaces it. */
export function recordRemoval(object: ApiObject): RecordDiagnosticNoteEffect | undefined {
  const owner = object.metadata.ownerReferences?.find(({ controller }) => controller)
  if (object.kind === 'Pod') return owner === undefined ? recordPodRemoval(object as Pod) : undefined
  const { metadata, spec, status } = object as Job
  const end = status?.conditions?.find((each) => ['Complete', 'Failed'].includes(each.type) && each.status === 'True')
  if (end === undefined) return undefined
  const expiresAtMs = parseTime(end.lastTransitionTime ?? '') + (spec.ttlSecondsAfterFinished ?? Infinity) * 1_000
  const automatic =
    owner === undefined ? parseTime(metadata.deletionTimestamp ?? '') >= expiresAtMs : owner.kind === 'CronJob'
  const outcome = { conditions: [end], succeeded: status?.succeeded ?? 0, failed: status?.failed ?? 0 }
  return automatic ? toNote(end.type === 'Failed' ? 'failed' : 'succeeded', object, outcome) : undefined
}

function recordPodRemoval(pod: Pod): RecordDiagnosticNoteEffect | undefined {
  const { conditions, startTime } = pod.status ?? {}
  const cause = conditions?.find(({ reason, status }) => status === 'True' && DISRUPTION_REASONS.includes(reason))
  if (cause === undefined) return undefined
  return toNote(startTime ? 'disrupted' : 'failed', pod, { phase: 'Failed', message: `deleted (${cause.message})` })
}

/** Notes are never freed, so only the identity and the outcome are kept. */
function toNote(
  outcome: keyof typeof REMOVAL_TOPICS,
  { kind, metadata }: ApiObject,
  status: object,
): RecordDiagnosticNoteEffect {
  const { name, namespace, uid = '', creationTimestamp, ownerReferences = [] } = metadata
  const release = Object.entries(metadata.annotations ?? {}).filter(([key]) => key.startsWith('meta.helm.sh/'))
  const ownership = { ownerReferences, ...(release.length > 0 && { annotations: Object.fromEntries(release) }) }
  const value = { kind, metadata: { name, namespace, uid, creationTimestamp, ...ownership }, spec: {}, status }
  return { do: 'note', topic: REMOVAL_TOPICS[outcome], key: uid, value }
}
