/** Rules for pods that are rejected at admission or cannot be scheduled. */

import { getPodClaims } from '#api/storage/pod-claims'
import { getId, getPodSpec } from '#runtime/cluster-state/queries/pod-templates'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { isControlPlaneHost } from '#runtime/cluster-state/topology/control-planes'
import type { StuckWorkload } from '../observation/facts.ts'
import type { Harm } from '../observation/harm.ts'
import { getInput, isInitialDeployment } from '../observation/observation.ts'
import type { Shortage } from '../observation/symptoms.ts'
import { isPinnedToNode } from '../queries/colocation.ts'
import { findPoolForDaemonSet, isAutoscaled } from '../queries/node-pools.ts'
import {
  findReferencedObject,
  getDesiredReplicas,
  getZone,
  hasDescribedNodes,
  listDisruptionBudgets,
  listSelectedNodes,
  spansNodes,
} from '../queries/objects.ts'
import { hasDependents } from '../queries/selectors.ts'
import { findSharedClaim, listExclusiveVolumes } from '../queries/volumes.ts'
import { adviseOnOwnVolumes, disableSurge, suggestStopFirst } from './patches.ts'
import { type Detection, defineRule, listHarmOf, type ObservationWithHarms, type RulePatch } from './rule.ts'
import {
  CAPACITY_ASSUMPTION,
  findNodeAssumption,
  findRestartsOrEvictions,
  findStuckWorkloads,
  hasReason,
  listLivePods,
  patchWorkload,
  SHORTAGE_ASSUMPTIONS,
} from './stuck.ts'

const findUnschedulableWorkloads = (observation: ObservationWithHarms, shortage: Shortage) =>
  findStuckWorkloads(observation, (stuck) => stuck.shortage === shortage).map(({ harm }) => ({
    harm,
    assumption: findNodeAssumption(harm.stuck) ?? findReplacementAssumption(harm.stuck),
  }))

/** With an autoscaler, the run itself has shown whether a node is added. */
function findReplacementAssumption({ stage, cluster }: StuckWorkload): string | undefined {
  if (stage !== 'node-loss' || isAutoscaled(cluster)) return undefined
  return 'No node is added to replace the lost one.'
}

export const unreachableWebhook = defineRule({
  id: 'webhook',
  summary:
    'An admission webhook cannot be called, so no pod can be created. Often the webhook blocks the creation of its own pods.',
  severity: 'error',
  detect: (observation) =>
    findStuckWorkloads(observation, ({ rejectedBy }) => rejectedBy === 'webhook').flatMap(({ harm }) => {
      const { failedWebhook } = harm.stuck
      return failedWebhook ? { harm, object: getId(failedWebhook.configuration), failed: failedWebhook.webhook } : []
    }),
  fix: "Exempt the webhook's own namespace with a namespaceSelector, or set failurePolicy: Ignore.",
  patches({ harm, failed: { name, clientConfig, namespaceSelector } }) {
    const { namespace } = clientConfig.service ?? harm.stuck.workload.object.metadata
    const exemption = { key: 'kubernetes.io/metadata.name', operator: 'NotIn', values: [namespace] }
    const matchExpressions = [...(namespaceSelector?.matchExpressions ?? []), exemption]
    const description = `Exempt the namespace ${namespace} with a namespaceSelector.`
    return [{ patch: { webhooks: [{ name, namespaceSelector: { matchExpressions } }] }, description }]
  },
})

export const quotaRejection = defineRule({
  id: 'quota',
  summary: 'A ResourceQuota rejects a pod.',
  severity: 'error',
  detect: (observation) => findStuckWorkloads(observation, ({ rejectedBy }) => rejectedBy === 'quota'),
  fix: 'Raise the ResourceQuota, and set the requests and limits that it covers.',
  patches: patchWorkload(disableSurge),
})

export const admissionRejection = defineRule({
  id: 'admission',
  summary: 'The API server rejects a pod, for example because of Pod Security or a missing ServiceAccount.',
  severity: 'error',
  detect: (observation) => findStuckWorkloads(observation, ({ rejectedBy }) => rejectedBy === 'admission'),
  fix: 'Change the pod template, or create the missing object that the admission error names.',
})

/** Whether others depend on a workload with several replicas, which makes its downtime a finding. */
const mustStayUp = ({ before: { cluster, running } }: ObservationWithHarms, workload: Workload): boolean =>
  getDesiredReplicas(workload) > 1 && hasDependents(cluster, workload, running)

const hasLostNode = ({ history }: Harm<'downtime'>): boolean =>
  history.losses.some(({ kind }) => kind === 'evicted' || kind === 'node-lost')

/** No update strategy frees a volume that the pods of another workload hold. */
function adviseOnSharedClaim(observation: ObservationWithHarms, workload: Workload): string | undefined {
  const { cluster, workloads } = getInput(observation)
  const servers = workloads.filter(({ object }) => object.kind !== 'Job')
  const shared = findSharedClaim(cluster, workload, servers)
  if (shared === undefined) return undefined
  const names = shared.users.map(({ object }) => object.metadata.name).join(', ')
  return `Make the claim ${shared.claim} ReadWriteMany, or keep the workloads that share it (${names}) on one node with a required podAffinity.`
}

/** Finds the replicas that go down together because their claim keeps them on one node. */
const findReplicasOnOneClaim = (observation: ObservationWithHarms): Detection[] =>
  listHarmOf(observation, 'downtime').flatMap((harm): Detection | [] => {
    const { cluster, running } = getInput(observation)
    const workload = running.find(({ id }) => id === harm.object) ?? harm.history.workload
    const claim = listExclusiveVolumes(cluster, workload)[0]?.persistentVolumeClaim?.claimName
    if (claim === undefined || !hasLostNode(harm) || spansNodes(workload) || !mustStayUp(observation, workload))
      return []
    if (workload.object.kind === 'DaemonSet' || isPinnedToNode(cluster, workload)) return []
    return {
      harm,
      message: `${harm.message}, because they share the claim ${claim}, which only one node can mount`,
      fix: `${adviseOnOwnVolumes(observation, workload)} Make the claim ${claim} ReadWriteMany only if the pods can share their files, as a database cannot.`,
    }
  })

export const multiAttach = defineRule({
  id: 'multi-attach',
  summary:
    'A pod cannot start, because its volume is still in use by another pod or attached to another node. Or replicas go down together, because they share a claim that only one node can mount.',
  severity: 'error',
  supersedes: ['colocated-replicas'],
  detect: (observation): (Detection & { readonly patches?: readonly RulePatch[] })[] => [
    ...findReplicasOnOneClaim(observation),
    ...findUnschedulableWorkloads(observation, 'multi-attach').map((detection) => {
      // The what-if has replaced the claim in the stuck workload.
      const { workload } = detection.harm.stuck
      const declared = getInput(observation).workloads.find(({ id }) => id === workload.id) ?? workload
      const sharingAdvice = adviseOnSharedClaim(observation, declared)
      if (sharingAdvice !== undefined) return { ...detection, fix: sharingAdvice }
      const { name, patches } = suggestStopFirst(observation, workload)
      const fix = `Use ${name} with one replica, or a StatefulSet with a volume per pod.`
      return { ...detection, fix, patches: patchWorkload(() => patches)(detection) }
    }),
  ],
  fix: 'Use the Recreate strategy with one replica, or a StatefulSet with a volume per pod. Server-side apply refuses a change to Recreate, so with it, set maxSurge: 0 and maxUnavailable: 1.',
  patches: ({ patches = [] }) => patches,
})

export const volumeNodeConflict = defineRule({
  id: 'volume-topology',
  summary: "No schedulable node can reach a pod's volume.",
  severity: 'error',
  detect: (observation) =>
    findUnschedulableWorkloads(observation, 'volume-topology').map((detection) => {
      const { recoversWithRemedy } = detection.harm.stuck
      if (recoversWithRemedy === undefined) return detection
      return recoversWithRemedy
        ? { ...detection, fix: 'Keep a spare node in each zone that has a volume.', recoversWithFix: true }
        : { ...detection, fix: 'Use storage that other nodes can reach.' }
    }),
  fix: 'Keep a spare node where the volume is, or use replicated storage.',
})

export const unboundClaim = defineRule({
  id: 'unbound-claim',
  summary: 'A pod waits for a PersistentVolumeClaim or ResourceClaim that is missing or gets no volume.',
  severity: 'error',
  detect: (observation) =>
    findUnschedulableWorkloads(observation, 'unbound-claim').flatMap(({ harm }): Detection[] => {
      const { cluster, reasons, workload } = harm.stuck
      if (reasons.has('ResourceClaimMissing'))
        return [{ harm, fix: 'Add the ResourceClaim or ResourceClaimTemplate that spec.resourceClaims names.' }]
      const missing = listLivePods(harm.stuck)
        .flatMap(getPodClaims)
        .map(({ name }) => name)
        .filter((name) => !findReferencedObject(cluster, 'pvc', name, workload.object.metadata.namespace))
      return missing.length === 0
        ? [{ harm }]
        : missing.map((name) => ({ harm, detail: `PersistentVolumeClaim ${name}` }))
    }),
  fix: 'Add the claim, or a StorageClass or PersistentVolume that satisfies it.',
})

export const unsatisfiablePlacement = defineRule({
  id: 'placement',
  summary: 'Anti-affinity, a host port or a spread constraint leaves no node for a pod.',
  severity: 'error',
  detect: (observation) => findUnschedulableWorkloads(observation, 'placement'),
  fix: 'Relax the anti-affinity, host port or spread constraint, or provide more nodes (the option nodes, or --nodes).',
  patches: patchWorkload(disableSurge),
})

export const insufficientCapacity = defineRule({
  id: 'capacity',
  summary: 'No node has room for the resource requests of a pod.',
  severity: 'error',
  detect: (observation) =>
    findUnschedulableWorkloads(observation, 'capacity').map((detection) =>
      hasDescribedNodes(detection.harm.stuck.cluster)
        ? { ...detection, fix: 'Lower the resource requests, or add nodes.' }
        : detection,
    ),
  fix: 'Lower the resource requests, or describe your cluster with the options nodes and capacity.',
  patches: patchWorkload(disableSurge),
})

/** A DaemonSet that selects no node counts as ready, although nothing runs. */
function findDaemonSetsWithoutNodes({ before, after }: ObservationWithHarms): Detection[] {
  return before.workloads
    .filter((workload) => workload.object.kind === 'DaemonSet' && getDesiredReplicas(workload) === 0)
    .map((workload): Detection => {
      const { nodeSelector, affinity, tolerations } = getPodSpec(workload)
      const pool = findPoolForDaemonSet(after, workload)
      // The autoscaler adds no node for a DaemonSet, so this one rightly waits until other pods need the pool.
      if (pool !== undefined)
        return {
          property: 'ready',
          object: workload.id,
          severity: 'info',
          message: `runs only in pool ${pool}, which has no node now, so its pods were not checked`,
          evidence: [],
          fix: `To check it, give the pool ${pool} a size of 1.`,
        }
      const constraints = JSON.stringify({ nodeSelector, nodeAffinity: affinity?.nodeAffinity, tolerations })
      return {
        property: 'ready',
        object: workload.id,
        message: `runs on 0 of ${after.get('nodes').length} nodes, so its pods were not checked`,
        evidence: [`No node admits a pod with ${constraints}`],
        assumption: SHORTAGE_ASSUMPTIONS['node-selection'],
      }
    })
}

const describePinningFix = (place: string | undefined): string =>
  `The node selector or node affinity pins all replicas to ${place}. Let it match nodes elsewhere too.`

/** Finds the replicas that go down together because they ask for one node. That may be deliberate, so it is a warning. */
const findPinnedReplicas = (observation: ObservationWithHarms): Detection[] =>
  listHarmOf(observation, 'downtime').flatMap((harm): Detection | [] => {
    const { workload } = harm.history
    if (
      !hasLostNode(harm) ||
      !mustStayUp(observation, workload) ||
      !isPinnedToNode(observation.before.cluster, workload)
    )
      return []
    return { harm, severity: 'warning', fix: describePinningFix(workload.pods[0]?.spec.nodeName) }
  })

/** Returns advice for a workload that selects no worker outside the lost node or zone. */
function adviseOnPinning({ stage, cluster, workload }: StuckWorkload, lost: string | undefined): string | undefined {
  if (stage !== 'node-loss') return undefined
  const workers = listSelectedNodes(cluster, workload)
    .map(({ metadata }) => metadata.name)
    .filter((name) => !isControlPlaneHost(name))
  const isPinned = workers.length > 0 && workers.every((name) => name === lost || getZone(cluster, name) === lost)
  return isPinned ? describePinningFix(lost) : undefined
}

const NODE_SELECTION_FIX =
  'Correct the node selector and tolerations, or describe your nodes with the nodePools option.'

/** Names a label of the nodeSelector that no node has, with the values that the nodes have for its key. */
function adviseOnNodeSelector({ cluster, workload }: StuckWorkload): string | undefined {
  const nodes = cluster.get('nodes')
  for (const [key, wanted] of Object.entries(getPodSpec(workload).nodeSelector ?? {})) {
    const values = [...new Set(nodes.flatMap(({ metadata }) => metadata.labels?.[key] ?? []))]
    if (values.includes(wanted)) continue
    const actual = values.length === 0 ? 'no node has that label' : `the nodes have ${values.join(', ')}`
    return `The nodeSelector asks for ${key}=${wanted}, but ${actual}. ${NODE_SELECTION_FIX}`
  }
  return undefined
}

export const noMatchingNode = defineRule({
  id: 'node-selection',
  summary:
    'No node has the labels that a pod asks for, or it does not tolerate their taints. It is a warning if all replicas ask for one node, and go down with it.',
  severity: 'error',
  supersedes: ['colocated-replicas'],
  detect: (observation) => [
    ...findUnschedulableWorkloads(observation, 'node-selection').map((detection) => ({
      ...detection,
      fix: adviseOnPinning(detection.harm.stuck, observation.job.target) ?? adviseOnNodeSelector(detection.harm.stuck),
    })),
    ...findPinnedReplicas(observation),
    ...(isInitialDeployment(observation) ? findDaemonSetsWithoutNodes(observation) : []),
  ],
  fix: NODE_SELECTION_FIX,
})

export const preemptions = defineRule({
  id: 'preemptions',
  summary: 'The scheduler preempts the pods of a workload to make room for pods with a higher priority.',
  severity: 'error',
  supersedes: ['capacity', 'placement', 'node-selection'],
  detect: (observation) => [
    ...findStuckWorkloads(observation, (stuck) => hasReason(stuck, 'PreemptionByScheduler')).map(({ harm }) => ({
      harm,
      assumption: findNodeAssumption({ cluster: harm.stuck.cluster, shortage: 'capacity' }),
    })),
    ...findRestartsOrEvictions(observation, 'PreemptionByScheduler').map((harm): Detection => {
      const { pod } = harm.first
      // A pod that was given a lower priority and no budget is meant to make room.
      const isIntended = pod.spec.priorityClassName && listDisruptionBudgets(observation.after, pod).length === 0
      if (isIntended) return { harm, severity: 'info', message: `${harm.message}, as its PriorityClass allows` }
      return { harm, assumption: CAPACITY_ASSUMPTION }
    }),
  ],
  fix: 'Give the workload a PriorityClass at least as high as those of the other workloads.',
})
