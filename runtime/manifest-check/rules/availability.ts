/**
 * The rules of the manifest check that explain downtime, and requests that fail while pods start and stop.
 *
 * An experiment only observes *harm*, such as that a workload had no serving pod for a while. Each rule looks for one
 * cause. For example, if a drain evicts both replicas of `web` from the same node, `colocatedReplicas` explains that
 * downtime, and advises spreading them.
 *
 * `getInput(observation)` is the deployed version under test, and `observation.before` is the deployment from which the
 * experiment started. The two differ only in an upgrade. `observation.after` is the cluster at the end. Of a
 * deployment's `workloads`, those in `running` have ready pods.
 *
 * The rules are independent, and their order does not matter. If several explain the same harm, `supersedes` says which
 * one is reported. rule.ts describes the fields of a rule, and index.ts collects the exports of this file.
 */

import type { RouteController } from '#machines/addons/ingress/controllers/route-controller'
import { closesListenerOnTerm } from '#machines/container/behaviour'
import type { Deployment, Pod, StatefulSet } from '#protocol/objects'
import { getId, getPodSpec, getTemplatePod } from '#runtime/cluster-state/queries/pod-templates'
import { declaresPort } from '#runtime/cluster-state/queries/ports'
import { isUndeclaredPort } from '#runtime/cluster-state/queries/undeclared-ports'
import { getUserProfile } from '#runtime/cluster-state/queries/user-profile'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { describePreStopProblem, describeUnusedPods } from '#runtime/inspection/explanations/route-delays'
import { listFacts } from '../observation/facts.ts'
import type { Harm } from '../observation/harm.ts'
import {
  ENDPOINT_REMOVAL_LAG_MS,
  formatChanges,
  type LastPodLoss,
  type WorkloadHistory,
} from '../observation/monitor.ts'
import { getInput, listRequestsTo, type Observation } from '../observation/observation.ts'
import { listWarningEvents } from '../observation/symptoms.ts'
import { isColocatedByChance } from '../queries/colocation.ts'
import {
  type ClusterView,
  findUnprobedServer,
  getDesiredReplicas,
  getFewestReplicas,
  getZone,
  listAutoscalers,
  listDisruptionBudgets,
  spansNodes,
} from '../queries/objects.ts'
import { mayProbeCallOut } from '../queries/programs.ts'
import { findSlowestController } from '../queries/route-controllers.ts'
import { hasDependents } from '../queries/selectors.ts'
import { findLocalClaim, listExclusiveVolumes } from '../queries/volumes.ts'
import { formatNewBudget } from './new-budget.ts'
import {
  addPreStopSleep,
  addReadinessProbe,
  addReplica,
  adviseOnOwnVolumes,
  extendGracePeriod,
  isRecreated,
  patchPodSpec,
  useSurgeOnly,
} from './patches.ts'
import { type Detection, defineRule, listHarmOf, type ObservationWithHarms } from './rule.ts'

/**
 * Lists the downtimes in which the last serving pod was lost in one of the given ways, with that pod and its workload.
 */
const findDowntimes = (observation: ObservationWithHarms, ...kinds: readonly LastPodLoss['kind'][]) =>
  listHarmOf(observation, 'downtime').flatMap((harm) => {
    const loss = harm.history.losses.findLast(({ kind }) => kinds.includes(kind))
    const target = getInput(observation).running.find(({ id }) => id === harm.object) ?? harm.history.workload
    return loss ? { harm, pod: loss.pod, target } : []
  })

const findDowntimesFromPodRemoval = (observation: ObservationWithHarms) =>
  findDowntimes(observation, 'deleted', 'evicted', 'node-lost')

export const barePod = defineRule({
  id: 'bare-pod',
  summary: 'A pod has no controller, so nothing replaces it.',
  severity: 'warning',
  supersedes: ['single-replica', 'no-dependents'],
  detect: (observation) =>
    findDowntimesFromPodRemoval(observation)
      .filter(({ target }) => target.object.kind === 'Pod')
      .map(({ harm }) => ({ harm, message: `nothing replaces the pod after ${observation.description}` })),
  fix: 'Run the pod in a Deployment or StatefulSet.',
})

/** Whether a PodDisruptionBudget, autoscaler, update strategy or earlier replica count implies zero downtime. */
function expectsHighAvailability(observation: ObservationWithHarms, workload: Workload): boolean {
  const { cluster, objects } = getInput(observation)
  const declared = objects.find((object) => getId(object) === workload.id) as Deployment | undefined
  // These defaults are not Kubernetes' 25%. They are values that imply nothing, for a manifest that sets no strategy.
  const { maxSurge = 0, maxUnavailable = 1 } = declared?.spec.strategy?.rollingUpdate ?? {}
  const isZero = (amount: number | string) => Number.parseInt(String(amount), 10) === 0
  return (
    observation.before.running.some((each) => each.id === workload.id && getDesiredReplicas(each) > 1) ||
    !isZero(maxSurge) ||
    isZero(maxUnavailable) ||
    listAutoscalers(cluster, workload).some(({ spec }) => spec.maxReplicas > 1) ||
    workload.pods.some((pod) => listDisruptionBudgets(cluster, pod).length > 0)
  )
}

const REPLICATION_ADVICE =
  "Set up the application's own replication, usually with three members, or suppress this warning. Only raising replicas would give each pod separate data."

/** Replaces any advice to run a further pod, which would write to the same files as the others. */
function adviseOnExclusiveClaim(
  observation: Observation,
  cluster: ClusterView,
  workload: Workload,
): string | undefined {
  const claim = listExclusiveVolumes(cluster, workload)[0]?.persistentVolumeClaim?.claimName
  if (claim === undefined) return undefined
  return `${adviseOnOwnVolumes(observation, workload)} The pods share the claim ${claim}, and two that run at once can corrupt its files.`
}

function adviseOnSingleReplica(cluster: ClusterView, workload: Workload): string | undefined {
  if ((workload.object as StatefulSet).spec.volumeClaimTemplates?.length) return REPLICATION_ADVICE
  if (!isRecreated(workload)) return undefined
  const replicas = listAutoscalers(cluster, workload).length > 0 ? 'minReplicas: 2 in the autoscaler' : 'replicas: 2'
  return `The strategy Recreate stops every pod in a rollout. If two versions can run side by side, set both strategy.type: RollingUpdate and ${replicas}. Otherwise suppress this warning.`
}

export const singleReplica = defineRule({
  id: 'single-replica',
  summary:
    'A workload with one replica is down while its pod is replaced. The finding is only informational, unless the workload had more replicas before, or a PodDisruptionBudget, an autoscaler or the update strategy shows that it should stay available.',
  severity: 'warning',
  detect: (observation) =>
    findDowntimesFromPodRemoval(observation).flatMap(
      ({ harm, target }): (Detection & { readonly target: Workload })[] => {
        const { cluster } = getInput(observation)
        const hasSeveralReplicas = getDesiredReplicas(target) > 1
        // The experiment `pod-loss` deletes all pods at once. That can happen to a workload with several replicas too,
        // if its autoscaler scales it down to one pod while it is idle.
        const losesIdlePod = observation.job.experiment === 'pod-loss' && getFewestReplicas(cluster, target) === 1
        if (hasSeveralReplicas && !losesIdlePod) return []
        const claimAdvice = adviseOnExclusiveClaim(observation, cluster, target)
        const isLimitedByClaim = !hasSeveralReplicas && claimAdvice !== undefined
        if (isLimitedByClaim || !expectsHighAvailability(observation, target)) {
          const reason = isLimitedByClaim ? 'its claim allows only one replica' : 'it has one replica'
          return [{ harm, target, severity: 'info', message: `${harm.message}; ${reason}`, fix: claimAdvice }]
        }
        const scaleDown = hasSeveralReplicas ? 'its autoscaler returns it to 1 replica when it is idle, and ' : ''
        const message = `${scaleDown}${harm.message}`
        return [{ harm, target, message, fix: claimAdvice ?? adviseOnSingleReplica(cluster, target) }]
      },
    ),
  fix: 'Run two replicas with a rolling update, or suppress this warning.',
  patches: ({ target }, { after }) => addReplica(target, after),
})

const getRevision = ({ metadata: { labels = {} } }: Pod) =>
  labels['pod-template-hash'] ?? labels['controller-revision-hash']
/** Whether the workload has had pods of more than one revision, which shows a rollout. */
const hasNewTemplate = ({ pods, deleted }: WorkloadHistory): boolean =>
  new Set([...pods.values(), ...deleted].map(getRevision)).size > 1

export const unsafeUpdateStrategy = defineRule({
  id: 'update-strategy',
  summary: 'The update strategy deletes all old pods before a new one is ready.',
  severity: 'error',
  supersedes: ['single-replica'],
  detect: (observation) =>
    findDowntimes(observation, 'deleted')
      .filter(({ harm }) => hasNewTemplate(harm.history))
      .flatMap((downtime) => {
        const { target } = downtime
        const fix = adviseOnExclusiveClaim(observation, observation.after, target)
        if (getDesiredReplicas(target) > 1) return { ...downtime, fix }
        // One replica stays up in a rolling update too, if the new pod may start beside the old one.
        const rolls = (target.object as Deployment).spec.strategy?.type === 'RollingUpdate'
        const canSurge = rolls && fix === undefined
        return canSurge && expectsHighAvailability(observation, target)
          ? { ...downtime, fix, severity: 'warning' as const }
          : []
      }),
  fix: 'Use a rolling update with a lower maxUnavailable.',
  patches: ({ target }, { after }) => useSurgeOnly(target, after),
})

function explainColocation(cluster: ClusterView, { harm, target }: { harm: Harm; target: Workload }): Detection {
  // A DaemonSet runs wherever its nodes are, so there is nothing to spread.
  if (target.object.kind === 'DaemonSet' || isColocatedByChance(cluster, target)) return { harm, severity: 'info' }
  const claim = findLocalClaim(cluster, target, cluster.get('nodes'))
  if (claim === undefined) return { harm }
  return {
    harm,
    message: `${harm.message}, because only one node can reach the volume of their claim ${claim}`,
    fix: `Put the claim ${claim} on storage without a node affinity, or give each pod a volume of its own.`,
  }
}

export const colocatedReplicas = defineRule({
  id: 'colocated-replicas',
  summary:
    'All replicas of a workload run on one node or in one zone, so they go down together. The finding is only informational if nothing but the room on the default nodes has put them on one node.',
  severity: 'error',
  detect(observation) {
    const getZones = ({ pods }: Workload) => pods.map(({ spec }) => getZone(observation.before.cluster, spec.nodeName))
    const sharesZone = (workload: Workload) =>
      getZones(workload).every((zone, _, [first]) => zone !== '' && zone === first)
    return [
      ...findDowntimes(observation, 'evicted').filter(({ target }) => !spansNodes(target)),
      ...findDowntimes(observation, 'node-lost').filter(({ target }) => !spansNodes(target) || sharesZone(target)),
    ]
      .filter(({ target }) => getDesiredReplicas(target) > 1)
      .map((downtime) => explainColocation(observation.before.cluster, downtime))
  },
  fix: 'Spread the replicas with topologySpreadConstraints, and add a PodDisruptionBudget.',
})

/** Whether a PodDisruptionBudget requires at least one of the workload's pods to stay healthy. */
const hasEffectiveDisruptionBudget = (cluster: ClusterView, { pods }: Workload): boolean =>
  pods.flatMap((pod) => listDisruptionBudgets(cluster, pod)).some(({ status }) => status?.desiredHealthy)

/** Whether a drain causes downtime depends on placement and timing, so this lists the workloads that could have it. */
const listUnprotectedWorkloads = ({ before: { cluster, running } }: Observation): Workload[] =>
  running
    .filter((each) => getDesiredReplicas(each) > 1 && !hasEffectiveDisruptionBudget(cluster, each))
    .filter((each) => hasDependents(cluster, each, running))

/** Whether the manifests let the pods run on several nodes. If not, a budget would only block the drain. */
const maySpanNodes = (cluster: ClusterView, workload: Workload): boolean =>
  spansNodes(workload) || isColocatedByChance(cluster, workload)

/**
 * Finds the unprotected workloads that have stayed up in consecutive drains. That depends on where the other pods run
 * and on how long they take to stop, so without this an unrelated change could bring a new finding.
 */
function findLuckyWorkloads(observation: ObservationWithHarms, reported: readonly Detection[]): Detection[] {
  const { job, affected, description } = observation
  if (job.experiment !== 'drain' || job.variant !== 'all') return []
  return listUnprotectedWorkloads(observation)
    .filter(({ id }) => affected.includes(id) && !reported.some(({ harm }) => harm?.object === id))
    .map(({ id }) => ({
      property: 'available',
      object: id,
      message: `fails if its pods start slowly or share a node: nothing keeps one of them ready during ${description}`,
      evidence: ['No PodDisruptionBudget makes a drain wait for the replacement of an evicted pod'],
      assumption: 'A pod may need longer to start than a node needs to drain, or be placed beside the other replicas.',
    }))
}

export const missingDisruptionBudget = defineRule({
  id: 'no-budget',
  summary:
    'A workload can go down when nodes are drained one after another, because no PodDisruptionBudget makes each drain wait until the pods that were evicted earlier have ready replacements.',
  severity: 'warning',
  detect(observation): Detection[] {
    const downtimes = findDowntimes(observation, 'evicted')
      .filter(({ target }) => getDesiredReplicas(target) > 1 && maySpanNodes(observation.before.cluster, target))
      .filter(({ target }) => !hasEffectiveDisruptionBudget(observation.after, target))
      .map(({ harm }) => ({
        harm,
        assumption: 'A node upgrade drains the next node as soon as the previous one is empty.',
      }))
    return [...downtimes, ...findLuckyWorkloads(observation, downtimes)].map((detection: Detection) => {
      const { cluster, running } = observation.before
      const workload = running.find(({ id }) => id === (detection.object ?? detection.harm?.object))
      // A pod with two budgets cannot be evicted at all, so an ineffective one must be corrected instead.
      const lacksBudget = workload?.pods.every((pod) => listDisruptionBudgets(cluster, pod).length === 0)
      return { ...detection, addition: workload && lacksBudget ? formatNewBudget(workload) : undefined }
    })
  },
  listAtRisk: (observation) => listUnprotectedWorkloads(observation).map(({ id }) => id),
  fix: 'Select the pods of the workload with a PodDisruptionBudget that has maxUnavailable: 1.',
})

const listUnreadyContainers = (pod: Pod | undefined) =>
  pod?.spec.containers.filter(({ name }) =>
    pod.status?.containerStatuses?.some((each) => each.name === name && !each.ready),
  ) ?? []

/** The evidence of `dependent-probe` lists this many changes of pods, and then the Warning Events. */
const MAX_CHANGES_BEFORE_EVENTS = 2

export const probeDependsOnOtherService = defineRule({
  id: 'dependent-probe',
  summary: 'A readiness probe calls another service, so the pods become unready when that service is down.',
  severity: 'warning',
  detect: (observation) =>
    findDowntimes(observation, 'unready').flatMap(({ harm, pod, target }) => {
      const { before, after } = observation
      const mayCallOut = listUnreadyContainers(pod).some((container) => pod && mayProbeCallOut(after, pod, container))
      const events = listWarningEvents(after, target, before.cluster.revision)
      return mayCallOut
        ? { harm, evidence: [...formatChanges(harm.history.log, MAX_CHANGES_BEFORE_EVENTS), ...events] }
        : []
    }),
  fix: 'Make the probes independent of other services.',
})

export const sidecarMakesPodUnready = defineRule({
  id: 'sidecar-readiness',
  summary: 'The readiness probe of a container that serves no requests takes the pod out of its Service.',
  severity: 'warning',
  detect: (observation) =>
    findDowntimes(observation, 'unready').flatMap(({ harm, pod, target }) => {
      const requests = listRequestsTo(observation, target)
      const [sidecar, ...others] = listUnreadyContainers(pod)
      const isOneOfSeveral = (pod?.spec.containers.length ?? 0) > 1 && others.length === 0
      if (sidecar?.readinessProbe === undefined || !isOneOfSeveral || requests.length === 0) return []
      if (requests.some(({ targetPort }) => declaresPort(sidecar, targetPort))) return []
      return {
        harm,
        container: sidecar.name,
        message: `the readiness probe of container ${sidecar.name} takes the only pod out of ${requests[0]?.service}`,
        evidence: formatChanges(harm.history.log.slice(-1)),
        fix: `Remove the readinessProbe of ${sidecar.name}, or probe a cheap path with a longer timeout.`,
      }
    }),
  fix: "Remove the sidecar's readinessProbe, or probe a cheap path with a longer timeout.",
  patches: ({ container: name }) => [patchPodSpec({ containers: [{ name, readinessProbe: null }] })],
})

export const downtimeWithoutDependents = defineRule({
  id: 'no-dependents',
  summary:
    'A workload is down for a while. It has no Service, host port or PodDisruptionBudget, so the check assumes that nothing depends on it.',
  severity: 'info',
  supersedes: ['single-replica', 'update-strategy', 'colocated-replicas', 'no-budget', 'dependent-probe'],
  detect: (observation) =>
    listHarmOf(observation, 'downtime')
      .filter(({ history }) => !hasDependents(observation.before.cluster, history.workload, observation.before.running))
      .map((harm) => ({ harm, message: `${harm.message}; nothing depends on it` })),
  fix: 'Add a PodDisruptionBudget if the workload must stay available.',
})

const LISTENING_ASSUMPTION =
  'The container starts and stops listening when its image description (the images option or the orrery.dev/behaviour annotation) says, and clients do not retry.'

/** Lists the failed requests that went to a pod which was starting or stopping. */
const findStartOrStopFailures = (observation: ObservationWithHarms) =>
  listHarmOf(observation, 'failed-requests').flatMap((harm) => {
    const { workload, change } = harm.first
    return workload && change ? { harm, target: workload, isStart: change.isStart === true } : []
  })

/** Whether the container behind the port lacks a probe. In an upgrade, this checks the new version's template. */
function lacksReadinessProbe(
  observation: ObservationWithHarms,
  { request }: Harm<'failed-requests'>,
  { id }: Workload,
) {
  const workload = getInput(observation).workloads.find((each) => each.id === id)
  return workload !== undefined && findUnprobedServer(getPodSpec(workload), request.targetPort) !== undefined
}

/** Whether the requests went to a port that may be a typo. In an upgrade, this checks both versions. */
const targetsUndeclaredPort = (
  observation: ObservationWithHarms,
  { request }: Harm<'failed-requests'>,
  { id }: Workload,
) =>
  [observation.before, getInput(observation)].some(({ cluster, workloads }) =>
    workloads.some((each) => each.id === id && isUndeclaredPort(cluster, each, request.targetPort)),
  )

export const missingReadinessProbe = defineRule({
  id: 'missing-readiness-probe',
  summary: 'A pod joins its Service before it listens, because it has no readiness probe.',
  severity: 'warning',
  supersedes: ['dropped-requests'],
  detect: (observation) =>
    findStartOrStopFailures(observation)
      .filter(({ harm, target, isStart }) => isStart && lacksReadinessProbe(observation, harm, target))
      // A probe saves requests only if another pod can take them, which is not so under the Recreate strategy.
      .filter(({ target }) => !listHarmOf(observation, 'downtime').some(({ object }) => object === target.id))
      .map(({ harm, target }) => {
        const isUndeclared = targetsUndeclaredPort(observation, harm, target)
        const fix = isUndeclared
          ? `First correct or declare port ${harm.request.targetPort}, which no container declares. Then add a readinessProbe.`
          : undefined
        return { harm, target, isUndeclared, fix, assumption: LISTENING_ASSUMPTION }
      }),
  fix: 'Add a readinessProbe, so that the pod joins the Service only when it listens.',
  patches: ({ harm, target, isUndeclared }) => (isUndeclared ? [] : addReadinessProbe(target, harm.request.targetPort)),
})

/** Whether a container stops listening before it exits. */
function closesListenerEarly(cluster: ClusterView, { object }: Workload): boolean {
  const pod = getTemplatePod(object)
  return pod.spec.containers.some((container) => closesListenerOnTerm(getUserProfile(cluster, pod, container)))
}

const CLOSING_ASSUMPTION =
  'The container stops listening as soon as it gets SIGTERM, and clients do not retry. If it keeps listening, set `closesOnTerm: false` in the images option.'

function adviseOnDroppedRequests({ request, first }: Harm<'failed-requests'>, isStart: boolean, closesEarly: boolean) {
  const assumption = closesEarly && !isStart ? CLOSING_ASSUMPTION : LISTENING_ASSUMPTION
  if (isStart)
    return { assumption, fix: `Make the readinessProbe pass only once port ${request.targetPort} is served.` }
  if (first.error !== 'reset')
    return { assumption: `${assumption} Nodes learn of a deleted pod within ${ENDPOINT_REMOVAL_LAG_MS / 1_000}s.` }
  return {
    assumption,
    fix: 'Let requests in progress finish: with a preStop sleep or on SIGTERM, and within the grace period.',
  }
}

/** A handler for SIGTERM cannot finish the requests in progress if a shell keeps the signal from it. */
function adviseOnShell({ assumptions }: ClusterView, { id }: Workload, { first }: Harm<'failed-requests'>) {
  const shell = assumptions.find(({ object, feature }) => object === id && feature === 'program-shell')
  if (shell === undefined || first.error !== 'reset') return {}
  return { assumption: `${shell.assumed} Here, ${shell.detail}. ${shell.override}` }
}

/** Finds the rollouts that lose only requests from outside. Any other harm to the workload has a finding already. */
function findLostEntryRequests(observation: ObservationWithHarms) {
  const { before, after, harms, description } = observation
  const { maxFailedRequests = 0 } = before.settings
  return listFacts(observation, 'lost-entry-requests')
    .filter(({ failed }) => failed > maxFailedRequests)
    .filter(({ workload: { id } }) => !harms.some(({ object, workload = object }) => workload === id))
    .map(({ workload, entry, sent, failed, first }) => {
      const { namespace } = workload.object.metadata
      // Without the name, a report can join the workloads that need the same change.
      const advice =
        first.route?.targetState === 'adding'
          ? (adviseOnExclusiveClaim(observation, after, workload)?.slice(0, -1) ??
            describeUnusedPods(first.route, namespace))
          : describePreStopProblem('the workload', getTemplatePod(workload.object), first.route)
      return {
        property: 'no-failed-requests' as const,
        object: workload.id,
        message: `${failed} of ${sent} requests through ${entry} failed during ${description}`,
        evidence: formatChanges([{ atMs: first.startMs, text: `${first.failed} failed: ${first.reason}` }]),
        assumption: ENTRY_ASSUMPTION,
        fix: advice && `${advice}.`,
        target: workload,
        isStart: false,
        controller: findSlowestController(after, workload),
      }
    })
}

const ENTRY_ASSUMPTION =
  'Your controller or load balancer follows the pods as late as the simulated one, and clients do not retry. The option ingress names the controller and sets its delays.'

type DroppedRequests = Detection & {
  readonly target: Workload
  readonly isStart: boolean
  readonly controller: RouteController | undefined
}

export const droppedRequests = defineRule({
  id: 'dropped-requests',
  summary:
    'Requests fail because a Service, a route or a load balancer sends them to a pod that has already stopped listening, or is not listening yet.',
  severity: 'warning',
  detect: (observation): DroppedRequests[] => [
    ...findStartOrStopFailures(observation).map((each) => ({
      ...each,
      controller: findSlowestController(observation.after, each.target),
      ...adviseOnDroppedRequests(each.harm, each.isStart, closesListenerEarly(observation.after, each.target)),
      ...(!each.isStart && adviseOnShell(observation.after, each.target, each.harm)),
    })),
    ...findLostEntryRequests(observation),
  ],
  fix: 'Sleep in a preStop hook, so that the pod leaves the Service before it stops.',
  patches({ harm, target, isStart, controller }) {
    const patches = isStart ? [] : [...addPreStopSleep(target, controller), ...extendGracePeriod(target)]
    // A reset cuts off a request in progress, so a longer grace period is tried first.
    return harm?.kind === 'failed-requests' && harm.first.error === 'reset' ? patches.toReversed() : patches
  },
})
