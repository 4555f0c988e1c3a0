import type { SimulationGapOccurrence } from '#api/assumptions/assumption'
import type { ApiObject, networking, Service } from '#protocol/objects'
import type { RouteRuleFailure } from '#protocol/packet'
import { APPLICATION_LOAD_BALANCER_IP } from '#protocol/router'
import type { Backend } from '../backends.ts'
import type { RouteController } from '../controllers/route-controller.ts'
import type { Consequence } from '../controllers/routing-rules.ts'
import type { PathMatcher } from './paths.ts'

export const INGRESSES = 'ingresses.networking.k8s.io'
export type Ingress = ApiObject & Pick<networking.Ingress, 'spec' | 'status'>

export const CLASS_ANNOTATION = 'kubernetes.io/ingress.class'

export const getClassName = ({ spec, metadata }: Ingress): string | undefined =>
  spec?.ingressClassName ?? metadata.annotations?.[CLASS_ANNOTATION]

/** One path of an Ingress, or its default backend for one host. */
export interface IngressRule {
  readonly ingress: Ingress
  /** Empty for any host. */
  readonly host: string
  /** Empty for a default backend. */
  readonly path: string
  readonly pathType: string
  /** The position of the entry in `spec.rules`. */
  readonly ruleIndex: number
}

/** Why a controller does not serve a rule. */
export interface Refusal extends RouteRuleFailure {
  readonly consequence: Consequence
}

export type Objection = Omit<Refusal, 'controller' | 'object'>

/** A rule that its controller may refuse. */
export interface Candidate extends IngressRule {
  readonly controller: RouteController
  /** Undefined if the backend is no Service. */
  readonly backend: networking.IngressServiceBackend | undefined
  readonly service: Service | undefined
}

/** A rule as its controller reads it. */
export interface IngressRoute extends IngressRule, Backend {
  readonly matcher: PathMatcher
  readonly rewriteTarget?: string | undefined
  readonly refusal?: Refusal
  /** Names the load balancer that has the rule, if its controller creates several. */
  readonly loadBalancer: string | undefined
  readonly assumptions: readonly SimulationGapOccurrence[]
}

export const isIngressRoute = (backend: Backend): backend is IngressRoute => 'ingress' in backend

/** Whether the rule takes the requests that it matches, if only to fail them. */
export const isActive = ({ refusal }: IngressRoute): boolean => refusal === undefined || refusal.consequence === 'fails'

export const hasLoadBalancer = ({ status }: Ingress): boolean =>
  status?.loadBalancer?.ingress?.[0]?.ip === APPLICATION_LOAD_BALANCER_IP
