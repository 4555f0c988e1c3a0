/** Applies the retries that manifests configure, in an HTTPRoute's rule or in a controller's own way, to a route's row. */

import type { SimulationGapOccurrence } from '#api/assumptions/assumption'
import type { ApiObject } from '#protocol/objects'
import type { ListObjects } from '../gateways/gateway-api.ts'
import { type AttachedRule, toCount } from './definition.ts'
import { getHooks } from './index.ts'
import type { RouteController } from './route-controller.ts'

export function applyIngressRetries(
  list: ListObjects,
  ingress: ApiObject,
  controller: RouteController,
): RouteController {
  const retries = getHooks(controller).findIngressRetries?.(list, ingress)
  return retries ? { ...controller, ...retries } : controller
}

export function applyHttpRouteRetries(
  list: ListObjects,
  attached: AttachedRule,
  controller: RouteController,
): RouteController {
  const { retry } = attached.rule
  const { defaultRetries = 1 } = controller.httpRouteRules
  // The specification asks for retries after a disconnect or a reset too. `attempts` leaves out the first try.
  if (retry) return { ...controller, tries: 1 + toCount(retry.attempts, defaultRetries), resends: true }
  const retries = getHooks(controller).findRuleRetries?.(list, attached)
  return retries ? { ...controller, ...retries } : controller
}

/** Reports a pod's answer that the real controller would not pass on, because it would try the request again. */
export function detectStatusRetry({ statusRetries }: RouteController, status?: number): SimulationGapOccurrence[] {
  if (statusRetries === undefined || !new RegExp(statusRetries.pattern).test(String(status))) return []
  return [{ ...statusRetries.origin, feature: 'ingress-feature', detail: `a retry after the status ${status}` }]
}
