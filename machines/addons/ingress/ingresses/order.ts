/** Sorts the rules of Ingresses so that the first one that matches a request is the one that its controller chooses. */
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { type ApiObject, objectKey } from '#protocol/objects'
import type { RuleOrder } from '../controllers/routing-rules.ts'
import type { IngressRoute } from './ingress-route.ts'
import { isCanary } from './paths.ts'

type Comparison = (a: IngressRoute, b: IngressRoute) => number

export const ALB_GROUP_ORDER = 'alb.ingress.kubernetes.io/group.order'

export const getCreationTime = memoizeByIdentity(({ metadata }: ApiObject): number =>
  Number(metadata.creationTimestamp?.replace(/\D/g, '') ?? 0),
)

const compareText = (a: string, b: string): number => Number(a > b) - Number(a < b)
const highestFirst =
  (rank: (route: IngressRoute) => number | boolean): Comparison =>
  (a, b) =>
    Number(rank(b)) - Number(rank(a))

const ownHostFirst = highestFirst(({ host }) => (host.startsWith('*') ? host.length : host && 1_000) || 0)
/** A backend that is not simulated, such as the usual action `ssl-redirect`, must not hide a Service. */
const servicesFirst = highestFirst(({ service }) => service !== undefined)
const defaultsLast = highestFirst(({ matcher }) => matcher.kind !== 'default')
const exactFirst = highestFirst(({ matcher }) => matcher.kind === 'exact')
const longestFirst = highestFirst(({ matcher, path }) => (matcher.kind === 'regex' ? path : matcher.value).length)

/** Of equal rules, the older Ingress wins, and then the later name (`sortIngressSlice` of ingress-nginx). */
const TIE_BREAKS: readonly Comparison[] = [
  (a, b) => compareText(b.path, a.path),
  highestFirst(({ ingress }) => !isCanary(ingress)),
  highestFirst(({ ingress }) => -getCreationTime(ingress)),
  (a, b) => compareText(objectKey(b.ingress), objectKey(a.ingress)),
]

/** Traefik's default priority is the length of this text. */
function formatTraefikRule({ host, path, matcher }: IngressRoute): string {
  const ofPath = `${matcher.kind === 'exact' ? 'Path' : 'PathPrefix'}("${path}")`
  return host === '' ? ofPath : `Host("${host}") && ${ofPath}`
}

/** Each comparison decides only where those before it see no difference. Equal rules stay as they are listed. */
const ORDERS: Readonly<Record<RuleOrder, readonly Comparison[]>> = {
  'longest-path': [ownHostFirst, servicesFirst, defaultsLast, exactFirst, longestFirst, ...TIE_BREAKS],
  'regex-first': [
    ownHostFirst,
    servicesFirst,
    defaultsLast,
    exactFirst,
    highestFirst(({ matcher }) => matcher.kind === 'regex'),
    longestFirst,
    ...TIE_BREAKS,
  ],
  'longest-rule': [
    servicesFirst,
    defaultsLast,
    highestFirst((route) => formatTraefikRule(route).length),
    ...TIE_BREAKS,
  ],
  listed: [
    ownHostFirst,
    servicesFirst,
    defaultsLast,
    // The default is the last path `/`, and only without one the `defaultBackend`.
    highestFirst(({ path }) => path !== ''),
    (a, b) => {
      const byName = compareText(a.ingress.metadata.name ?? '', b.ingress.metadata.name ?? '')
      return a.matcher.kind === 'default' ? -byName : byName
    },
  ],
  'alb-group': [
    servicesFirst,
    defaultsLast,
    highestFirst(({ ingress }) => -Number(ingress.metadata.annotations?.[ALB_GROUP_ORDER] ?? 0) || 0),
    (a, b) => compareText(objectKey(a.ingress), objectKey(b.ingress)),
    (a, b) => a.ruleIndex - b.ruleIndex,
    highestFirst(({ pathType }) => pathType === 'Exact'),
    highestFirst(({ pathType, path }) => pathType === 'Prefix' && path.length),
  ],
}

export const sortRoutes = (routes: readonly IngressRoute[], order: RuleOrder): IngressRoute[] =>
  routes.toSorted((a, b) => ORDERS[order].reduce((result, compare) => result || compare(a, b), 0))
