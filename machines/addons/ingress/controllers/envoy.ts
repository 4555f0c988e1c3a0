/** Envoy Gateway, and Contour and Cilium, which share its ID and its ways to configure retries. */
import { formatObjectId } from '#api/assumptions/assumption'
import { matchesLabelSelector } from '#api/selectors/selector'
import type { ApiObject } from '#protocol/objects'
import { GATEWAYS, type ListObjects, listItems } from '../gateways/gateway-api.ts'
import { type AttachedRule, type ControllerDefinition, type Retries, toCount } from './definition.ts'
import {
  INGRESS_API,
  PROXY,
  type RouteController,
  SKIPS_BROKEN_BACKENDS,
  type StatusRetries,
} from './route-controller.ts'

const TRAFFIC_POLICIES = 'backendtrafficpolicies.gateway.envoyproxy.io'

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

export const ENVOY_PROXY: RouteController = {
  ...PROXY,
  id: 'envoy',
  name: 'an Envoy proxy',
  httpRouteRules: { isolatesListeners: true },
  removeAfterMs: 100,
  connectTimeoutMs: 10_000,
  responseTimeoutMs: 15_000,
  webSocketTimeoutMs: 300_000,
  connectFailureStatus: 503,
  resetStatus: 503,
}

/** `computeIngressRule` in internal/dag, and `routeSorter`. */
const CONTOUR: RouteController = {
  ...ENVOY_PROXY,
  name: 'Contour',
  ingressRules: {
    ...INGRESS_API,
    ...SKIPS_BROKEN_BACKENDS,
    paths: { ...INGRESS_API.paths, ImplementationSpecific: 'regex-or-characters' },
    order: 'regex-first',
    triesOtherHosts: false,
    deeperHosts: 'rejected',
    defaultBackend: 'other-hosts',
    externalNameSetting: 'enableExternalNameService',
  },
  httpRouteRules: { ...ENVOY_PROXY.httpRouteRules, ignoredFields: ['retry'], refusesExternalNames: true },
  connectTimeoutMs: 2_000,
}
/** operator/pkg/model/ingestion/ingress.go, and `SortableRoute`. */
const CILIUM: RouteController = {
  ...ENVOY_PROXY,
  name: 'Cilium',
  ingressRules: {
    ...INGRESS_API,
    paths: { ...INGRESS_API.paths, ImplementationSpecific: 'regex' },
    order: 'regex-first',
    triesOtherHosts: false,
    deeperHosts: 'rejected',
    defaultBackend: 'other-hosts',
    acceptsTargetPort: false,
    externalName: 'fails',
  },
}

export const ENVOY: ControllerDefinition = {
  row: { ...ENVOY_PROXY, httpRouteRules: { ...ENVOY_PROXY.httpRouteRules, defaultRetries: 2 } },
  clues: /envoy|contour|cilium|^eg$/,
  findVariant(clue) {
    if (clue.includes('contour')) return CONTOUR
    return clue.includes('cilium') ? CILIUM : undefined
  },
  findIngressRetries: findContourRetries,
  findRuleRetries: findPolicyRetries,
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
function findContourRetries(_: ListObjects, { metadata }: ApiObject): Retries | undefined {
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
function findPolicyRetries(list: ListObjects, { route, rule, gateway: gatewayKey }: AttachedRule): Retries | undefined {
  const [namespace = '', name = ''] = gatewayKey.split('/')
  const gateway = list(GATEWAYS).find(({ metadata }) => metadata.namespace === namespace && metadata.name === name)
  const ofRoute = findPolicy(list, 'HTTPRoute', route.metadata, rule.name)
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
