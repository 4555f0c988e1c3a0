/** Experiments that change one workload. */
import type { Workload } from '#cluster/queries/workloads'
import type { StatefulSet } from '#protocol/objects'
import { checkDeclarations } from '../declarations.ts'
import type { ExperimentRun } from '../experiment-run.ts'
import { useParallelPods } from '../fixes.ts'
import { getDesiredReplicas, getNamespace, getPodSpec, isServing, toReference } from '../objects.ts'
import {
  checkAvailability,
  checkInvoluntaryDisruption,
  checkShutdown,
  checkVoluntaryDisruption,
} from '../properties.ts'

const patchSpec = ({ cluster, target: { object } }: ExperimentRun, spec: object) =>
  cluster.kubectl.patch(toReference(object), { spec }, getNamespace(object))
const getName = ({ object }: Workload): string => object.metadata.name

export function runRollout(run: ExperimentRun): void {
  const { cluster, target } = run
  const node = run.job.variant === 'cordoned' ? target.pods[0]?.spec.nodeName : undefined
  run.begin(`a rollout of ${getName(target)}${node ? ` with ${node} cordoned` : ''}`, [target], 'voluntary')
  if (node) cluster.kubectl.cordon(node)
  patchSpec(run, { template: { metadata: { annotations: { 'orrery.dev/rollout': String(cluster.now) } } } })
  let unsettled = run.settle()
  if (node && unsettled.some((workload) => run.lacksNodes(workload))) {
    run.measure(target.id, `a rollout waits while ${node} is cordoned`)
    cluster.kubectl.uncordon(node)
    unsettled = run.settle()
  }
  run.reportUnsettled(unsettled, 'completes')
  const pods = run.monitor.histories.find(({ workload }) => workload.id === target.id)?.pods
  const kept = target.pods.filter((pod) => isServing(cluster, pod) && pods?.has(pod.metadata.uid))
  if (unsettled.length === 0 && kept.length > 0)
    run.violations.push({
      property: 'completes',
      severity: 'warning',
      object: target.id,
      cause: 'manual-update',
      message: `${kept.length} of ${target.pods.length} pods keep the old template after a change`,
      evidence: kept.slice(0, 3).map(({ metadata }) => `Pod ${metadata.name} was not replaced`),
      fix: 'Remove paused, partition or OnDelete, unless you replace the pods yourself.',
    })
  checkVoluntaryDisruption(run)
  checkShutdown(run)
  checkDeclarations(run)
}

export function runBadRelease(run: ExperimentRun): void {
  const { cluster, target } = run
  const { name, image } = getPodSpec(target).containers[0] ?? {}
  const setImage = (next: string | undefined) =>
    patchSpec(run, { template: { spec: { containers: [{ name, image: next }] } } })
  run.begin(`a broken release of ${getName(target)} and its rollback`, [target], 'voluntary')
  setImage('registry.invalid/broken-release:1')
  // A StatefulSet or Recreate Deployment creates the broken pod only once the old one has stopped.
  const hasFailed = () =>
    cluster
      .get('pods', target.object.metadata.namespace)
      .some(({ status }) =>
        status?.containerStatuses?.some(
          (each) => each.image.includes('broken-release') && /Image/.test(each.state?.waiting?.reason ?? ''),
        ),
      )
  for (const limitMs = cluster.now + run.progressTimeoutMs; cluster.now < limitMs && !hasFailed(); ) cluster.run('5s')
  cluster.run('20s')
  setImage(image)
  const unsettled = run.settle()
  const stuck = unsettled.find(
    ({ id, object }) => id === target.id && (object as StatefulSet).spec.podManagementPolicy === 'OrderedReady',
  )
  if (stuck !== undefined)
    run.violations.push({
      ...run.diagnose(stuck),
      property: 'completes',
      severity: 'warning',
      cause: 'ordered-rollback',
      message: `the rollback of a broken release is stuck at ${stuck.problem}: an OrderedReady StatefulSet waits for its broken pod`,
      fix: 'Delete the broken pod after a rollback.',
      patches: useParallelPods(stuck),
    })
  run.reportUnsettled(
    unsettled.filter((workload) => workload !== stuck),
    'completes',
  )
  checkVoluntaryDisruption(run)
}

export function runScale(run: ExperimentRun): void {
  const { cluster, target } = run
  const replicas = 2 * getDesiredReplicas(target)
  run.begin(`the scaling of ${getName(target)} to ${replicas} replicas`, [target], 'voluntary')
  cluster.kubectl.scale(toReference(target.object), replicas, getNamespace(target.object))
  const isAutoscaled = cluster
    .get('hpa', target.object.metadata.namespace)
    .some(({ spec }) => spec.scaleTargetRef.name === getName(target) && spec.maxReplicas > replicas / 2)
  for (const workload of run.settle()) {
    const diagnosis = run.diagnose(workload)
    const message = `cannot scale to ${replicas} replicas: ${workload.problem}`
    const isLimited = run.lacksNodes(workload) || ['multi-attach', 'quota'].includes(diagnosis.cause)
    if (workload.id !== target.id || !isLimited) run.reportUnsettled([workload], 'completes')
    // Only an autoscaler declares that the workload should be able to grow.
    else if (!isAutoscaled || diagnosis.cause === 'capacity')
      run.measure(workload.id, `${message} (${diagnosis.cause})`)
    else run.violations.push({ ...diagnosis, property: 'completes', severity: 'warning', message, patches: [] })
  }
  checkVoluntaryDisruption(run)
}

export function runPodLoss(run: ExperimentRun): void {
  const { cluster, target } = run
  const losesAll = run.job.variant === 'all'
  const pods = target.pods.filter((pod) => isServing(cluster, pod)).slice(0, losesAll ? undefined : 1)
  run.begin(
    `the ${losesAll ? 'loss of all pods' : 'deletion of one pod'} of ${getName(target)}`,
    [target],
    losesAll ? 'involuntary' : 'voluntary',
  )
  // The pods are lost at once, so that none is replaced while another still serves.
  const managers = losesAll
    ? cluster.system.addresses.filter((address) => address.startsWith('kube-controller-manager/'))
    : []
  const deletions = pods.map((pod) =>
    cluster.kubectl.start({
      command: 'delete',
      resource: 'pods',
      name: pod.metadata.name,
      ...getNamespace(pod),
      wait: false,
      ...(losesAll && { gracePeriodSeconds: 1 }),
    }),
  )
  for (const manager of managers) cluster.faults.pause(manager)
  cluster.run('4s')
  for (const manager of managers) cluster.faults.resume(manager)
  const refusal = deletions.map((id) => cluster.kubectl.getResult(id)).find((result) => result?.code)
  if (refusal !== undefined) run.measure(target.id, `not checked: ${refusal.lines.join(' ')}`)
  run.reportUnsettled(run.settle(), 'recovers')
  if (!losesAll) return checkVoluntaryDisruption(run)
  if (pods.length === 1) checkAvailability(run)
  checkInvoluntaryDisruption(run)
}
