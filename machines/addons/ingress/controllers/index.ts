/**
 * The table of controllers. One proxy serves every Ingress and HTTPRoute, and treats each as its own controller would.
 * Controllers differ in which rule they choose for a request, in how soon they notice a change of endpoints, and in
 * whether they try a request again.
 *
 * For example, `findController(['traefik.io/ingress-controller'])` returns Traefik's row, by which a removed pod still
 * gets requests for two seconds, and a request is tried once. So a pod without a `preStop` hook loses requests.
 */
import type { RouteController } from './route-controller.ts'
import type { IngressRules } from './routing-rules.ts'

const ALB_GATE_LABEL = 'elbv2.k8s.aws/pod-readiness-gate-inject'
const AUTO_MODE_GATE_LABEL = 'eks.amazonaws.com/pod-readiness-gate-inject'

/** What the Ingress API specifies. Where it leaves a choice, the more forgiving one. */
const INGRESS_API: IngressRules = {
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
const SKIPS_BROKEN_BACKENDS = {
  acceptsTargetPort: false,
  missingService: 'skipped',
  missingPort: 'skipped',
  externalName: 'skipped',
} as const

/** Of the proxies that run in a cluster, Traefik forgives least, so an unknown one has its delays and timeouts. */
const PROXY: RouteController = {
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
const ENVOY: RouteController = {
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
const CLOUD_LOAD_BALANCER = { ...PROXY, isCloudLoadBalancer: true } as const

export const ROUTE_CONTROLLERS: Readonly<Record<RouteController['id'], RouteController>> = {
  'ingress-nginx': {
    ...PROXY,
    id: 'ingress-nginx',
    name: 'ingress-nginx',
    ingressRules: {
      ...INGRESS_API,
      paths: { ...INGRESS_API.paths, ImplementationSpecific: 'characters' },
      triesOtherHosts: false,
      redirectsToSlash: true,
      acceptsTargetPort: true,
    },
    // Each worker reads the endpoints once a second (`BACKENDS_SYNC_INTERVAL` in balancer.lua). This is the mean wait.
    addAfterMs: 500,
    removeAfterMs: 500,
    evidence: 'source',
    tries: 3,
    resends: true,
    connectTimeoutMs: 5_000,
    responseTimeoutMs: 60_000,
    webSocketTimeoutMs: 60_000,
  },
  traefik: {
    ...PROXY,
    id: 'traefik',
    name: 'Traefik',
    // `loadRouter` and `loadService` in pkg/provider/kubernetes/ingress.
    ingressRules: {
      ...INGRESS_API,
      ...SKIPS_BROKEN_BACKENDS,
      paths: { Exact: 'exact', Prefix: 'characters', ImplementationSpecific: 'characters' },
      order: 'longest-rule',
      defaultBackend: 'without-rules',
      externalNameSetting: 'allowExternalNameServices',
    },
    httpRouteRules: { fieldsSince: '3.8', refusesExternalNames: true, searchesRegexes: true },
    evidence: 'recorded',
  },
  unknown: PROXY,
  openshift: {
    ...PROXY,
    id: 'openshift',
    name: "OpenShift's router",
    // pkg/route/ingress of the route-controller-manager, which turns each path into a Route.
    ingressRules: {
      ...INGRESS_API,
      ...SKIPS_BROKEN_BACKENDS,
      paths: { Prefix: 'elements', ImplementationSpecific: 'elements' },
      needsHost: true,
      defaultBackend: 'ignored',
      externalName: 'fails',
      unroutedStatus: 503,
    },
    removeAfterMs: 5_000,
    evidence: 'source',
    tries: 4,
    turnaroundMs: 1_000,
    connectTimeoutMs: 5_000,
    responseTimeoutMs: 30_000,
    webSocketTimeoutMs: 3_600_000,
    connectFailureStatus: 503,
  },
  istio: {
    ...ENVOY,
    id: 'istio',
    name: 'Istio',
    // `convertIngressRule` and `createFallbackStringMatch` in pilot/pkg/config/kube/ingress.
    ingressRules: {
      ...INGRESS_API,
      paths: { ...INGRESS_API.paths, ImplementationSpecific: 'final-wildcard-elements' },
      triesOtherHosts: false,
      deeperHosts: 'match',
      defaultBackend: 'ignored',
      acceptsTargetPort: false,
    },
    evidence: 'source',
    tries: 3,
    responseTimeoutMs: undefined,
    webSocketTimeoutMs: undefined,
  },
  envoy: { ...ENVOY, httpRouteRules: { ...ENVOY.httpRouteRules, defaultRetries: 2 } },
  alb: {
    ...CLOUD_LOAD_BALANCER,
    id: 'alb',
    name: 'an AWS ALB',
    // pkg/ingress/model_build_listener_rules.go.
    ingressRules: {
      ...INGRESS_API,
      paths: { ...INGRESS_API.paths, ImplementationSpecific: 'wildcards' },
      invalidPaths: { Exact: '[*?]', Prefix: '[*?]' },
      order: 'alb-group',
      separates: 'groups',
      deeperHosts: 'match',
      defaultBackend: 'all-hosts',
      acceptsTargetPort: false,
      missingPort: 'blocks-ingress',
      externalName: 'fails',
    },
    httpRouteRules: { ignoredFields: ['timeouts', 'retry'], refusesExternalNames: true },
    addAfterMs: 15_000,
    // Only the controller of the class tells which of AWS's two implementations runs.
    readinessGateLabels: [ALB_GATE_LABEL, AUTO_MODE_GATE_LABEL],
    removeAfterMs: 8_000,
    advice: 'AWS advises a readiness gate, and a preStop pause such as 10 seconds.',
    advisedPauseSeconds: 10,
    connectTimeoutMs: 10_000,
    responseTimeoutMs: 60_000,
    webSocketTimeoutMs: 60_000,
  },
  gke: {
    ...CLOUD_LOAD_BALANCER,
    id: 'gke',
    name: 'a GKE load balancer',
    // `TranslateIngress` of ingress-gce. A URL map allows `*` only at the end, after a slash.
    ingressRules: {
      ...INGRESS_API,
      paths: { ...INGRESS_API.paths, ImplementationSpecific: 'final-wildcard' },
      invalidPaths: { Exact: '[*?]', Prefix: '[*?]', ImplementationSpecific: '[^/]\\*|\\*.|\\?' },
      triesOtherHosts: false,
      deeperHosts: 'match',
      replacesRepeatedHosts: true,
      separates: 'ingresses',
      defaultBackend: 'all-hosts',
      acceptsTargetPort: false,
      missingService: 'blocks-ingress',
      missingPort: 'blocks-ingress',
      externalName: 'blocks-ingress',
    },
    httpRouteRules: { refusesExternalNames: true },
    // A new pod must pass a health check, whose default period this is.
    addAfterMs: 15_000,
    hasReadinessGate: true,
    removeAfterMs: 15_000,
    advice: 'Google advises a preStop pause of 120 seconds, and a grace period of 210 seconds.',
    advisedPauseSeconds: 120,
    advisedGraceSeconds: 210,
    responseTimeoutMs: 30_000,
    webSocketTimeoutMs: 30_000,
  },
  'application-gateway': {
    ...CLOUD_LOAD_BALANCER,
    id: 'application-gateway',
    name: 'Azure Application Gateway',
    // pkg/appgw/requestroutingrules.go. A request without a rule goes to an empty pool of backends.
    ingressRules: {
      ...INGRESS_API,
      paths: { Exact: 'exact', Prefix: 'characters', ImplementationSpecific: 'final-wildcard' },
      invalidPaths: { Exact: '\\*.|\\?', Prefix: '\\*.|\\?', ImplementationSpecific: '\\*.|\\?' },
      hasAzurePaths: true,
      order: 'listed',
      triesOtherHosts: false,
      deeperHosts: 'match',
      acceptsTargetPort: true,
      externalName: 'fails',
      unroutedStatus: 502,
    },
    addAfterMs: 30_000,
    removeAfterMs: 30_000,
    advice: 'Microsoft advises a preStop pause of 90 seconds, and a longer grace period.',
    advisedPauseSeconds: 90,
    responseTimeoutMs: 30_000,
    webSocketTimeoutMs: 30_000,
  },
}

/** `computeIngressRule` in internal/dag, and `routeSorter`. */
const CONTOUR: RouteController = {
  ...ENVOY,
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
  httpRouteRules: { ...ENVOY.httpRouteRules, ignoredFields: ['retry'], refusesExternalNames: true },
  connectTimeoutMs: 2_000,
}
/** operator/pkg/model/ingestion/ingress.go, and `SortableRoute`. */
const CILIUM: RouteController = {
  ...ENVOY,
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

/** Each pattern matches a controller's name, the usual names of its classes, and the keys of its annotations. */
const CLUE_PATTERNS: readonly (readonly [RouteController['id'], RegExp])[] = [
  // These have no row, but resemble one: F5's NGINX, the "ALBs" of Azure and Alibaba, and Kong.
  ['unknown', /nginx\.(org|com)\/|^nginx-plus|azure-alb|alb\.networking\.azure|alibabacloud|konghq\.com\/.*controller/],
  // AKS's add-on for application routing runs ingress-nginx.
  ['ingress-nginx', /nginx|approuting\.kubernetes\.azure\.com/],
  ['alb', /(^|-)alb($|-)|^alb\.ingress\.|(aws|amazonaws\.com)\/alb$/],
  ['traefik', /traefik/],
  ['openshift', /^openshift-default$|ingress-to-route$|router?\.openshift\.io\//],
  ['istio', /istio|^openshift\.io\/gateway-controller/],
  ['envoy', /envoy|contour|cilium|^eg$/],
  ['gke', /^gce($|-)|^gke-l7|^networking\.gke\.io\/|^kubernetes\.io\/ingress\.(global|regional)-static-ip-name$/],
  ['application-gateway', /azure.application-gateway|^appgw\./],
]

/** How the AWS Load Balancer Controller and EKS Auto Mode differ, by the controller of a class. */
const ALB_VARIANTS: ReadonlyMap<string | undefined, Partial<RouteController>> = new Map([
  ['ingress.k8s.aws/alb', { readinessGateLabels: [ALB_GATE_LABEL] }],
  ['gateway.k8s.aws/alb', { readinessGateLabels: [ALB_GATE_LABEL] }],
  ['eks.amazonaws.com/alb', { readinessGateLabels: [AUTO_MODE_GATE_LABEL], defaultTargetType: 'ip' }],
])

/**
 * Returns the controller that the first telling clue names.
 *
 * @param clues The controller of a class, the name of the class, and the keys of annotations, in this order.
 */
export function findController(clues: readonly (string | undefined)[]): RouteController | undefined {
  for (const clue of clues) {
    const [id] = CLUE_PATTERNS.find(([, pattern]) => pattern.test(clue ?? '')) ?? []
    if (id === 'envoy' && clue?.includes('contour')) return CONTOUR
    if (id === 'envoy' && clue?.includes('cilium')) return CILIUM
    if (id !== undefined) return { ...ROUTE_CONTROLLERS[id], ...ALB_VARIANTS.get(clue) }
  }
  return undefined
}
