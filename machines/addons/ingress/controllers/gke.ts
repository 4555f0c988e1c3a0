/** The load balancers of GKE, for Ingresses and for Gateways. */
import { type HttpRoute, listItems } from '../gateways/gateway-api.ts'
import { listRules } from '../gateways/http-matches.ts'
import { resolveGkeGatewayCheck, resolveGkeIngressCheck } from '../health-checks/google.ts'
import {
  type Candidate,
  CLASS_ANNOTATION,
  getClassName,
  isIngressRoute,
  type Objection,
} from '../ingresses/ingress-route.ts'
import { useNodeTargets } from '../targets/node-targets.ts'
import { GKE_GATE } from '../targets/readiness-gates.ts'
import type { FieldGap } from '../unmodelled/field-rules.ts'
import type { ControllerDefinition } from './definition.ts'
import { INGRESS_API, PROXY } from './route-controller.ts'

const NEG_ANNOTATION = 'cloud.google.com/neg'

export const GKE: ControllerDefinition = {
  row: {
    ...PROXY,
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
      needsClassAnnotation: true,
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
    sharedGateType: GKE_GATE,
    removeAfterMs: 15_000,
    advice: 'Google advises a preStop pause of 120 seconds, and a grace period of 210 seconds.',
    advisedPauseSeconds: 120,
    advisedGraceSeconds: 210,
    responseTimeoutMs: 30_000,
    webSocketTimeoutMs: 30_000,
    isCloudLoadBalancer: true,
    // Google's front ends connect from 35.191.0.0/16.
    sourceIp: '35.191.0.1',
  },
  clues: /^gce($|-)|^gke-l7|^networking\.gke\.io\/|^kubernetes\.io\/ingress\.(global|regional)-static-ip-name$/,
  checkIngress: checkClass,
  adaptBackend(caches, backend, { kind, service, port }) {
    // GKE writes `{"ingress": true}` only on a Service that lacks the annotation. A Gateway's targets are always pods.
    const setting = service.metadata.annotations?.[NEG_ANNOTATION]
    if (kind !== 'Ingress' || setting === undefined || /"ingress"\s*:\s*true/.test(setting)) return backend
    return useNodeTargets(caches, backend, { service, port, podSetting: `${NEG_ANNOTATION} to {"ingress": true}` })
  },
  resolveIngressCheck: resolveGkeIngressCheck,
  resolveHttpRouteCheck: resolveGkeGatewayCheck,
  // Only the classic load balancer of an external Ingress answers 502.
  getNoTargetStatus: (backend) =>
    isIngressRoute(backend) && getClassName(backend.ingress) !== 'gce-internal' ? 502 : 503,
  listHttpRouteGaps: listPathGaps,
}

/** `IsGCEIngress` of ingress-gce. */
function checkClass({ ingress: { spec, metadata } }: Candidate): Objection | undefined {
  const className = spec?.ingressClassName ?? ''
  const hasAnnotation = metadata.annotations?.[CLASS_ANNOTATION] !== undefined
  if (!className.startsWith('gce') || hasAnnotation) return undefined
  return {
    rule: 'class',
    consequence: 'blocks-ingress',
    reason: `GKE ignores an Ingress that names its class only in ingressClassName`,
    fix: `add the annotation ${CLASS_ANNOTATION}: ${className}`,
  }
}

/** GKE's controller has refused such paths with the error GWCER104 (GoogleCloudPlatform/gke-gateway-api#54, kserve/kserve#5319). */
function listPathGaps(route: HttpRoute): FieldGap[] {
  return listRules(route).flatMap(({ matches }, i) =>
    listItems(matches).flatMap(({ path }, j): FieldGap[] => {
      if (path?.type !== 'RegularExpression') return []
      const field = `spec.rules[${i}].matches[${j}].path.type`
      return [{ feature: 'ingress-feature', field, detail: 'RegularExpression, which a GKE Gateway may refuse' }]
    }),
  )
}
