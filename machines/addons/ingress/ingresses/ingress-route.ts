import type { SimulationGapOccurrence } from '#api/assumptions/assumption'
import type { ApiObject, networking } from '#protocol/objects'
import type { RouteRuleFailure } from '#protocol/packet'
import type { Backend } from '../backends.ts'
import type { Consequence } from '../controllers/routing-rules.ts'
import type { PathMatcher } from './paths.ts'

export type Ingress = ApiObject & Pick<networking.Ingress, 'spec' | 'status'>

export const getClassName = ({ spec, metadata }: Ingress): string | undefined =>
  spec?.ingressClassName ?? metadata.annotations?.['kubernetes.io/ingress.class']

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

/** A rule as its controller reads it. */
export interface IngressRoute extends IngressRule, Backend {
  readonly matcher: PathMatcher
  readonly rewriteTarget?: string | undefined
  readonly refusal?: Refusal
  /** Names the load balancer that has the rule, if its controller creates several. */
  readonly loadBalancer: string | undefined
  readonly assumptions: readonly SimulationGapOccurrence[]
}

/** Whether the rule takes the requests that it matches, if only to fail them. */
export const isActive = ({ refusal }: IngressRoute): boolean => refusal === undefined || refusal.consequence === 'fails'
