/** Checks that declared budgets, spread constraints and autoscaler minimums hold while the cluster is at rest. */
import { matchesLabelSelector, matchesLabelSet, matchesNodeSelectorTerms } from '#api/selectors/selector'
import { listWorkloads } from '#cluster/queries/readiness'
import { getObjectCondition } from '#cluster/queries/views'
import type { Workload } from '#cluster/queries/workloads'
import type { ExperimentRun } from './experiment-run.ts'
import { omitReplicas } from './fixes.ts'
import { getDesiredReplicas, getId, getPodSpec, isServing, listBudgets } from './objects.ts'

export function checkDeclarations(run: ExperimentRun): void {
  const workloads = listWorkloads(run.cluster)
  const unready = workloads.filter(({ problem }) => problem !== undefined)
  checkBudgets(run, unready)
  checkAutoscalers(run, workloads)
  if (run.job.experiment === 'deploy') checkDaemonSets(run, workloads)
  for (const workload of workloads)
    if (!unready.includes(workload) && run.affected.includes(workload.id)) checkSpread(run, workload)
}

/** A DaemonSet that selects no node counts as ready, although nothing runs. */
function checkDaemonSets({ cluster, violations }: ExperimentRun, workloads: readonly Workload[]): void {
  for (const workload of workloads) {
    if (workload.object.kind !== 'DaemonSet' || getDesiredReplicas(workload) > 0) continue
    const { nodeSelector, affinity, tolerations } = getPodSpec(workload)
    violations.push({
      property: 'ready',
      severity: 'warning',
      object: workload.id,
      cause: 'node-selection',
      message: `runs on 0 of ${cluster.get('nodes').length} nodes, so its pods were not checked`,
      evidence: [
        `No node admits a pod with ${JSON.stringify({ nodeSelector, nodeAffinity: affinity?.nodeAffinity, tolerations })}`,
      ],
      assumption: 'Your nodes have the same labels and taints as the simulated ones.',
      fix: 'Correct the node selector and tolerations, or describe your nodes with the nodePools option.',
    })
  }
}

function checkBudgets({ cluster, violations, job }: ExperimentRun, unready: readonly Workload[]): void {
  // The disruption controller updates only one of a pod's budgets. The drain reports the overlap.
  const overlapping = cluster.get('pods').filter((pod) => listBudgets(cluster, pod).length > 1)
  const explained = [...unready.flatMap(({ pods }) => pods), ...overlapping]
    .flatMap((pod) => listBudgets(cluster, pod))
    .map(getId)
  for (const budget of cluster.get('pdb')) {
    const { currentHealthy = 0, desiredHealthy = 0, expectedPods = 0 } = budget.status ?? {}
    if (explained.includes(getId(budget))) continue
    const common = {
      property: 'budget',
      object: getId(budget),
      evidence: [
        `Its status has expectedPods ${expectedPods}, currentHealthy ${currentHealthy}, desiredHealthy ${desiredHealthy}`,
      ],
    } as const
    if (expectedPods > 0 && currentHealthy < desiredHealthy)
      violations.push({
        ...common,
        severity: 'error',
        cause: 'no-disruptions',
        message: `requires ${desiredHealthy} healthy pods, but ${currentHealthy} run`,
        fix: 'Lower minAvailable, or add replicas.',
      })
    else if (expectedPods === 0 && job.experiment === 'deploy' && unready.length === 0)
      violations.push({
        ...common,
        severity: 'warning',
        cause: 'no-pods',
        message: 'protects 0 pods',
        assumption: cluster.assumptions.find(({ feature }) => feature === 'operator')?.assumed,
        fix: "Make the selector match the labels of the workload's pod template.",
      })
  }
}

function checkAutoscalers(run: ExperimentRun, workloads: readonly Workload[]): void {
  for (const autoscaler of run.cluster.get('hpa')) {
    const {
      scaleTargetRef: { kind, name },
      minReplicas = 1,
    } = autoscaler.spec
    const target = workloads.find(({ id }) => id === `${kind}/${autoscaler.metadata.namespace}/${name}`)
    const common = { property: 'autoscaler', object: getId(autoscaler), workload: target?.id } as const
    const failure = ['AbleToScale', 'ScalingActive']
      .map((type) => getObjectCondition(autoscaler, type))
      .find(
        (condition) =>
          condition?.status === 'False' &&
          /FailedGetScale|AmbiguousSelector|ScalingDisabled|missing request/.test(
            `${condition.reason} ${condition.message}`,
          ),
      )
    if (failure !== undefined && run.job.experiment === 'deploy')
      run.violations.push({
        ...common,
        severity: target ? 'warning' : 'error',
        cause: 'inactive',
        message: `cannot scale ${kind} ${name}`,
        evidence: [`${failure.reason}: ${failure.message}`],
        fix: 'Target an existing workload with replicas, resource requests and no other autoscaler.',
      })
    const history = run.monitor.histories.find(({ workload }) => workload.id === target?.id)
    if (history === undefined || target?.problem !== undefined) continue
    // Applying unchanged manifests is no reason to lose pods, even briefly.
    const counts = history.ready.slice(run.job.experiment === 'reapply' ? 0 : -1).map(([, count]) => count)
    if (Math.min(...counts) >= minReplicas) continue
    run.violations.push({
      ...common,
      object: history.workload.id,
      severity: 'error',
      cause: 'below-minimum',
      message: `ready replicas fell to ${Math.min(...counts)} during ${run.description}, below the minimum of ${minReplicas} in ${common.object}`,
      evidence: history.log.slice(0, 4),
      fix: 'Remove spec.replicas, and leave it to the autoscaler.',
      patches: omitReplicas(history.workload),
    })
  }
}

function checkSpread(run: ExperimentRun, workload: Workload): void {
  const { cluster } = run
  const { topologySpreadConstraints = [], nodeSelector = {}, affinity } = getPodSpec(workload)
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms
  const nodes = cluster
    .get('nodes')
    .filter(
      (node) =>
        matchesLabelSet(nodeSelector, node.metadata.labels) && (!terms || matchesNodeSelectorTerms(terms, node)),
    )
  for (const { topologyKey, maxSkew, labelSelector, whenUnsatisfiable } of topologySpreadConstraints) {
    const selected = cluster
      .get('pods', workload.object.metadata.namespace)
      .filter(({ metadata }) => labelSelector && matchesLabelSelector(labelSelector, metadata.labels))
    const pods = (selected.length > 0 ? selected : workload.pods).filter((pod) => isServing(cluster, pod))
    const counts = new Map<string, number>()
    for (const { metadata, spec } of nodes) {
      const [domain, count] = [
        metadata.labels?.[topologyKey],
        pods.filter((pod) => pod.spec.nodeName === metadata.name).length,
      ]
      if (domain !== undefined && (count > 0 || !spec?.taints?.length))
        counts.set(domain, (counts.get(domain) ?? 0) + count)
    }
    const skew = Math.max(...counts.values()) - Math.min(...counts.values())
    if (skew <= maxSkew) continue
    const message = `the skew over ${topologyKey} is ${skew} after ${run.description}, above maxSkew ${maxSkew}`
    // The scheduler never moves pods back to a node that was cordoned.
    if (whenUnsatisfiable === 'ScheduleAnyway' || run.job.experiment === 'drain' || run.job.variant === 'cordoned') {
      run.measure(workload.id, message)
      continue
    }
    const fix = "Select the workload's pods, and add matchLabelKeys: [pod-template-hash] so that old pods do not count."
    const spec = { topologySpreadConstraints: [{ topologyKey, matchLabelKeys: ['pod-template-hash'] }] }
    run.violations.push({
      property: 'spread',
      severity: 'warning',
      object: workload.id,
      cause: 'skew',
      message,
      fix,
      evidence: [...counts].map(([domain, count]) => `${domain}: ${count} pods`),
      patches:
        workload.object.kind === 'Deployment'
          ? [{ object: workload.id, patch: { spec: { template: { spec } } }, description: fix }]
          : [],
    })
  }
}
