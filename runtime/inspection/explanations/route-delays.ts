/**
 * Says what to add to the manifests after a request has met a pod that had stopped, or a controller that used no new
 * pod yet. How long a pod must pause depends on the controller of the route, which the failure names.
 */

import { formatDuration } from '#base/time/duration'
import { READINESS_GATE_LABEL } from '#machines/addons/ingress/alb'
import { ROUTE_CONTROLLERS, type RouteController } from '#machines/addons/ingress/controllers'
import type { core, Pod } from '#protocol/objects'
import type { RouteFailure } from '#protocol/packet'
import { estimateSleepSeconds } from '#runtime/cluster-state/queries/pod-templates'

/** This is enough for kube-proxy and ingress-nginx. */
const MIN_PAUSE_SECONDS = 5
/** A controller's delay begins only when the EndpointSlice has changed. */
const MARGIN_SECONDS = 2
const DEFAULT_GRACE_SECONDS = 30

const findRow = (route: RouteFailure | undefined): RouteController | undefined =>
  route && ROUTE_CONTROLLERS[route.controller as RouteController['id']]

/** Returns how long the suggested `preStop` hook sleeps. */
export function suggestPauseSeconds(route: RouteFailure | undefined): number {
  if (!route?.removeAfterMs) return MIN_PAUSE_SECONDS
  const needed = Math.ceil(route.removeAfterMs / 1_000) + MARGIN_SECONDS
  return Math.max(MIN_PAUSE_SECONDS, needed, findRow(route)?.advisedPauseSeconds ?? 0)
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
  const seconds = suggestPauseSeconds(route)
  const graceSeconds = pod.spec.terminationGracePeriodSeconds ?? DEFAULT_GRACE_SECONDS
  const hook = `lifecycle: { preStop: { sleep: { seconds: ${seconds} } } }`
  const grace = `terminationGracePeriodSeconds: ${seconds + DEFAULT_GRACE_SECONDS}`
  const andGrace = graceSeconds > seconds ? '' : `, and set ${grace}`
  const server = findServer(pod, route?.port)
  if (server?.lifecycle?.preStop === undefined) {
    const hasOtherHook = pod.spec.containers.some(({ lifecycle }) => lifecycle?.preStop)
    const subject = hasOtherHook ? `Container ${server?.name} of ${name}` : name
    const problem = `${subject} has no preStop hook, so it was stopped while requests were still sent to it`
    return appendAdvice(`${problem}. Add ${hook} to ${hasOtherHook ? 'that' : 'its'} container${andGrace}`, route)
  }
  if (route?.targetState !== 'removing') return undefined
  const need = `${findRow(route)?.name} sends it requests for another ${formatDuration(route.removeAfterMs)}`
  const sleepSeconds = estimateSleepSeconds(server)
  if (sleepSeconds * 1_000 <= route.removeAfterMs) {
    const pause = sleepSeconds > 0 ? `pauses for only ${sleepSeconds}s` : 'ends too soon'
    return appendAdvice(`The preStop hook of ${name} ${pause}, but ${need}. Use ${hook}${andGrace}`, route)
  }
  if (graceSeconds * 1_000 > route.removeAfterMs) return undefined
  const longer = `terminationGracePeriodSeconds: ${sleepSeconds + DEFAULT_GRACE_SECONDS}`
  const problem = `The grace period of ${name} cuts its preStop hook off after ${graceSeconds}s, but ${need}`
  return appendAdvice(`${problem}. Set ${longer}`, route)
}

/** @param namespace That of the backend's Service. */
export function describeUnusedPods(route: RouteFailure, namespace: string | undefined): string {
  const problem = `The old pods were removed before ${findRow(route)?.name} used a new one, which no preStop hook prevents`
  const minReady = `minReadySeconds: ${Math.ceil(route.addAfterMs / 1_000) + MARGIN_SECONDS}`
  const cure =
    route.controller === 'alb'
      ? `Give the pods a readiness gate with the label ${READINESS_GATE_LABEL}: enabled on Namespace ${namespace}`
      : `Set ${minReady} on the workload, so that a rollout waits for each new pod`
  return appendAdvice(`${problem}. ${cure}`, route)
}
