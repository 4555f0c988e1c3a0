/**
 * Says what to add to the manifests after a request has met a pod that had stopped, or a controller that used no new
 * pod yet. How long a pod must pause depends on the controller of the route, which the failure names.
 */

import { formatDuration } from '#base/time/duration'
import { ROUTE_CONTROLLERS } from '#machines/addons/ingress/controllers/index'
import type { RouteController } from '#machines/addons/ingress/controllers/route-controller'
import type { core, Pod } from '#protocol/objects'
import type { RouteFailure } from '#protocol/packet'
import { estimateSleepSeconds } from '#runtime/cluster-state/queries/pod-templates'

/** This is enough for kube-proxy and ingress-nginx. */
const MIN_PAUSE_SECONDS = 5
/** A controller's delay begins only when the EndpointSlice has changed. */
const MARGIN_SECONDS = 2
const DEFAULT_GRACE_SECONDS = 30

type RouteDelay = Pick<RouteFailure, 'controller' | 'removeAfterMs'>

const findRow = (route: RouteDelay | undefined): RouteController | undefined =>
  route && ROUTE_CONTROLLERS[route.controller as RouteController['id']]

/** Returns how long the suggested `preStop` hook sleeps. */
export function suggestPauseSeconds(route: RouteDelay | undefined): number {
  if (!route?.removeAfterMs) return MIN_PAUSE_SECONDS
  const needed = Math.ceil(route.removeAfterMs / 1_000) + MARGIN_SECONDS
  return Math.max(MIN_PAUSE_SECONDS, needed, findRow(route)?.advisedPauseSeconds ?? 0)
}

/** Returns a grace period that leaves the default time to exit after the pause, and agrees with the vendor's advice. */
function suggestGraceSeconds(route: RouteDelay | undefined, pauseSeconds: number): number {
  const advised = route?.removeAfterMs ? findRow(route)?.advisedGraceSeconds : undefined
  return Math.max(pauseSeconds + DEFAULT_GRACE_SECONDS, advised ?? 0)
}

function appendAdvice(text: string, route: RouteFailure | undefined): string {
  const advice = route?.removeAfterMs || route?.addAfterMs ? findRow(route)?.advice : undefined
  return advice === undefined ? text : `${text}. ${advice.replace(/\.$/, '')}`
}

/** Without a container that declares the port, any hook may be that of the server. */
function findServer({ spec: { containers } }: Pod, port: number | undefined): core.Container | undefined {
  const declaring = containers.find(({ ports }) => ports?.some(({ containerPort }) => containerPort === port))
  return declaring ?? containers.find(({ lifecycle }) => lifecycle?.preStop)
}

/**
 * Returns undefined if the pod's pause is not to blame.
 *
 * @param pod A pod that is terminating.
 */
export function describePreStopProblem(name: string, pod: Pod, route: RouteFailure | undefined): string | undefined {
  const problem = describeShortPause(name, pod, route)
  if (problem === undefined) return undefined
  // With the pause alone, the next run would fail because the old pods are removed before a new one is used.
  const leavesGap = route !== undefined && !route.hasReadinessGate && route.addAfterMs > route.removeAfterMs
  if (!leavesGap) return appendAdvice(problem, route)
  const delay = `A new pod also gets no requests for ${formatDuration(route.addAfterMs)}`
  return appendAdvice(`${problem}. ${delay}. ${describeWaitForNewPods(route, pod.metadata.namespace)}`, route)
}

function describeShortPause(name: string, pod: Pod, route: RouteFailure | undefined): string | undefined {
  const seconds = suggestPauseSeconds(route)
  const graceSeconds = pod.spec.terminationGracePeriodSeconds ?? DEFAULT_GRACE_SECONDS
  const hook = `lifecycle: { preStop: { sleep: { seconds: ${seconds} } } }`
  const grace = `terminationGracePeriodSeconds: ${suggestGraceSeconds(route, seconds)}`
  const andGrace = graceSeconds > seconds ? '' : `, and set ${grace}`
  const server = findServer(pod, route?.port)
  if (server?.lifecycle?.preStop === undefined) {
    const hasOtherHook = pod.spec.containers.some(({ lifecycle }) => lifecycle?.preStop)
    const subject = hasOtherHook ? `Container ${server?.name} of ${name}` : name
    const problem = `${subject} has no preStop hook, so it was stopped while requests were still sent to it`
    return `${problem}. Add ${hook} to ${hasOtherHook ? 'that' : 'its'} container${andGrace}`
  }
  if (route?.targetState !== 'removing') return undefined
  const need = `${findRow(route)?.name} sends it requests for another ${formatDuration(route.removeAfterMs)}`
  const sleepSeconds = estimateSleepSeconds(server)
  if (sleepSeconds === 0 && server.lifecycle.preStop.sleep === undefined) {
    const assumption = `The simulator cannot see what the image does in the preStop hook of ${name}, and assumed that it does not pause`
    return `${assumption}, but ${need}. Unless the real hook waits that long, use ${hook}${andGrace}`
  }
  if (sleepSeconds * 1_000 <= route.removeAfterMs)
    return `The preStop hook of ${name} pauses for only ${sleepSeconds}s, but ${need}. Use ${hook}${andGrace}`
  if (graceSeconds * 1_000 > route.removeAfterMs) return undefined
  const longer = `terminationGracePeriodSeconds: ${suggestGraceSeconds(route, sleepSeconds)}`
  const problem = `The grace period of ${name} cuts its preStop hook off after ${graceSeconds}s, but ${need}`
  return `${problem}. Set ${longer}`
}

/** @param namespace That of the backend's Service. */
export function describeUnusedPods(route: RouteFailure, namespace: string | undefined): string {
  const problem = `The old pods were removed before ${findRow(route)?.name} used a new one, which no preStop hook prevents`
  if (!route.hasReadinessGate) {
    const otherCure = 'That helps only in a rollout: if a pod was deleted or evicted, run more replicas'
    return appendAdvice(`${problem}. ${describeWaitForNewPods(route, namespace)}. ${otherCure}`, route)
  }
  // The vendor's advice is about rollouts, and would not help.
  const limit = 'A readiness gate only makes a rollout wait, and does not keep a pod that is already deleted'
  return `${problem}. ${limit}. Keep another pod in use: run more replicas, and roll out with maxUnavailable: 0`
}

/** Says how to make a rollout wait until the controller uses each new pod. */
function describeWaitForNewPods(route: RouteFailure, namespace: string | undefined): string {
  const [label, autoModeLabel] = route.readinessGateLabels ?? []
  if (label === undefined) {
    const seconds = Math.ceil(route.addAfterMs / 1_000) + MARGIN_SECONDS
    return `Set minReadySeconds: ${seconds} on the workload, so that a rollout waits for each new pod`
  }
  const alternative = autoModeLabel === undefined ? '' : ` (with EKS Auto Mode, the label is ${autoModeLabel})`
  return `Give the pods a readiness gate with the label ${label}: enabled on Namespace ${namespace}${alternative}`
}
