/** What the file of a controller exports. A difference between controllers is a field of the row, or else a hook. */
import type { InformerCaches } from '#protocol/cache'
import type { ApiObject, core, Service } from '#protocol/objects'
import type { Backend } from '../backends.ts'
import type { HttpRoute, HttpRouteRule, ListObjects } from '../gateways/gateway-api.ts'
import type { CheckedBackend, ResolvedHealthCheck } from '../health-checks/settings.ts'
import type { Candidate, IngressRoute, Objection } from '../ingresses/ingress-route.ts'
import type { RoutedRequest } from '../request.ts'
import type { FieldGap } from '../unmodelled/field-rules.ts'
import type { RouteController } from './route-controller.ts'

export interface ControllerDefinition extends ControllerHooks {
  readonly row: RouteController
  /** Matches the controller's name, the usual names of its classes, and the keys of its annotations. */
  readonly clues: RegExp
  /** Returns the row of the implementation that a clue names, if there are several. */
  readonly findVariant?: (clue: string) => RouteController | undefined
}

export interface ControllerHooks {
  /** Finds the controller's own reason not to serve a rule. It comes before those of the row. */
  readonly checkIngress?: (candidate: Candidate) => Objection | undefined
  /** Applies what one Ingress does to another. It gets the rules of all controllers. */
  readonly adaptIngressRoutes?: (routes: readonly IngressRoute[]) => readonly IngressRoute[]
  /** Chooses the targets for a port of a Service that has endpoints. */
  readonly adaptBackend?: (caches: InformerCaches, backend: Backend, origin: BackendOrigin) => Backend
  readonly findIngressRetries?: (list: ListObjects, ingress: ApiObject) => Retries | undefined
  readonly findRuleRetries?: (list: ListObjects, attached: AttachedRule) => Retries | undefined
  readonly resolveIngressCheck?: (checked: CheckedBackend) => ResolvedHealthCheck
  readonly resolveHttpRouteCheck?: (checked: CheckedBackend) => ResolvedHealthCheck
  /** Returns the status of a request for which the backend has no target. Default 503. */
  readonly getNoTargetStatus?: (backend: Backend) => 502 | 503
  /** Returns the key of the annotation that turns a protocol off for an Ingress. */
  readonly findClosingAnnotation?: (
    annotations: Readonly<Record<string, string>>,
    protocol: RoutedRequest['protocol'],
  ) => string | undefined
  /** Names a setting that is not simulated, and by which a real controller may match more paths. */
  readonly findIgnoredPathSetting?: (route: IngressRoute) => string | undefined
  /** Describes a rule that the simulator serves, and the controller's admission webhook refuses. */
  readonly describeRejectedRule?: (route: IngressRoute) => string | undefined
  /** Describes a default of the controller that applies to the route, and is not simulated. */
  readonly describeDefault?: (kind: RouteKind, route: ApiObject) => string | undefined
  readonly listHttpRouteGaps?: (route: HttpRoute) => FieldGap[]
  /** Reports what `adaptBackend` assumes about a Service of the route. */
  readonly findServiceGap?: (
    controller: RouteController,
    kind: RouteKind,
    route: ApiObject,
    service: Service,
  ) => FieldGap | undefined
}

export type RouteKind = 'Ingress' | 'HTTPRoute'
export type Retries = Pick<RouteController, 'tries' | 'resends' | 'statusRetries'>

export interface BackendOrigin {
  readonly kind: RouteKind
  readonly route: ApiObject
  readonly service: Service
  readonly port: core.ServicePort
}

export interface AttachedRule {
  readonly route: ApiObject
  readonly rule: HttpRouteRule & { readonly name?: string }
  /** The route's parent as `namespace/name`. */
  readonly gateway: string
}

/** A placeholder CRD validates nothing. */
export const toCount = (value: unknown, fallback: number): number =>
  Number.isInteger(Number(value ?? Number.NaN)) ? Math.max(0, Number(value)) : fallback
