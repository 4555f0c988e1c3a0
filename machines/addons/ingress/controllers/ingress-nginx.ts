/** ingress-nginx, which the option `ingress` installs. */
import type { ApiObject } from '#protocol/objects'
import { getClassName, type IngressRoute } from '../ingresses/ingress-route.ts'
import { isTrue, toNginxPattern } from '../ingresses/paths.ts'
import type { ControllerDefinition } from './definition.ts'
import { INGRESS_API, PROXY } from './route-controller.ts'

export const INGRESS_NGINX: ControllerDefinition = {
  row: {
    ...PROXY,
    id: 'ingress-nginx',
    name: 'ingress-nginx',
    ingressRules: {
      ...INGRESS_API,
      paths: { ...INGRESS_API.paths, ImplementationSpecific: 'characters' },
      triesOtherHosts: false,
      redirectsToSlash: true,
      acceptsTargetPort: true,
      otherPathFixes: ', add use-regex, or name another ingressClassName',
      hasCanaries: true,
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
    isBuiltIn: true,
  },
  // AKS's add-on for application routing runs ingress-nginx.
  clues: /nginx|approuting\.kubernetes\.azure\.com/,
  adaptIngressRoutes: applyRegexAnnotations,
  // ingress-nginx does not read `kubernetes.io/ingress.allow-http`.
  findClosingAnnotation: () => undefined,
  // `ValidatePathType`, which the setting `strict-validate-path-type` turns on.
  describeRejectedRule({ pathType, path }) {
    if (pathType === 'ImplementationSpecific' || !/[^\w./-]/.test(path)) return undefined
    return `the ${pathType} path ${path}, which ingress-nginx's admission webhook refuses by default; write pathType: ImplementationSpecific`
  },
}

/** A target that equals the rule's path rewrites nothing (`needsRewrite` of ingress-nginx). */
function findRewriteTarget({ metadata }: ApiObject, path: string): string | undefined {
  const target = metadata.annotations?.['nginx.ingress.kubernetes.io/rewrite-target']
  return target && target !== path ? target : undefined
}

/** Whether a path makes all paths of its host regular expressions (`enforceRegexModifier` of ingress-nginx). */
const enforcesRegex = (ingress: ApiObject, path: string): boolean =>
  findRewriteTarget(ingress, path) !== undefined ||
  isTrue(ingress.metadata.annotations?.['nginx.ingress.kubernetes.io/use-regex'])

/** All Ingresses of ingress-nginx's class share one server for a host, so the annotations of one affect the others. */
function applyRegexAnnotations(routes: readonly IngressRoute[]): readonly IngressRoute[] {
  const toServer = ({ ingress, host, controller }: IngressRoute) =>
    `${getClassName(ingress) ?? (controller.id === 'ingress-nginx' ? 'nginx' : '')} ${host}`
  const enforcing = routes.filter(
    ({ ingress, path, controller }) => controller.id === 'ingress-nginx' && path !== '' && enforcesRegex(ingress, path),
  )
  if (enforcing.length === 0) return routes
  const servers = new Set(enforcing.map(toServer))
  return routes.map((route) => {
    const { ingress, path } = route
    if (path === '' || !servers.has(toServer(route))) return route
    const matcher = { kind: 'regex', value: toNginxPattern(path) } as const
    return { ...route, matcher, rewriteTarget: findRewriteTarget(ingress, path) }
  })
}
