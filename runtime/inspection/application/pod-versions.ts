/**
 * Gives each pod of a recorded run a letter for its pod template, so that pictures can tell old pods from new ones. For
 * example, in a rollout of web, the old pods have `A` and the new ones `B`. A number would look like an image tag or a
 * revision, and a rollback changes the revision. Start with `findPodVersion`. See docs/reference/inspection.md.
 */

import { groupBy } from '#actor-model/base/collections'
import { compareStrings } from '#base/collections/compare'
import { deepEqual } from '#base/collections/equality'
import type { ApiObject, ReplicaSet } from '#protocol/objects'
import { getController } from '#runtime/cluster-state/queries/workloads'
import { formatVersion } from '#runtime/diagrams/versions'
import { parseRevision } from '../trace/objects.ts'
import { type ClusterTrace, findAtStep, type ObjectRevision } from '../trace/trace.ts'
import { findWorkloadKey, listControllers } from './workloads.ts'

/** One pod. A StatefulSet gives its successor the same key. */
interface TracedPod {
  readonly key: string
  readonly uid: string | undefined
  readonly first: ObjectRevision
  readonly step: number
  readonly workloadKey: string
  /** Equal for the pods of one template, and undefined for a pod without a workload. */
  readonly template: unknown
  /** The creation times of the pod's controller and of the pod, which order the pods that precede the trace. */
  readonly createdAt: string
  version?: string
}

/** The API server adds these labels to the template of each Job. */
const GENERATED_JOB_LABEL = /^(batch\.kubernetes\.io\/)?(controller-uid|job-name)$/

const cache = new WeakMap<ClusterTrace, { readonly stepCount: number; readonly podsByKey: Map<string, TracedPod[]> }>()

/**
 * Returns the letter of the pod that has `key` at `step`, or had it last. The templates of a workload are `A`, `B` and
 * so on, in the order of their first pods in the whole trace. If there is only one, its pods have no letter.
 *
 * @param uid Selects an earlier pod of that name, whose containers can outlive a forced deletion.
 */
export function findPodVersion(trace: ClusterTrace, key: string, step: number, uid?: string): string | undefined {
  let cached = cache.get(trace)
  if (cached?.stepCount !== trace.steps.length) {
    cached = { stepCount: trace.steps.length, podsByKey: assignVersions(trace, cached?.podsByKey) }
    cache.set(trace, cached)
  }
  const pods = cached.podsByKey.get(key) ?? []
  const pod = uid === undefined ? findAtStep(pods, step) : pods.find((each) => each.uid === uid)
  return pod?.version
}

/** Returns the text that follows the name of a pod in a picture without badges. */
export const formatVersionSuffix = (version: string | undefined): string =>
  version === undefined ? '' : ` (template ${version})`

/** @param known The result for the trace before it grew, which saves looking up the owners of its pods again. */
function assignVersions(trace: ClusterTrace, known?: Map<string, TracedPod[]>): Map<string, TracedPod[]> {
  // A pod without a template may have been adopted since.
  const findKnown = (first: ObjectRevision) =>
    known?.get(first.key)?.find((pod) => pod.first === first && pod.template !== undefined)
  const pods = [...trace.objects]
    .filter(([key]) => key.startsWith('pods/'))
    .flatMap(([, revisions]) => revisions.filter((revision, i) => beginsPod(revision, revisions[i - 1])))
    .map((revision) => findKnown(revision) ?? toTracedPod(trace, revision))
    .sort((a, b) => a.step - b.step || compareStrings(a.createdAt, b.createdAt))
  const owned = pods.filter(({ template }) => template !== undefined)
  for (const siblings of groupBy(owned, ({ workloadKey }) => workloadKey)) {
    const templates: unknown[] = []
    const findIndex = ({ template }: TracedPod): number => templates.findIndex((each) => deepEqual(each, template))
    for (const pod of siblings) if (findIndex(pod) < 0) templates.push(pod.template)
    if (templates.length === 1) continue
    for (const pod of siblings) pod.version = formatVersion(findIndex(pod))
  }
  return Map.groupBy(pods, ({ key }) => key)
}

/**
 * Whether a revision is the first of a pod. A revision without `json` is a deletion. A restore of etcd can replace a
 * pod by an earlier one of its name, without a deletion.
 */
const beginsPod = ({ json, isRestored }: ObjectRevision, previous: ObjectRevision | undefined): boolean =>
  json !== undefined && (previous?.json === undefined || isRestored === true)

function toTracedPod(trace: ClusterTrace, first: ObjectRevision): TracedPod {
  const { key } = first
  const pod = parseRevision(first) as ApiObject
  const { uid, creationTimestamp } = pod.metadata
  // An orphan belongs to the workload that adopts it.
  const firstOwned = trace.objects.get(key)?.find((revision) => {
    const object = parseRevision(revision)
    return object !== undefined && object.metadata.uid === uid && getController(object) !== undefined
  })
  const { step } = firstOwned ?? first
  const workloadKey = findWorkloadKey(trace, key, step)
  // The first controller is the pod's direct owner, such as a ReplicaSet, which has the template.
  const controllerKey = listControllers(trace, key, step)[0]?.key ?? ''
  const stored = trace.objects.get(controllerKey)?.findLast((each) => each.step <= step && each.json !== undefined)
  const controller = stored && parseRevision(stored)
  const hasWorkload = controller !== undefined && workloadKey !== key
  return {
    key,
    uid,
    first,
    step: first.step,
    workloadKey,
    template: hasWorkload ? identifyTemplate(pod, controller) : undefined,
    createdAt: `${controller?.metadata.creationTimestamp} ${creationTimestamp}`,
  }
}

/** A hash is preferred, because a controller may create a pod of an earlier template, and a trace redacts values. */
function identifyTemplate({ metadata }: ApiObject, controller: ApiObject): unknown {
  const hash = metadata.labels?.['controller-revision-hash'] ?? metadata.labels?.['pod-template-hash']
  if (hash !== undefined) return hash
  const { template } = (controller as ReplicaSet).spec
  const labels = Object.entries(template?.metadata?.labels ?? {}).filter(([name]) => !GENERATED_JOB_LABEL.test(name))
  return [Object.fromEntries(labels), template?.metadata?.annotations, template?.spec]
}
