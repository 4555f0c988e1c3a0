/** The row of a controller. Rows are plain data, because the proxy keeps them in its context. */
import type { HttpRouteRules, IngressRules } from './routing-rules.ts'

/** The names of the rows, which the option `ingress.controller` takes. */
export const ROUTE_CONTROLLER_IDS = [
  'ingress-nginx',
  'traefik',
  'openshift',
  'istio',
  'envoy',
  'alb',
  'gke',
  'application-gateway',
] as const
export type RouteControllerId = (typeof ROUTE_CONTROLLER_IDS)[number]

/** How a controller treats the requests of a route. */
export interface RouteController {
  readonly id: RouteControllerId | 'unknown'
  /** The name in a sentence, such as "an AWS ALB". */
  readonly name: string
  readonly ingressRules: IngressRules
  readonly httpRouteRules: HttpRouteRules
  /** How long a new endpoint gets no requests. */
  readonly addAfterMs: number
  /** Whether the pods have a readiness gate, which makes a rollout wait until the controller uses a new pod. */
  readonly hasReadinessGate?: true
  /** The condition of that gate, if all Services share one. */
  readonly sharedGateType?: string
  /** Each of these labels, set to `enabled` on a namespace, gives its pods that gate. */
  readonly readinessGateLabels?: readonly string[]
  /** The type of an ALB's targets without an annotation, if it does not depend on the Service. */
  readonly defaultTargetType?: 'ip'
  /** How long a removed endpoint still gets requests. */
  readonly removeAfterMs: number
  /** Where the delays come from. A message about a delay that is `assumed` says so. */
  readonly evidence: 'recorded' | 'source' | 'assumed'
  /** What the vendor advises for a rollout that loses no request, as a sentence. */
  readonly advice?: string
  /** The preStop pause of that advice. */
  readonly advisedPauseSeconds?: number
  /** The grace period of that advice. */
  readonly advisedGraceSeconds?: number
  /** The greatest number of endpoints that one request is sent to. */
  readonly tries: number
  /** Whether an idempotent request is tried again even after a server has got it. */
  readonly resends: boolean
  /** Set if the manifests ask for a retry after a pod has answered with an error status, which is not simulated. */
  readonly statusRetries?: StatusRetries
  /** If set, a controller that has tried every endpoint tries again, and waits this long after a refusal. */
  readonly turnaroundMs?: number
  readonly connectTimeoutMs: number
  /** How long the controller waits for a response. Undefined if it waits for ever. */
  readonly responseTimeoutMs: number | undefined
  /** How long a WebSocket may be silent. Undefined if there is no limit. Another stream has `responseTimeoutMs`. */
  readonly webSocketTimeoutMs: number | undefined
  /** Set for a rule of an HTTPRoute whose `timeouts` have a limit. */
  readonly ruleTimeouts?: RuleTimeouts
  /** Set for a rule of an HTTPRoute that has fields which the controller does not implement. */
  readonly ignoredRuleFields?: readonly string[]
  /** The status if no connection could be made. Without it, a refusal gets 502, and a timeout 504. */
  readonly connectFailureStatus?: 503
  /** The status if a server closes the connection without a response. Default 502. */
  readonly resetStatus?: 503
  /** Whether the proxy is a load balancer of the cloud, and so runs on no node. */
  readonly isCloudLoadBalancer: boolean
  /** The address from which the load balancer connects, if it is outside the cluster's network. */
  readonly sourceIp?: string
  /** Set if all registered targets get requests while none is healthy. */
  readonly failsOpen?: true
  /** Set if each pod's health check follows that pod's own probes. */
  readonly checksEachPod?: true
  /** Set for the controller that the option `ingress` installs. It forgives most, and has no Gateway API. */
  readonly isBuiltIn?: true
  readonly isUnknown?: true
}

export interface StatusRetries {
  /** A regular expression for the statuses. */
  readonly pattern: string
  /** Where the manifests ask for the retries. */
  readonly origin: { readonly object: string; readonly field: string }
}

export interface RuleTimeouts {
  /** The limit for all tries together. */
  readonly requestMs: number | undefined
  /** The limit for each try. */
  readonly backendRequestMs: number | undefined
  /** Where the manifests set the limits. */
  readonly origin: { readonly object: string; readonly field: string }
}

/** What the cluster's options say about routes. An annotation of the proxy's namespace holds them as JSON. */
export interface RouteSettings extends Partial<Pick<RouteController, 'addAfterMs' | 'removeAfterMs' | 'tries'>> {
  /** The controller of every route. */
  readonly controller?: RouteControllerId
  /** The cloud's controller for an Ingress that names none. */
  readonly defaultController?: RouteControllerId
  /** The GatewayClasses of the cluster option, which have no objects. */
  readonly gatewayClasses?: readonly { readonly name: string; readonly controller?: string }[]
}
export const ROUTE_SETTINGS_ANNOTATION = 'orrery.dev/route-settings'

/** What the Ingress API specifies. Where it leaves a choice, the more forgiving one. */
export const INGRESS_API: IngressRules = {
  paths: { Exact: 'exact', Prefix: 'elements', ImplementationSpecific: 'guess' },
  order: 'longest-path',
  triesOtherHosts: true,
  deeperHosts: 'pass',
  defaultBackend: 'own-hosts',
  acceptsTargetPort: 'assumed',
  missingService: 'fails',
  missingPort: 'fails',
  externalName: 'served',
  unroutedStatus: 404,
}
export const SKIPS_BROKEN_BACKENDS = {
  acceptsTargetPort: false,
  missingService: 'skipped',
  missingPort: 'skipped',
  externalName: 'skipped',
} as const

/** Of the proxies that run in a cluster, Traefik forgives least, so an unknown one has its delays and timeouts. */
export const PROXY: RouteController = {
  id: 'unknown',
  name: 'an unknown controller',
  ingressRules: INGRESS_API,
  httpRouteRules: {},
  addAfterMs: 0,
  removeAfterMs: 2_000,
  evidence: 'assumed',
  tries: 1,
  resends: false,
  connectTimeoutMs: 30_000,
  responseTimeoutMs: undefined,
  webSocketTimeoutMs: undefined,
  isCloudLoadBalancer: false,
}

export const hasDelay = ({ addAfterMs, removeAfterMs }: RouteController): boolean => addAfterMs + removeAfterMs > 0
