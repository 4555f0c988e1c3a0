/** An AWS Application Load Balancer, as the AWS Load Balancer Controller or EKS Auto Mode configures it. */
import { formatObjectId } from '#api/assumptions/assumption'
import type { InformerCaches } from '#protocol/cache'
import type { ApiObject, Service } from '#protocol/objects'
import type { Backend } from '../backends.ts'
import { resolveAlbGatewayCheck, resolveAlbIngressCheck } from '../health-checks/aws.ts'
import { type Candidate, hasLoadBalancer, type IngressRoute, type Objection } from '../ingresses/ingress-route.ts'
import { ALB_GROUP_ORDER } from '../ingresses/order.ts'
import { useNodeTargets } from '../targets/node-targets.ts'
import type { FieldGap } from '../unmodelled/field-rules.ts'
import type { BackendOrigin, ControllerDefinition, RouteKind } from './definition.ts'
import { INGRESS_API, PROXY, type RouteController } from './route-controller.ts'

const ALB_GATE_LABEL = 'elbv2.k8s.aws/pod-readiness-gate-inject'
const AUTO_MODE_GATE_LABEL = 'eks.amazonaws.com/pod-readiness-gate-inject'
const TARGET_TYPE = 'alb.ingress.kubernetes.io/target-type'
const LISTEN_PORTS = 'alb.ingress.kubernetes.io/listen-ports'
const CERTIFICATE = 'alb.ingress.kubernetes.io/certificate-arn'

const ROW: RouteController = {
  ...PROXY,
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
  isCloudLoadBalancer: true,
  failsOpen: true,
}

/** How the AWS Load Balancer Controller and EKS Auto Mode differ, by the controller of a class. */
const VARIANTS: ReadonlyMap<string, Partial<RouteController>> = new Map([
  ['ingress.k8s.aws/alb', { readinessGateLabels: [ALB_GATE_LABEL] }],
  ['gateway.k8s.aws/alb', { readinessGateLabels: [ALB_GATE_LABEL] }],
  ['eks.amazonaws.com/alb', { readinessGateLabels: [AUTO_MODE_GATE_LABEL], defaultTargetType: 'ip' }],
])

export const ALB: ControllerDefinition = {
  row: ROW,
  clues: /(^|-)alb($|-)|^alb\.ingress\.|(aws|amazonaws\.com)\/alb$/,
  findVariant: (clue) => ({ ...ROW, ...VARIANTS.get(clue) }),
  checkIngress: checkAnnotations,
  adaptIngressRoutes(routes) {
    const defaults = routes.filter(({ path }) => path === '')
    return defaults.length < 2 ? routes : routes.map((route) => refuseSecondDefault(route, defaults))
  },
  adaptBackend: chooseTargets,
  resolveIngressCheck: resolveAlbIngressCheck,
  resolveHttpRouteCheck: resolveAlbGatewayCheck,
  findClosingAnnotation(annotations, protocol) {
    const listeners = annotations[LISTEN_PORTS]
    if (listeners !== undefined) return listeners.includes(`"${protocol}"`) ? undefined : LISTEN_PORTS
    // With a certificate, the default listener is HTTPS alone.
    return protocol === 'HTTP' && CERTIFICATE in annotations ? CERTIFICATE : undefined
  },
  describeDefault(kind, { metadata }) {
    // The class, the group or a flag of the controller may set the scheme instead.
    const hasScheme = kind === 'Ingress' && metadata.annotations?.['alb.ingress.kubernetes.io/scheme'] !== undefined
    return hasScheme ? undefined : 'an ALB without a scheme is internal'
  },
  findServiceGap: reportGuessedTargetType,
}

const findTargetType = (route: ApiObject, service: Service | undefined): string | undefined =>
  service?.metadata.annotations?.[TARGET_TYPE] ?? route.metadata.annotations?.[TARGET_TYPE]

/** The type of the targets and the readiness gate decide whether a rollout loses requests. */
function chooseTargets(caches: InformerCaches, backend: Backend, { route, service, port }: BackendOrigin): Backend {
  const { controller } = backend
  // The usual default is `instance`. Without a node port, the route can work only where the platform's default is `ip`.
  const targetType =
    findTargetType(route, service) ?? controller.defaultTargetType ?? (port.nodePort ? 'instance' : 'ip')
  if (targetType === 'instance')
    return useNodeTargets(caches, backend, { service, port, podSetting: `${TARGET_TYPE} to ip` })
  const labels = caches.namespaces?.objects.get(service.metadata.namespace ?? '')?.metadata.labels
  const hasGate = controller.readinessGateLabels?.some((label) => labels?.[label] === 'enabled')
  return hasGate ? { ...backend, controller: { ...controller, hasReadinessGate: true } } : backend
}

/** Reports that `chooseTargets` takes the targets for pods only because instances could not serve the Service. */
function reportGuessedTargetType(
  controller: RouteController,
  kind: RouteKind,
  route: ApiObject,
  service: Service,
): FieldGap | undefined {
  const { type, ports = [] } = service.spec
  const isChosen = (findTargetType(route, service) ?? controller.defaultTargetType) !== undefined
  if (isChosen || type === 'ExternalName' || ports.some(({ nodePort }) => nodePort)) return undefined
  const detail = `taken for ip, because ${formatObjectId('Service', service.metadata)} has no node port`
  if (kind === 'Ingress') return { feature: 'ingress-default', field: `metadata.annotations[${TARGET_TYPE}]`, detail }
  // Behind a Gateway, the controller reads a TargetGroupConfiguration in place of the annotation.
  return { feature: 'ingress-default', field: 'spec.rules', detail: `TargetGroupConfiguration's targetType ${detail}` }
}

function checkAnnotations({ ingress, service, controller }: Candidate): Objection | undefined {
  const order = ingress.metadata.annotations?.[ALB_GROUP_ORDER] ?? '0'
  if (!/^[+-]?\d+$/.test(order) || Math.abs(Number(order)) > 1_000)
    return {
      rule: 'order',
      consequence: 'blocks-ingress',
      reason: `${controller.name} refuses the group.order "${order}"`,
      fix: `set ${ALB_GROUP_ORDER} to an integer from -1000 to 1000`,
    }
  const type = findTargetType(ingress, service)
  if (type === undefined || type === 'ip' || type === 'instance') return undefined
  return {
    rule: 'target-type',
    consequence: 'blocks-ingress',
    reason: `${controller.name} does not know the target type "${type}"`,
    fix: `set ${TARGET_TYPE} to ip or instance, in lower case`,
  }
}

/** `buildListenerDefaultActions` of the AWS Load Balancer Controller. */
function refuseSecondDefault(route: IngressRoute, defaults: readonly IngressRoute[]): IngressRoute {
  const { path, loadBalancer, ingress, controller, routeId, refusal } = route
  if (path !== '' || controller.id !== ROW.id || refusal !== undefined || hasLoadBalancer(ingress)) return route
  const other = defaults.find((each) => each.loadBalancer === loadBalancer && each.ingress !== ingress)
  if (other === undefined) return route
  const objection = {
    rule: 'default-backend',
    consequence: 'blocks-ingress',
    reason: `${controller.name} has only one default, but ${other.routeId} of the same group has a defaultBackend too`,
    fix: 'remove one of them',
  } as const
  return { ...route, refusal: { ...objection, controller: controller.id, object: routeId } }
}
