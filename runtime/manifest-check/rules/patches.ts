/**
 * The patches that the rules of the manifest check suggest for a workload, such as a further replica or a preStop
 * sleep. They are only candidates, which ../verify.ts tries. A function returns an empty list if its patch does not
 * apply, as `addReplica` does for anything but a Deployment.
 */

import { describeRemoveDelay } from '#machines/addons/ingress/controllers/messages'
import type { RouteController } from '#machines/addons/ingress/controllers/route-controller'
import type { core, Deployment } from '#protocol/objects'
import { getId, getPodSpec } from '#runtime/cluster-state/queries/pod-templates'
import { listProbedPorts } from '#runtime/cluster-state/queries/ports'
import { isUndeclaredPort } from '#runtime/cluster-state/queries/undeclared-ports'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { suggestPauseSeconds } from '#runtime/inspection/explanations/route-delays'
import { usesServerSideApply } from '../apply-method.ts'
import { getInput, type Observation } from '../observation/observation.ts'
import type { SuggestedPatch } from '../observation/types.ts'
import {
  type ClusterView,
  findUnprobedServer,
  getFewestReplicas,
  listAutoscalers,
  supportsRollouts,
} from '../queries/objects.ts'
import { listExclusiveVolumes } from '../queries/volumes.ts'
import type { RulePatch } from './rule.ts'

const patchSpec = ({ id }: Workload, applies: boolean, description: string, spec: object): SuggestedPatch[] =>
  applies ? [{ object: id, description, patch: { spec } }] : []
const isDeployment = ({ object }: Workload): boolean => object.kind === 'Deployment'

/** A patch for the pod template of the finding's object. */
export const patchPodSpec = (spec: object): RulePatch => ({ patch: { spec: { template: { spec } } } })

/** Recreate has no surge, and a rolling update in its place would start a pod while another still uses the volumes. */
export const disableSurge = (workload: Workload): SuggestedPatch[] =>
  patchSpec(
    workload,
    isDeployment(workload) && !isRecreated(workload),
    'Set maxSurge: 0 and maxUnavailable: 1, so that an old pod makes room first.',
    {
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
    },
  )

/** A surge pod must not start on the claim of a running pod. */
export const useSurgeOnly = (workload: Workload, cluster: ClusterView): SuggestedPatch[] =>
  patchSpec(
    workload,
    isDeployment(workload) && listExclusiveVolumes(cluster, workload).length === 0,
    'Use a RollingUpdate with maxUnavailable: 0.',
    {
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
    },
  )

/**
 * Returns the strategy that stops the old pod of a Deployment first. Server-side apply refuses a change to Recreate,
 * because it keeps the `rollingUpdate` that the API server has filled in.
 */
export function suggestStopFirst(observation: Observation, workload: Workload) {
  const isServerSide = usesServerSideApply(getInput(observation).manifests, workload.id)
  if (isServerSide && isDeployment(workload) && !isRecreated(workload))
    return { name: 'maxSurge: 0 and maxUnavailable: 1', patches: disableSurge(workload) }
  const description = 'Set strategy.type: Recreate, so that the old pod releases the volume first.'
  const spec = { strategy: { type: 'Recreate', rollingUpdate: null } }
  return { name: 'the Recreate strategy', patches: patchSpec(workload, isDeployment(workload), description, spec) }
}

/** Advises against several pods on a claim that only one node can mount. */
export function adviseOnOwnVolumes(observation: Observation, workload: Workload): string {
  const strategy = isDeployment(workload) ? ` with ${suggestStopFirst(observation, workload).name}` : ''
  return `Give each pod a volume of its own, or run one replica${strategy}.`
}

export const isRecreated = ({ object }: Workload): boolean =>
  object.kind === 'Deployment' && (object as Deployment).spec.strategy?.type === 'Recreate'

export function addReplica(workload: Workload, cluster: ClusterView): SuggestedPatch[] {
  if (!isDeployment(workload) || listExclusiveVolumes(cluster, workload).length > 0) return []
  const replicas = getFewestReplicas(cluster, workload) + 1
  const goal = `${replicas} replicas of ${workload.object.metadata.name}, if the application can run more than one.`
  const [autoscaler] = listAutoscalers(cluster, workload)
  // Under Recreate, a rollout stops all replicas. A patch cannot change both the strategy and an autoscaler.
  if (isRecreated(workload)) {
    const spec = { replicas, strategy: { type: 'RollingUpdate' } }
    return patchSpec(workload, autoscaler === undefined, `Replace Recreate with a RollingUpdate, and run ${goal}`, spec)
  }
  if (autoscaler === undefined) return patchSpec(workload, true, `Run ${goal}`, { replicas })
  const spec = { minReplicas: replicas, ...(autoscaler.spec.maxReplicas < replicas && { maxReplicas: replicas }) }
  return [{ object: getId(autoscaler), patch: { spec }, description: `Raise minReplicas to keep ${goal}` }]
}

function patchContainers(
  workload: Workload,
  description: string,
  change: (container: core.Container) => object | undefined,
  podFields = {},
  workloadFields = {},
) {
  const containers = getPodSpec(workload)
    .containers.map((container) => ({ name: container.name, ...change(container) }))
    .filter((each) => Object.keys(each).length > 1)
  return patchSpec(workload, supportsRollouts(workload) && containers.length > 0, description, {
    ...workloadFields,
    template: { spec: { containers, ...podFields } },
  })
}

export const addStartupProbe = (workload: Workload, cluster: ClusterView) =>
  patchContainers(workload, 'Add a startupProbe that allows five minutes.', (container) => {
    if (listProbedPorts(container).some((port) => isUndeclaredPort(cluster, workload, port))) return undefined
    const probe = container.startupProbe ?? container.livenessProbe
    return probe && { startupProbe: { ...probe, periodSeconds: 10, failureThreshold: 30 } }
  })

export function addReadinessProbe(workload: Workload, port: number | string): SuggestedPatch[] {
  const server = findUnprobedServer(getPodSpec(workload), port)
  return patchContainers(
    workload,
    'Add a readinessProbe, so that the pod joins the Service only when it listens.',
    ({ name }) => (name === server?.name ? { readinessProbe: { tcpSocket: { port }, periodSeconds: 2 } } : undefined),
  )
}

/** What the default grace period leaves after the shortest suggested sleep. */
const MIN_EXIT_SECONDS = 25

function describePreStopSleep(controller: RouteController | undefined): string {
  const goal = 'Add a preStop sleep, so that the pod leaves the Service before it stops.'
  if (controller === undefined) return goal
  const reason = `Its route was taken for ${controller.name}, which ${describeRemoveDelay(controller)}.`
  return [goal, reason, controller.advice].filter(Boolean).join(' ')
}

function describeMissingGate({ object }: Workload, controller: RouteController | undefined): string {
  const [label] = controller?.readinessGateLabels ?? []
  const gate = label && ` The label ${label}: enabled on Namespace ${object.metadata.namespace} adds that gate.`
  return ` Without a readiness gate, minReadySeconds makes a rollout wait.${gate ?? ''}`
}

/** @param controller That of a route to the workload, whose delay the sleep must outlast. */
export function addPreStopSleep(workload: Workload, controller?: RouteController): SuggestedPatch[] {
  const seconds = suggestPauseSeconds(controller && { ...controller, controller: controller.id })
  // The sleep counts against the grace period, and would use up a short one.
  const { terminationGracePeriodSeconds: graceSeconds = 30 } = getPodSpec(workload)
  const leavesTimeToExit = graceSeconds - seconds >= MIN_EXIT_SECONDS
  const isTooShort = ({ sleep }: core.LifecycleHandler) =>
    controller !== undefined && sleep !== undefined && sleep.seconds * 1_000 <= controller.removeAfterMs
  // No pause helps if the old pods are gone before the controller uses a new one.
  const leavesGap = controller && !controller.hasReadinessGate && controller.addAfterMs > controller.removeAfterMs
  const minReadySeconds = leavesGap ? Math.ceil(controller.addAfterMs / 1_000) : 0
  const mustWait = minReadySeconds > ((workload.object as Deployment).spec.minReadySeconds ?? 0)
  return patchContainers(
    workload,
    describePreStopSleep(controller) + (mustWait ? describeMissingGate(workload, controller) : ''),
    ({ lifecycle: { preStop } = {} }) =>
      preStop && !isTooShort(preStop) ? undefined : { lifecycle: { preStop: { sleep: { seconds } } } },
    leavesTimeToExit
      ? {}
      : { terminationGracePeriodSeconds: Math.max(graceSeconds + seconds, controller?.advisedGraceSeconds ?? 0) },
    mustWait ? { minReadySeconds } : {},
  )
}

export function extendGracePeriod(
  workload: Workload,
  terminationGracePeriodSeconds = (getPodSpec(workload).terminationGracePeriodSeconds ?? 30) + 90,
): SuggestedPatch[] {
  return patchSpec(
    workload,
    supportsRollouts(workload),
    'Raise terminationGracePeriodSeconds, so that work in progress can finish.',
    { template: { spec: { terminationGracePeriodSeconds } } },
  )
}

export const delayShutdown = (workload: Workload, container: string, seconds: number) =>
  patchContainers(
    workload,
    `Delay the end of ${container} with a preStop sleep, or move it to initContainers with restartPolicy: Always.`,
    ({ name, lifecycle }) =>
      name === container && !lifecycle?.preStop ? { lifecycle: { preStop: { sleep: { seconds } } } } : undefined,
  )
