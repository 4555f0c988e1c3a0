/** Traefik, whose Middlewares can add retries. */
import type { ApiObject } from '#protocol/objects'
import { type ListObjects, listItems } from '../gateways/gateway-api.ts'
import { type ControllerDefinition, type Retries, toCount } from './definition.ts'
import { INGRESS_API, PROXY, SKIPS_BROKEN_BACKENDS } from './route-controller.ts'

const ROUTER = 'traefik.ingress.kubernetes.io/router.'
const MIDDLEWARES = ['middlewares.traefik.io', 'middlewares.traefik.containo.us']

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
interface MiddlewareFilter {
  readonly type?: string
  readonly extensionRef?: NamedReference & { readonly kind?: string }
}

export const TRAEFIK: ControllerDefinition = {
  row: {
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
    httpRouteRules: { fieldsSince: '3.8', refusesExternalNames: true, searchesRegexes: true, hasEntryPoints: true },
    evidence: 'recorded',
  },
  clues: /traefik/,
  findIngressRetries(list, { metadata }) {
    const names = metadata.annotations?.[`${ROUTER}middlewares`]?.split(',') ?? []
    return findMiddlewareRetries(
      list,
      names.map((name) => name.trim()),
    )
  },
  findRuleRetries(list, { route, rule }) {
    const names = listItems<MiddlewareFilter>(rule.filters).flatMap(({ extensionRef }) =>
      extensionRef?.kind === 'Middleware' ? qualify(extensionRef, route) : [],
    )
    return findMiddlewareRetries(list, names)
  },
  findClosingAnnotation(annotations, protocol) {
    if (protocol !== 'HTTP') return undefined
    if (annotations[`${ROUTER}entrypoints`]?.trim() === 'websecure') return `${ROUTER}entrypoints`
    // A router with TLS ignores requests without it.
    return annotations[`${ROUTER}tls`] === 'true' ? `${ROUTER}tls` : undefined
  },
  findIgnoredPathSetting({ pathType, ingress }) {
    const isRegexp = ingress.metadata.annotations?.[`${ROUTER}pathmatcher`] === 'PathRegexp'
    // Traefik applies the annotation only to this type of path.
    return isRegexp && pathType === 'ImplementationSpecific' ? `${ROUTER}pathmatcher: PathRegexp` : undefined
  },
}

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
