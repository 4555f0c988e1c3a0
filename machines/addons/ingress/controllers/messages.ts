/** Says how a route's controller behaves: in the assumption `ingress-class`, and in the reason of a failed request. */
import { formatDuration } from '#base/time/duration'
import type { FailureCause, RouteFailure } from '#protocol/packet'
import { ROUTE_CONTROLLERS } from './index.ts'
import type { RouteController } from './route-controller.ts'

type DelayName = 'addAfterMs' | 'removeAfterMs'

/** For example `8s (an assumed delay)`. */
function formatDelay(controller: RouteController, name: DelayName): string {
  const row = ROUTE_CONTROLLERS[controller.id]
  const delay = formatDuration(controller[name])
  if (controller[name] !== row[name]) return `${delay} (as the option ingress says)`
  return row.evidence === 'assumed' ? `${delay} (an assumed delay)` : delay
}

export const describeAddDelay = (controller: RouteController): string =>
  `uses a new pod only after ${formatDelay(controller, 'addAfterMs')}`
export const describeRemoveDelay = (controller: RouteController): string =>
  `uses a removed pod for another ${formatDelay(controller, 'removeAfterMs')}`
const describeTries = ({ tries }: RouteController): string =>
  tries === 1 ? 'does not retry' : `makes up to ${tries} tries`

const describeIgnoredFields = ({ ignoredRuleFields = [] }: RouteController): string =>
  `ignores the ${ignoredRuleFields.join(' and ')} of an HTTPRoute's rule`

/** Says what a controller makes of the `timeouts` and `retry` that a rule has. Empty if it simply applies them. */
export function describeRuleFields(controller: RouteController, fields: readonly string[]): string {
  const { fieldsSince } = controller.httpRouteRules
  if (controller.ignoredRuleFields !== undefined) return ` (it ${describeIgnoredFields(controller)})`
  if (fieldsSince === undefined || fields.length === 0) return ''
  return ` (assumed version ${fieldsSince} or later, because older ones ignore the ${fields.join(' and ')} of a rule)`
}

/** For example `taken for Traefik, which uses a removed pod for another 2s, and does not retry`. */
export function describeController(controller: RouteController): string {
  const { name, addAfterMs, removeAfterMs, advice } = controller
  const mayHaveGate = controller.hasReadinessGate || controller.readinessGateLabels !== undefined
  const exception = mayHaveGate ? ' unless a readiness gate makes a rollout wait for it' : ''
  const traits = [
    ...(addAfterMs > 0 ? [describeAddDelay(controller) + exception] : []),
    ...(removeAfterMs > 0 ? [describeRemoveDelay(controller)] : []),
  ]
  const delays = traits.length > 0 ? `${traits.join(', ')}, and ` : ''
  return `taken for ${name}, which ${delays}by default ${describeTries(controller)}${advice ? `. ${advice}` : ''}`
}

/**
 * Adds to the cause of a failure what the controller had to do with it.
 *
 * @param responseTimeoutMs Set if the controller gave up waiting for a response after this time.
 */
export function blameController(
  cause: FailureCause,
  controller: RouteController,
  target: Pick<RouteFailure, 'targetState' | 'port'>,
  responseTimeoutMs?: number,
): FailureCause {
  const { id, name, addAfterMs, removeAfterMs, hasReadinessGate, readinessGateLabels } = controller
  // A server that waits for a dependency is no matter of its proxy.
  if (cause.dependency !== undefined) return cause
  // The built-in controller forgives most, so only its delays can be to blame.
  if (controller.isBuiltIn && target.targetState === 'in-use') return cause
  const traits: Record<RouteFailure['targetState'], string> = {
    adding: describeAddDelay(controller),
    'in-use': describeTries(controller),
    removing: `${describeRemoveDelay(controller)}, and ${describeTries(controller)}`,
  }
  const trait =
    responseTimeoutMs === undefined
      ? traits[target.targetState]
      : `by default waits only ${formatDuration(responseTimeoutMs)} for a response`
  const blame = controller.isUnknown
    ? `the simulator does not know the route's controller, and assumed one that ${trait}; name yours with an option such as ingress: { controller: 'ingress-nginx' }`
    : `the simulator took the route's controller for ${name}, which ${trait}`
  const ignored = controller.ignoredRuleFields ? `, and ${describeIgnoredFields(controller)}` : ''
  const gate = hasReadinessGate ? { hasReadinessGate } : readinessGateLabels && { readinessGateLabels }
  return {
    ...cause,
    reason: `${cause.reason}; ${blame}${ignored}`,
    route: { controller: id, addAfterMs, removeAfterMs, ...gate, ...target },
  }
}
