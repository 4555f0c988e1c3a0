/** Rules for PodDisruptionBudgets, topology spread constraints and autoscalers that do not work as declared. */

import { formatObjectId } from '#api/assumptions/assumption'
import { getScaledValueFromIntOrPercent } from '#api/meta/int-or-percent'
import { matchesLabelSelector } from '#api/selectors/selector'
import type { ApiObject, core, Deployment, HorizontalPodAutoscaler } from '#protocol/objects'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import { findMissingRequest } from '#runtime/cluster-state/diagnosis/autoscalers'
import { getId, getPodSpec } from '#runtime/cluster-state/queries/pod-templates'
import { getObjectCondition } from '#runtime/cluster-state/queries/views'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { getScaleTargetId, isScaleTarget } from '#runtime/lint/references/autoscalers'
import { formatChanges } from '../observation/monitor.ts'
import { isInitialDeployment, type Observation } from '../observation/observation.ts'
import { hasGrownSince } from '../queries/node-pools.ts'
import {
  type ClusterView,
  getDesiredReplicas,
  getFewestReplicas,
  isServing,
  listAutoscalers,
  listDisruptionBudgets,
  listSelectedNodes,
  WORKLOAD_KINDS,
} from '../queries/objects.ts'
import { findMissingOperatorAssumption, listCustomObjects } from '../queries/operators.ts'
import { addReplica, patchPodSpec } from './patches.ts'
import { type Detection, defineRule, listHarmOf } from './rule.ts'

const listUnreadyWorkloads = (cluster: ClusterView): Workload[] =>
  listWorkloads(cluster).filter(({ problem }) => problem !== undefined)

/** Lists the status of each PodDisruptionBudget, except those that overlap or select an unready workload. */
function listBudgetStatuses(cluster: ClusterView) {
  const budgets = cluster.get('pdb')
  if (budgets.length === 0) return []
  // The disruption controller updates only one of a pod's budgets.
  const overlapping = cluster.get('pods').filter((pod) => listDisruptionBudgets(cluster, pod).length > 1)
  const explained = [...listUnreadyWorkloads(cluster).flatMap(({ pods }) => pods), ...overlapping]
    .flatMap((pod) => listDisruptionBudgets(cluster, pod))
    .map(getId)
  return budgets
    .filter((budget) => !explained.includes(getId(budget)))
    .map((budget) => {
      const { currentHealthy = 0, desiredHealthy = 0, expectedPods = 0 } = budget.status ?? {}
      const status = `expectedPods ${expectedPods}, currentHealthy ${currentHealthy}, desiredHealthy ${desiredHealthy}`
      const common = { property: 'budget', object: getId(budget), evidence: [`Its status has ${status}`] } as const
      return { budget, common, currentHealthy, desiredHealthy, expectedPods }
    })
}

export const findBudgetsWithoutPods = ({ after }: Observation): Detection[] =>
  listBudgetStatuses(after)
    .filter(({ expectedPods }) => expectedPods === 0 && listUnreadyWorkloads(after).length === 0)
    .map(({ budget, common }) => ({
      ...common,
      severity: 'warning',
      message: 'protects 0 pods',
      assumption: findMissingOperatorAssumption(after, budget, budget.spec?.selector?.matchLabels)?.assumed,
    }))

/** Counts the pods that the workload's autoscaler removes when the workload is idle. */
function countSparePods(cluster: ClusterView, workload: Workload): number {
  const [autoscaler] = listAutoscalers(cluster, workload)
  if (autoscaler === undefined || autoscaler.spec.behavior?.scaleDown?.selectPolicy === 'Disabled') return 0
  // An autoscaler does not scale down while one of its metrics cannot be computed.
  if (findMissingRequest(autoscaler, workload.pods)) return 0
  return getDesiredReplicas(workload) - getFewestReplicas(cluster, workload)
}

/** Finds the budgets that allow an eviction now, but none once the autoscalers have reached their minReplicas. */
const findBudgetsAtMinReplicas = ({ before: { cluster, running } }: Observation): Detection[] =>
  listBudgetStatuses(cluster).flatMap(({ budget, currentHealthy, desiredHealthy, expectedPods }): Detection | [] => {
    const { minAvailable } = budget.spec ?? {}
    if (minAvailable === undefined || currentHealthy <= desiredHealthy) return []
    const shrinking = running
      .filter(({ pods }) => pods.every((pod) => listDisruptionBudgets(cluster, pod).map(getId).includes(getId(budget))))
      .filter((workload) => countSparePods(cluster, workload) > 0)
    const fewest = shrinking.reduce((count, workload) => count - countSparePods(cluster, workload), expectedPods)
    const required = getScaledValueFromIntOrPercent(minAvailable, fewest, true) ?? 0
    if (shrinking.length === 0 || fewest > required) return []
    const autoscalers = shrinking.flatMap((workload) => listAutoscalers(cluster, workload))
    return {
      property: 'budget',
      object: getId(budget),
      workload: shrinking[0]?.id,
      message: `blocks every drain after a scale-down: minAvailable is ${minAvailable}, and the number of pods falls to ${fewest}`,
      evidence: autoscalers.map((each) => `${getId(each)} has minReplicas ${each.spec.minReplicas ?? 1}`),
      assumption: 'The load is sometimes low enough for the autoscaler to reach minReplicas.',
      fix: 'Raise minReplicas, or replace minAvailable with maxUnavailable: 1.',
    }
  })

export const budgetBlocksEvictions = defineRule({
  id: 'no-disruptions',
  summary:
    'A PodDisruptionBudget never allows an eviction, so it blocks every drain. It is a warning if that happens only after an autoscaler has scaled down to its minReplicas.',
  severity: 'error',
  detect: (observation): Detection[] => [
    ...listHarmOf(observation, 'blocked-eviction').flatMap((harm) => {
      const [budget, other] = harm.eviction.budgets
      return budget && !other ? { harm, object: getId(budget) } : []
    }),
    // An upgrade may end before the workloads have the replicas that a new budget needs.
    ...(observation.before.upgradesTo ? [] : listBudgetStatuses(observation.after))
      .filter(({ currentHealthy, desiredHealthy, expectedPods }) => expectedPods > 0 && currentHealthy < desiredHealthy)
      .map(({ common, currentHealthy, desiredHealthy }) => ({
        ...common,
        message: `requires ${desiredHealthy} healthy pods, but ${currentHealthy} run`,
        fix: 'Lower minAvailable, or add replicas.',
      })),
    ...(isInitialDeployment(observation) ? findBudgetsAtMinReplicas(observation) : []),
  ],
  fix: 'Allow one disruption, or add replicas and room for them.',
  patches({ harm }, { after }) {
    if (harm?.kind !== 'blocked-eviction') return []
    const { workload } = harm.eviction
    const relax = { patch: { spec: { minAvailable: null, maxUnavailable: 1 } }, description: 'Set maxUnavailable: 1.' }
    return [...(workload?.pods.length === 1 ? addReplica(workload, after) : []), relax]
  },
})

export const overlappingBudgets = defineRule({
  id: 'overlapping-budgets',
  summary: 'Several PodDisruptionBudgets select one pod, so the API server refuses to evict it.',
  severity: 'error',
  detect: (observation) =>
    listHarmOf(observation, 'blocked-eviction').flatMap((harm) => {
      const [budget, other] = harm.eviction.budgets
      return budget && other ? { harm, object: getId(budget) } : []
    }),
  fix: 'Select each pod with only one PodDisruptionBudget.',
})

const DEFAULT_DEPLOYMENT_MAX_UNAVAILABLE = '25%'

const hasDefaultMaxUnavailable = ({ object }: Workload): boolean =>
  (object as Deployment).spec.strategy?.rollingUpdate?.maxUnavailable === DEFAULT_DEPLOYMENT_MAX_UNAVAILABLE

export const rolloutExceedsBudget = defineRule({
  id: 'rollout-exceeds-budget',
  summary:
    'A rolling update takes down more pods than a PodDisruptionBudget allows. The finding is only informational if a Deployment uses the default maxUnavailable of 25%.',
  severity: 'warning',
  detect({ before, after, histories, job, description }) {
    const history = histories.find(({ workload }) => workload.id === job.target)
    if (job.experiment !== 'rollout' || job.variant !== undefined || history === undefined) return []
    const { workload, ready, log } = history
    const [pod] = workload.pods
    const replicas = getDesiredReplicas(workload)
    const fewest = Math.min(...ready.map(([, count]) => count))
    const wasScaled = listWorkloads(after, workload.id).some((each) => getDesiredReplicas(each) !== replicas)
    const hasOtherCause = wasScaled || history.disturbances.length > 0
    // Other rules report downtime, and budgets that allow no disruption at all.
    if (pod === undefined || fewest === 0 || hasOtherCause) return []
    return listDisruptionBudgets(before.cluster, pod).flatMap((budget) => {
      const allowed = budget.status?.disruptionsAllowed ?? 0
      if (allowed === 0 || replicas - fewest <= allowed) return []
      return {
        property: 'budget' as const,
        severity: hasDefaultMaxUnavailable(workload) ? ('info' as const) : undefined,
        object: workload.id,
        message: `ready replicas fell to ${fewest} of ${replicas} during ${description}, although ${getId(budget)} allows only ${allowed} to be unavailable`,
        evidence: formatChanges(log),
        field: workload.object.kind === 'Deployment' ? 'strategy' : 'updateStrategy',
        allowed,
      }
    })
  },
  fix: "Lower the update strategy's maxUnavailable. A PodDisruptionBudget limits evictions, but not rollouts.",
  patches: ({ field, allowed }) => [{ patch: { spec: { [field]: { rollingUpdate: { maxUnavailable: allowed } } } } }],
})

const findScaleTarget = (cluster: ClusterView, autoscaler: HorizontalPodAutoscaler): Workload | undefined =>
  listWorkloads(cluster, getScaleTargetId(autoscaler))[0]

/** The advice for the reasons of an autoscaler's conditions. */
const INACTIVE_FIXES: Readonly<Record<string, string>> = {
  FailedGetScale: 'Point scaleTargetRef at an existing workload in the same namespace.',
  AmbiguousSelector: 'Let only one autoscaler scale these pods.',
  ScalingDisabled: 'Remove replicas: 0 from the workload, because an autoscaler does not scale up from zero.',
}

const adviseOnRequest = (resource: string): string =>
  `Set resources.requests.${resource} in the containers that the autoscaler measures, because a utilization is a share of that request.`

const findInactiveAutoscalers = ({ after }: Observation): Detection[] =>
  after.get('hpa').flatMap((autoscaler): Detection | [] => {
    const { kind, name } = autoscaler.spec.scaleTargetRef
    // Only its operator, which does not run, gives a custom resource its replicas.
    if (listCustomObjects(after).some((object) => isScaleTarget(autoscaler, object))) return []
    const target = findScaleTarget(after, autoscaler)
    // Missing metrics count only if resource requests are missing too. Otherwise the simulator may be the cause.
    const reasons = ['FailedGetScale', 'AmbiguousSelector', 'ScalingDisabled']
    const missing = target && findMissingRequest(autoscaler, target.pods)
    if (missing) reasons.push('FailedGetResourceMetric', 'FailedGetContainerResourceMetric')
    const failure = ['AbleToScale', 'ScalingActive']
      .map((type) => getObjectCondition(autoscaler, type))
      .find((condition) => condition?.status === 'False' && reasons.includes(condition.reason ?? ''))
    if (failure === undefined) return []
    return {
      property: 'autoscaler',
      severity: target ? 'warning' : 'error',
      object: getId(autoscaler),
      workload: target?.id,
      message: `cannot scale ${kind} ${name}`,
      evidence: [`${failure.reason}: ${failure.message}`],
      fix:
        missing && failure.reason?.endsWith('ResourceMetric')
          ? adviseOnRequest(missing.resource)
          : INACTIVE_FIXES[failure.reason ?? ''],
    }
  })

/** The autoscalers that are custom resources, by API group and kind, with the field of `spec` that names the target. */
const TARGET_FIELDS: Readonly<Record<string, string>> = {
  'keda.sh/ScaledObject': 'scaleTargetRef',
  'autoscaling.k8s.io/VerticalPodAutoscaler': 'targetRef',
}

type CustomAutoscaler = ApiObject & {
  readonly spec?: Readonly<Record<string, { readonly kind?: string; readonly name?: string } | null>> | null
}

/** The controllers of these autoscalers do not run, but they could do nothing for a workload that does not exist. */
function findMissingCustomTargets({ before: { cluster, objects } }: Observation): Detection[] {
  const existing = new Set([...objects.map(getId), ...listWorkloads(cluster).map(({ id }) => id)])
  return objects.flatMap((autoscaler: CustomAutoscaler): Detection | [] => {
    const field = TARGET_FIELDS[`${autoscaler.apiVersion.split('/')[0]}/${autoscaler.kind}`]
    if (field === undefined) return []
    const { kind = 'Deployment', name } = autoscaler.spec?.[field] ?? {}
    if (name === undefined || !WORKLOAD_KINDS.includes(kind)) return []
    const target = formatObjectId(kind, { ...autoscaler.metadata, name })
    if (existing.has(target)) return []
    return {
      property: 'autoscaler',
      object: getId(autoscaler),
      message: `cannot scale ${kind} ${name}, which is not in your manifests`,
      evidence: [`spec.${field} names ${target}`],
      assumption: 'Nothing outside your manifests creates that workload.',
      fix: `Point ${field} at an existing workload in the same namespace.`,
    }
  })
}

export const inactiveAutoscaler = defineRule({
  id: 'inactive',
  summary:
    'A HorizontalPodAutoscaler cannot scale its target, or the target of a KEDA ScaledObject or a VerticalPodAutoscaler does not exist.',
  severity: 'error',
  onlyInitialDeployment: true,
  detect: (observation) => [...findInactiveAutoscalers(observation), ...findMissingCustomTargets(observation)],
  fix: 'Point scaleTargetRef at an existing workload that has at least one replica, has resource requests, and is not scaled by another autoscaler.',
})

export const belowMinReplicas = defineRule({
  id: 'below-minimum',
  summary:
    "The manifest of an autoscaled workload sets spec.replicas, so applying it scales the workload below the autoscaler's minReplicas.",
  severity: 'error',
  supersedes: ['single-replica'],
  detect: (observation) =>
    observation.after.get('hpa').flatMap((autoscaler) => {
      const { after, histories, job, description } = observation
      const { minReplicas = 1 } = autoscaler.spec
      const target = findScaleTarget(after, autoscaler)
      const history = histories.find(({ workload }) => workload.id === target?.id)
      if (history === undefined || target?.problem !== undefined || !['deploy', 'reapply'].includes(job.experiment))
        return []
      // Applying unchanged manifests should never reduce the ready replicas, even briefly.
      const fewest = Math.min(...history.ready.slice(job.experiment === 'reapply' ? 0 : -1).map(([, count]) => count))
      if (fewest >= minReplicas) return []
      return {
        property: 'autoscaler' as const,
        object: history.workload.id,
        explains: observation.harms.filter(({ object }) => object === history.workload.id),
        message: `ready replicas fell to ${fewest} during ${description}, below the minimum of ${minReplicas} in ${getId(autoscaler)}`,
        evidence: formatChanges(history.log),
      }
    }),
  fix: 'Remove spec.replicas, and leave it to the autoscaler.',
  patches: () => [{ patch: { spec: { replicas: null } } }],
})

/** Counts the serving pods in each domain of a constraint. */
function countPodsByDomain(cluster: ClusterView, workload: Workload, constraint: core.TopologySpreadConstraint) {
  const { topologyKey, labelSelector } = constraint
  const nodes = listSelectedNodes(cluster, workload)
  const selected = cluster
    .get('pods', { namespace: workload.object.metadata.namespace })
    .filter(({ metadata }) => labelSelector && matchesLabelSelector(labelSelector, metadata.labels))
  const pods = (selected.length > 0 ? selected : workload.pods).filter((pod) => isServing(cluster, pod))
  const counts = new Map<string, number>()
  for (const { metadata, spec } of nodes) {
    const domain = metadata.labels?.[topologyKey]
    const count = pods.filter((pod) => pod.spec.nodeName === metadata.name).length
    if (domain !== undefined && (count > 0 || !spec?.taints?.length))
      counts.set(domain, (counts.get(domain) ?? 0) + count)
  }
  return counts
}

/** Whether the constraint of a Deployment also counts the pods of the previous rollout. */
const countsOldPods = ({ object }: Workload, { matchLabelKeys }: core.TopologySpreadConstraint): boolean =>
  object.kind === 'Deployment' && !matchLabelKeys?.includes('pod-template-hash')

/** Advises only what the constraint lacks. */
function adviseOnSkew(cluster: ClusterView, workload: Workload, constraint: core.TopologySpreadConstraint): string {
  const { labelSelector } = constraint
  const selects = ({ object, pods }: Workload) =>
    object.metadata.namespace === workload.object.metadata.namespace &&
    pods.some(({ metadata }) => labelSelector && matchesLabelSelector(labelSelector, metadata.labels))
  const other = listWorkloads(cluster).find((each) => each.id !== workload.id && selects(each))
  const advice = [
    !selects(workload) && "Make the constraint's labelSelector match the workload's pods.",
    selects(workload) && other && `Narrow the constraint's labelSelector, which also counts the pods of ${other.id}.`,
    countsOldPods(workload, constraint) &&
      'Add matchLabelKeys: [pod-template-hash], so that the pods of the previous rollout are not counted.',
  ].filter(Boolean)
  return advice.join(' ') || 'Check that the pods fit, and may run, in every domain of the topologyKey.'
}

export const topologySkewExceeded = defineRule({
  id: 'skew',
  summary: 'The pods are spread less evenly than a topologySpreadConstraint demands.',
  severity: 'warning',
  supersedes: ['unmatched-selector'],
  detect(observation) {
    const { after, affected, disruption, job, description } = observation
    // Skew is expected after a cordon, an upgrade or a new node, because the scheduler never rebalances running pods.
    const hasOtherCause = ['drain', 'upgrade'].includes(job.experiment) || job.variant === 'cordoned'
    return (isInitialDeployment(observation) || disruption === 'voluntary' ? listWorkloads(after) : [])
      .filter(({ id, problem }) => problem === undefined && affected.includes(id))
      .flatMap((workload) =>
        (getPodSpec(workload).topologySpreadConstraints ?? []).flatMap((constraint) => {
          const { topologyKey, maxSkew, whenUnsatisfiable } = constraint
          const counts = countPodsByDomain(after, workload, constraint)
          const actual = Math.max(...counts.values()) - Math.min(...counts.values())
          if (actual <= maxSkew) return []
          const isExpected = hasOtherCause || hasGrownSince(after, workload.pods)
          return {
            property: 'spread' as const,
            severity: whenUnsatisfiable === 'ScheduleAnyway' || isExpected ? ('info' as const) : undefined,
            object: workload.id,
            message: `the skew over ${topologyKey} is ${actual} after ${description}, above maxSkew ${maxSkew}`,
            evidence: [...counts].map(([domain, count]) => `${domain}: ${count} pods`),
            topologyKey,
            fix: adviseOnSkew(after, workload, constraint),
            lacksLabelKeys: countsOldPods(workload, constraint),
          }
        }),
      )
  },
  fix: "Make the constraint's labelSelector match the workload's pods, and add matchLabelKeys: [pod-template-hash] so that the pods of the previous rollout are not counted.",
  patches({ topologyKey, lacksLabelKeys }) {
    const topologySpreadConstraints = [{ topologyKey, matchLabelKeys: ['pod-template-hash'] }]
    return lacksLabelKeys ? [patchPodSpec({ topologySpreadConstraints })] : []
  },
})
