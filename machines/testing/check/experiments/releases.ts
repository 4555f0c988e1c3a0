/** Experiments that change one workload. */

import { kubeControllerManagerActor } from '#client/leader-election/leader-elected-process'
import type { Cluster } from '#cluster/cluster'
import { KubectlError } from '#cluster/kubectl-result'
import { getContainerStatuses, type Workload } from '#cluster/queries/workloads'
import { listControlPlaneHosts } from '#cluster/topology/topology'
import type { Deployment, StatefulSet } from '#protocol/objects'
import type { ImageBehaviour } from '#protocol/workload'
import type { Baseline } from '../baseline.ts'
import { checkAutoscalerMinimums, checkBudgets, checkSpread, measureSpread } from '../declarations.ts'
import { IMAGE_PULL_REASONS } from '../diagnose.ts'
import { CannotActError, type Experiment, type ExperimentRun, type RunPlan } from '../experiment-run.ts'
import { useParallelPods } from '../fixes.ts'
import {
  getDesiredReplicas,
  getFewestReplicas,
  getNamespace,
  getPodSpec,
  hasRollouts,
  isServing,
  listAutoscalers,
  toReference,
} from '../objects.ts'
import { checkPreStopHooks } from '../pre-stop.ts'
import {
  checkAvailability,
  checkBystanders,
  checkRecovery,
  checkRequests,
  checkShutdown,
  DOWNTIME_CAUSES,
} from '../properties.ts'
import { checkShutdownOrder } from '../sidecars.ts'
import { addSpareNode, listExclusiveVolumes, usesDefaultStorage } from '../volumes.ts'

const BROKEN_TAG = 'orrery-broken-release'
/** A broken release keeps its repository, because policies often allow only some. */
export const BROKEN_IMAGE: ImageBehaviour = { image: `*:${BROKEN_TAG}`, pull: 'missing', preloaded: false }

const patchSpec = ({ cluster, workload: { object } }: ExperimentRun, spec: object) =>
  cluster.kubectl.patch(toReference(object), { spec }, getNamespace(object))
const getName = ({ object }: Workload): string => object.metadata.name
const getFirstNode = ({ pods }: Workload): string => pods[0]?.spec.nodeName ?? ''
const hasReplicas = ({ object }: Workload): boolean => !['DaemonSet', 'Pod'].includes(object.kind)

const planEachWorkload =
  (applies: (workload: Workload) => boolean, describe: (workload: Workload) => string) =>
  ({ running }: Baseline): RunPlan[] =>
    running.filter(applies).map((each) => ({ target: each.id, description: describe(each), affected: [each] }))

const RELEASE_PROPERTIES = [checkBystanders, checkAvailability(DOWNTIME_CAUSES.release), checkRequests]
const ROLLOUT_PROPERTIES = [
  checkReplaced,
  ...RELEASE_PROPERTIES,
  checkPreStopHooks,
  checkShutdown,
  checkBudgets,
  checkAutoscalerMinimums,
]
const POD_PROPERTIES = [checkBystanders, checkAvailability(DOWNTIME_CAUSES.placement), checkRequests]

export const rollout: Experiment = {
  plan: planEachWorkload(hasRollouts, (each) => `a rollout of ${getName(each)}`),
  traffic: 'voluntary',
  disrupt: (run) => run.reportUnsettled(changeTemplate(run), 'completes'),
  properties: [...ROLLOUT_PROPERTIES, checkSpread, checkShutdownOrder],
}

export const cordonedRollout: Experiment = {
  plan: planEachWorkload(
    (each) => hasRollouts(each) && hasReplicas(each),
    (each) => `a rollout of ${getName(each)} with ${getFirstNode(each)} cordoned`,
  ),
  traffic: 'voluntary',
  disrupt(run) {
    const node = getFirstNode(run.workload)
    // With one node per zone, a zonal disk would keep the new pod beside the old one, where it can attach.
    const sharesDisk =
      run.workload.object.kind === 'Deployment' && listExclusiveVolumes(run.cluster, run.workload).length > 0
    if (sharesDisk && !usesDefaultStorage(run.baseline, run.workload)) addSpareNode(run.cluster, node)
    run.cluster.kubectl.cordon(node)
    let unsettled = changeTemplate(run)
    if (unsettled.some((workload) => run.lacksNodes(workload))) {
      run.measure(run.target, `a rollout waits while ${node} is cordoned`)
      run.cluster.kubectl.uncordon(node)
      unsettled = run.settle()
    }
    run.reportUnsettled(unsettled, 'completes')
  },
  properties: [...ROLLOUT_PROPERTIES, measureSpread],
}

/** Returns the workloads that do not settle. */
export function changeTemplate(run: ExperimentRun): Workload[] {
  patchSpec(run, { template: { metadata: { annotations: { 'orrery.dev/rollout': String(run.cluster.now) } } } })
  const unsettled = run.settle()
  const diagnosis = unsettled.map((each) => run.diagnose(each)).find(({ workload }) => workload === run.target)
  if (diagnosis?.cause === 'admission' && admitsOriginalTemplate(run))
    throw new CannotActError(`the annotation that starts the rollout is not admitted: ${diagnosis.evidence.at(-1)}`)
  return unsettled
}

function admitsOriginalTemplate({ cluster, workload: { object, pods } }: ExperimentRun): boolean {
  const metadata = { ...(object as Deployment).spec.template.metadata, generateName: `${object.metadata.name}-` }
  const body = { apiVersion: 'v1', kind: 'Pod', metadata, spec: pods[0]?.spec }
  try {
    cluster.kubectl.request({
      verb: 'create',
      resource: 'pods',
      ...getNamespace(object),
      body,
      options: { dryRun: true },
    })
    return true
  } catch (error) {
    if (error instanceof KubectlError) return false
    throw error
  }
}

function checkReplaced(run: ExperimentRun): void {
  const { id, pods } = run.workload
  const current = run.monitor.findHistory(id)?.pods
  const kept = pods.filter((pod) => isServing(run.cluster, pod) && current?.has(pod.metadata.uid))
  if (kept.length === 0 || run.violations.length > 0) return
  if (kept.length === pods.length) run.skip(id, 'no pod was replaced, because of paused, partition or OnDelete')
  run.violations.push({
    property: 'completes',
    severity: 'warning',
    object: id,
    cause: 'manual-update',
    message: `${kept.length} of ${pods.length} pods keep the old template after a change`,
    evidence: kept.slice(0, 3).map(({ metadata }) => `Pod ${metadata.name} was not replaced`),
    fix: 'Remove paused, partition or OnDelete, unless you replace the pods yourself.',
  })
}

export const badRelease: Experiment = {
  plan: planEachWorkload(hasRollouts, (each) => `a broken release of ${getName(each)} and its rollback`),
  traffic: 'voluntary',
  disrupt(run) {
    const { name, image = '' } = getPodSpec(run.workload).containers[0] ?? {}
    const setImage = (next: string) => patchSpec(run, { template: { spec: { containers: [{ name, image: next }] } } })
    setImage(image.replace(/(?:[:@][^/]*)?$/, `:${BROKEN_TAG}`))
    // A StatefulSet or Recreate Deployment creates the broken pod only once the old one has stopped.
    const hasFailedToPull = () =>
      [...(run.monitor.findHistory(run.target)?.pods.values() ?? [])]
        .flatMap(getContainerStatuses)
        .some(({ state }) => IMAGE_PULL_REASONS.includes(state?.waiting?.reason ?? ''))
    run.waitUntil(hasFailedToPull)
    if (!hasFailedToPull())
      throw new CannotActError('no pod tried the broken image: the update is paused, partitioned, OnDelete or blocked')
    run.cluster.run('20s')
    setImage(image)
    reportStuckRollback(run, run.settle())
  },
  properties: RELEASE_PROPERTIES,
}

function reportStuckRollback(run: ExperimentRun, unsettled: readonly Workload[]): void {
  const stuck = unsettled.find(
    ({ id, object }) => id === run.target && (object as StatefulSet).spec.podManagementPolicy === 'OrderedReady',
  )
  if (stuck !== undefined) reportOrderedRollback(run, stuck)
  run.reportUnsettled(
    unsettled.filter((workload) => workload !== stuck),
    'completes',
  )
}

function reportOrderedRollback(run: ExperimentRun, workload: Workload): void {
  const message = `the rollback of a broken release is stuck at ${workload.problem}: an OrderedReady StatefulSet waits for its broken pod`
  const recoversWithFix = recoversWithoutBrokenPods(run, workload)
  // A broken release takes a single replica down under any policy, so someone is attending to it.
  if (recoversWithFix && getDesiredReplicas(workload) === 1)
    return run.measure(workload.id, `${message}, until that is deleted (tried: it recovers)`)
  run.violations.push({
    ...run.diagnose(workload),
    property: 'completes',
    severity: 'warning',
    cause: 'ordered-rollback',
    message,
    fix: 'Delete the broken pod after a rollback.',
    recoversWithFix,
    patches: useParallelPods(workload),
  })
}

function recoversWithoutBrokenPods(run: ExperimentRun, workload: Workload): boolean {
  const broken = workload.pods.filter((pod) => !isServing(run.cluster, pod))
  const { unsettled } = run.tryRemedy([workload], ({ kubectl }) => {
    for (const pod of broken)
      kubectl.attempt({
        command: 'delete',
        resource: 'pods',
        name: pod.metadata.name,
        ...getNamespace(pod),
        wait: false,
      })
  })
  return unsettled.length === 0
}

export const scale: Experiment = {
  plan: planEachWorkload(
    hasReplicas,
    (each) => `the scaling of ${getName(each)} to ${2 * getDesiredReplicas(each)} replicas`,
  ),
  traffic: 'voluntary',
  keepsPods: true,
  disrupt(run) {
    const { id } = run.workload
    const replicas = getDesiredReplicas(run.workload)
    scaleWorkload(run.cluster, run.workload, 2 * replicas)
    const unsettled = run.settle()
    for (const workload of unsettled) reportUnscaled(run, workload, replicas)
    if (run.monitor.findHistory(id)?.ready.some(([, count]) => count > replicas)) return
    const limits = unsettled.map((workload) => ` (${run.diagnose(workload).cause})`)
    run.skip(id, `no additional pod became ready${limits[0] ?? ''}`)
  },
  properties: POD_PROPERTIES,
}

export function scaleWorkload(cluster: Cluster, workload: Workload, replicas: number): void {
  // An autoscaler would remove the idle pods again before a limit shows.
  for (const autoscaler of listAutoscalers(cluster, workload)) {
    const { minReplicas = 1, maxReplicas } = autoscaler.spec
    const spec = { minReplicas: Math.max(minReplicas, Math.min(replicas, maxReplicas)) }
    cluster.kubectl.patch(toReference(autoscaler), { spec }, getNamespace(autoscaler))
  }
  cluster.kubectl.scale(toReference(workload.object), replicas, getNamespace(workload.object))
}

function reportUnscaled(run: ExperimentRun, workload: Workload, originalReplicas: number): void {
  const diagnosis = run.diagnose(workload)
  const isLimited = run.lacksNodes(workload) || ['multi-attach', 'quota'].includes(diagnosis.cause)
  if (workload.id !== run.target || !isLimited) return run.reportUnsettled([workload], 'completes')
  const message = `cannot scale to ${2 * originalReplicas} replicas: ${workload.problem}`
  // Only an autoscaler declares that the workload should be able to grow.
  const shouldGrow = listAutoscalers(run.cluster, workload).some(({ spec }) => spec.maxReplicas > originalReplicas)
  if (!shouldGrow || diagnosis.cause === 'capacity') run.measure(workload.id, `${message} (${diagnosis.cause})`)
  else run.violations.push({ ...diagnosis, property: 'completes', severity: 'warning', message, patches: [] })
}

export const podDeletion: Experiment = {
  plan: planEachWorkload(
    ({ pods }) => pods.length > 1,
    (each) => `the deletion of one pod of ${getName(each)}`,
  ),
  traffic: 'voluntary',
  disrupt: (run) => deletePods(run, 1, {}),
  properties: POD_PROPERTIES,
}

const DELETION_MS = 4_000
const checkOnlyPodAvailability = checkAvailability(DOWNTIME_CAUSES.singleReplica)

export const totalPodLoss: Experiment = {
  plan: planEachWorkload(
    () => true,
    (each) => `the loss of all pods of ${getName(each)}`,
  ),
  traffic: 'involuntary',
  disrupt(run) {
    // The pods are lost at once, so that none is replaced while another still serves.
    for (const host of listControlPlaneHosts(run.cluster.options))
      run.cluster.faults.inject({ kind: 'pause', process: kubeControllerManagerActor.at(host), duration: DELETION_MS })
    deletePods(run, Infinity, { gracePeriodSeconds: 1 })
  },
  // No number of replicas survives the loss of all, but the loss of a single pod is likely.
  properties: [
    (run) => getFewestReplicas(run.baseline.cluster, run.workload) === 1 && checkOnlyPodAvailability(run),
    checkBystanders,
    checkRecovery,
  ],
}

function deletePods(run: ExperimentRun, count: number, options: { readonly gracePeriodSeconds?: number }): void {
  const { cluster, workload } = run
  const pods = workload.pods.filter((pod) => isServing(cluster, pod)).slice(0, count)
  const command = { command: 'delete', resource: 'pods', ...getNamespace(workload.object), wait: false } as const
  const deletions = pods.map(({ metadata: { name } }) => cluster.kubectl.start({ ...command, name, ...options }))
  cluster.run(DELETION_MS)
  const refusal = deletions.map((id) => cluster.kubectl.getResult(id)).find((result) => result?.code)
  if (refusal !== undefined) throw new KubectlError(command, refusal)
  run.reportUnsettled(run.settle(), 'recovers')
}
