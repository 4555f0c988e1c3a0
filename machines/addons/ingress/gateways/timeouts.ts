/** Reads the `timeouts` of an HTTPRoute's rule (`HTTPRouteTimeouts` of the Gateway API). */
import { formatObjectId } from '#api/assumptions/assumption'
import { formatDuration, parseDuration } from '#base/time/duration'
import type { FailureCause } from '#protocol/packet'
import type { RouteController, RuleTimeouts } from '../controllers/route-controller.ts'
import type { HttpRoute, HttpRouteRule } from './gateway-api.ts'

/** Parses a duration of the Gateway API (GEP-2257) to milliseconds. Returns undefined for any other value. */
export const parseTimeout = (value: unknown): number | undefined =>
  /^(\d{1,5}(h|m|s|ms)){1,4}$/.test(String(value)) ? parseDuration(String(value)) : undefined

/** Either timeout replaces the controller's own limit for a response. `0s` means that there is no limit. */
export function applyRuleTimeouts(
  controller: RouteController,
  route: HttpRoute,
  { timeouts }: HttpRouteRule,
  ruleIndex: number,
): RouteController {
  const requestMs = parseTimeout(timeouts?.request)
  const backendRequestMs = parseTimeout(timeouts?.backendRequest)
  if (requestMs === undefined && backendRequestMs === undefined) return controller
  const origin = { object: formatObjectId('HTTPRoute', route.metadata), field: `spec.rules[${ruleIndex}].timeouts` }
  const limits = { requestMs: requestMs || undefined, backendRequestMs: backendRequestMs || undefined }
  const hasLimit = (limits.requestMs ?? limits.backendRequestMs) !== undefined
  return {
    ...controller,
    // A try includes the time that it takes to connect.
    connectTimeoutMs: Math.min(controller.connectTimeoutMs, limits.backendRequestMs ?? Infinity),
    responseTimeoutMs: limits.backendRequestMs,
    ...(hasLimit && { ruleTimeouts: { ...limits, origin } }),
  }
}

/** Adds to the reason why a request was still waiting which timeout has ended it. */
export function blameRuleTimeout(
  cause: FailureCause,
  timeouts: RuleTimeouts,
  name: 'request' | 'backendRequest',
): FailureCause {
  const { object, field } = timeouts.origin
  const limit = formatDuration(timeouts[`${name}Ms`] ?? 0)
  return { ...cause, reason: `${cause.reason}; ${object} allows only ${limit} (${field}.${name})` }
}
