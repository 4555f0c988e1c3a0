/**
 * Reads the retries that manifests configure: Traefik's Middleware, Envoy Gateway's BackendTrafficPolicy, the `retry`
 * of an HTTPRoute's rule, and Contour's annotations. Each replaces the tries of the route's row in `controllers.ts`.
 */
import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import { matchesLabelSelector } from '#api/selectors/selector'
import type { ApiObject } from '#protocol/objects'
import { GATEWAYS, type HttpRouteRule, type ListObjects, listItems } from '../gateways/gateway-api.ts'
import type { RouteController, StatusRetries } from './route-controller.ts'

const MIDDLEWARES = ['middlewares.traefik.io', 'middlewares.traefik.containo.us']
const TRAFFIC_POLICIES = 'backendtrafficpolicies.gateway.envoyproxy.io'

type Retries = Pick<RouteController, 'tries' | 'resends' | 'statusRetries'>
interface NamedReference {
  readonly name?: string
  readonly namespace?: string
}
interface Middleware extends ApiObject {
  readonly spec?: {
    readonly retry?: { readonly attempts?: number }
    readonly chain?: { readonly middlewares?: readonly NamedReference[] }
  }
}
interface PolicyTarget {
  readonly kind?: string
  readonly name?: string
  readonly sectionName?: string
  readonly matchLabels?: Record<string, string>
}
interface TrafficPolicy extends ApiObject {
  readonly spec?: {
    readonly targetRef?: PolicyTarget
    readonly targetRefs?: readonly PolicyTarget[]
    readonly targetSelectors?: readonly PolicyTarget[]
    readonly mergeType?: string
    readonly retry?: { readonly numRetries?: number; readonly retryOn?: { readonly triggers?: readonly string[] } }
  }
}
interface RuleWithRetries {
  readonly name?: string
  readonly retry?: HttpRouteRule['retry']
  readonly filters?: readonly { readonly extensionRef?: NamedReference & { readonly kind?: string } }[]
}

/** A route with an unknown controller may belong to any of them. */
const mayBe = ({ id }: RouteController, wanted: RouteController['id']): boolean => id === wanted || id === 'unknown'

export function applyIngressRetries(
  list: ListObjects,
  ingress: ApiObject,
  controller: RouteController,
): RouteController {
  const annotations = ingress.metadata.annotations ?? {}
  const middlewares = annotations['traefik.ingress.kubernetes.io/router.middlewares']?.split(',') ?? []
  const names = middlewares.map((name) => name.trim())
  const retries =
    (mayBe(controller, 'traefik') ? findMiddlewareRetries(list, names) : undefined) ??
    (mayBe(controller, 'envoy') ? findContourRetries(ingress) : undefined)
  return retries ? { ...controller, ...retries } : controller
}

/** @param gateway The route's parent as `namespace/name`. */
export function applyHttpRouteRetries(
  list: ListObjects,
  { route, rule, gateway }: { readonly route: ApiObject; readonly rule: HttpRouteRule; readonly gateway: string },
  controller: RouteController,
): RouteController {
  const { name, retry, filters } = rule as RuleWithRetries
  const { defaultRetries = 1 } = controller.httpRouteRules
  // The specification asks for retries after a disconnect or a reset too. `attempts` leaves out the first try.
  if (retry) return { ...controller, tries: 1 + toCount(retry.attempts, defaultRetries), resends: true }
  const names = listItems(filters).flatMap(({ extensionRef }) =>
    extensionRef?.kind === 'Middleware' ? qualify(extensionRef, route) : [],
  )
  const retries =
    (mayBe(controller, 'traefik') ? findMiddlewareRetries(list, names) : undefined) ??
    (mayBe(controller, 'envoy') ? findPolicyRetries(list, route, name, gateway) : undefined)
  return retries ? { ...controller, ...retries } : controller
}

/** Reports a pod's answer that the real controller would not pass on, because it would try the request again. */
export function detectStatusRetry({ statusRetries }: RouteController, status?: number): SimulationGapOccurrence[] {
  if (statusRetries === undefined || !new RegExp(statusRetries.pattern).test(String(status))) return []
  return [{ ...statusRetries.origin, feature: 'ingress-feature', detail: `a retry after the status ${status}` }]
}

/** A placeholder CRD validates nothing. */
const toCount = (value: unknown, fallback: number): number =>
  Number.isInteger(Number(value ?? Number.NaN)) ? Math.max(0, Number(value)) : fallback

/** Returns Traefik's name for a Middleware, such as `shop-retry@kubernetescrd`. */
const qualify = ({ name = '', namespace }: NamedReference, referrer: ApiObject): string =>
  name.includes('@') ? name : `${namespace ?? referrer.metadata.namespace}-${name}@kubernetescrd`

/** Traefik repeats a request only if no connection was made. Its `attempts` include the first try. */
function findMiddlewareRetries(list: ListObjects, names: readonly string[]): Retries | undefined {
  // Iterating over a Set also visits the members of chains that are added meanwhile, and each only once.
  const reached = new Set(names)
  for (const name of reached) {
    const middlewares = MIDDLEWARES.flatMap((resource) => list(resource)) as Middleware[]
    const middleware = middlewares.find((each) => qualify({ name: each.metadata.name ?? '' }, each) === name)
    if (middleware === undefined) continue
    const { retry, chain } = middleware.spec ?? {}
    if (retry) return { tries: Math.max(1, toCount(retry.attempts, 1)), resends: false }
    for (const member of listItems(chain?.middlewares)) reached.add(qualify(member, middleware))
  }
  return undefined
}

/** The statuses that each value of Envoy's `retry_on` retries. Envoy Gateway's default list of codes has only 503. */
const RETRIED_STATUSES = new Map([
  ['5xx', '5..'],
  ['gateway-error', '50[234]'],
  ['retriable-4xx', '409'],
  ['retriable-status-codes', '503'],
])
const DEFAULT_TRIGGERS = ['connect-failure', 'retriable-status-codes']

/** @param conditions The values of Envoy's `retry_on`. */
function toEnvoyRetries(retryCount: number, conditions: readonly string[], origin: StatusRetries['origin']): Retries {
  const resends = conditions.some((condition) => ['5xx', 'gateway-error', 'reset'].includes(condition))
  const retriesConnections = resends || conditions.some((each) => /^(connect-failure|reset-before-request)$/.test(each))
  const pattern = conditions.flatMap((condition) => RETRIED_STATUSES.get(condition) ?? []).join('|')
  const retriesStatuses = retryCount > 0 && pattern !== ''
  return {
    tries: retriesConnections ? 1 + retryCount : 1,
    resends,
    ...(retriesStatuses && { statusRetries: { pattern, origin } }),
  }
}

/** Contour takes `num-retries: 0` for its default of one retry, and -1 for none. */
function findContourRetries({ metadata }: ApiObject): Retries | undefined {
  const { annotations = {} } = metadata
  const origin = {
    object: formatObjectId('Ingress', metadata),
    field: 'metadata.annotations[projectcontour.io/retry-on]',
  }
  const conditions = annotations['projectcontour.io/retry-on']?.split(',').map((condition) => condition.trim())
  const count = annotations['projectcontour.io/num-retries']
  return conditions && toEnvoyRetries(count === '-1' ? 0 : toCount(count, 1) || 1, conditions, origin)
}

/** The policy of a route replaces that of its Gateway, unless it has a `mergeType`. */
function findPolicyRetries(
  list: ListObjects,
  route: ApiObject,
  ruleName: string | undefined,
  gatewayKey: string,
): Retries | undefined {
  const [namespace = '', name = ''] = gatewayKey.split('/')
  const gateway = list(GATEWAYS).find(({ metadata }) => metadata.namespace === namespace && metadata.name === name)
  const ofRoute = findPolicy(list, 'HTTPRoute', route.metadata, ruleName)
  const ofGateway = findPolicy(list, 'Gateway', gateway?.metadata ?? { namespace, name })
  const inherits = ofRoute === undefined || ofRoute.spec?.mergeType !== undefined
  const policy = !ofRoute?.spec?.retry && inherits ? ofGateway : ofRoute
  const retry = policy?.spec?.retry
  if (policy === undefined || !retry) return undefined
  const origin = { object: formatObjectId('BackendTrafficPolicy', policy.metadata), field: 'spec.retry' }
  const triggers = retry.retryOn?.triggers
  return toEnvoyRetries(toCount(retry.numRetries, 2), Array.isArray(triggers) ? triggers : DEFAULT_TRIGGERS, origin)
}

function findPolicy(
  list: ListObjects,
  kind: 'HTTPRoute' | 'Gateway',
  { name, namespace, labels = {} }: ApiObject['metadata'],
  ruleName?: string,
): TrafficPolicy | undefined {
  const coversRule = ({ sectionName }: PolicyTarget) => kind === 'Gateway' || (sectionName ?? ruleName) === ruleName
  const isNamed = (target: PolicyTarget) => target.kind === kind && target.name === name && coversRule(target)
  const isSelected = (target: PolicyTarget) => target.kind === kind && matchesLabelSelector(target, labels)
  return (list(TRAFFIC_POLICIES) as readonly TrafficPolicy[]).find(({ metadata, spec }) => {
    const references = [...listItems(spec?.targetRefs), spec?.targetRef ?? {}]
    return (
      metadata.namespace === namespace &&
      (references.some(isNamed) || listItems(spec?.targetSelectors).some(isSelected))
    )
  })
}
