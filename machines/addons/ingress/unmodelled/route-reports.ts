/** Lists the assumptions and the unmodelled settings that the proxy reports after a change of its caches. */

import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import type { InformerCacheChanged, InformerCaches } from '#protocol/cache'
import { getHooks } from '../controllers/index.ts'
import type { IngressRoute } from '../ingresses/ingress-route.ts'
import { isUnsupportedRegex } from '../ingresses/paths.ts'
import { INGRESS_CLASSES, INGRESSES, listIngressRoutes } from '../ingresses/routing.ts'
import { listUnmodelledSettings } from './index.ts'

export const listRouteReports = (caches: InformerCaches, event: InformerCacheChanged): SimulationGapOccurrence[] => [
  ...listUnmodelledSettings(caches, event),
  ...(affectsIngressRoutes(caches, event) ? [...listUnmodelledRules(caches), ...listAssumedControllers(caches)] : []),
]

/** An IngressClass may name the controller, and the proxy's namespace holds the option `ingress`. */
const INGRESS_SOURCES = [INGRESSES, INGRESS_CLASSES, 'namespaces']

/** The controller decides how a path is read, so nothing is reported before the controller is known. */
const affectsIngressRoutes = (caches: InformerCaches, { resource }: InformerCacheChanged): boolean =>
  INGRESS_SOURCES.includes(resource) && INGRESS_SOURCES.every((each) => caches[each] !== undefined)

/** One Ingress can make the paths of another regular expressions, so a change checks all of them. */
function listUnmodelledRules(caches: InformerCaches): SimulationGapOccurrence[] {
  return listIngressRoutes(caches).flatMap((route) => {
    const object = formatObjectId('Ingress', route.ingress.metadata)
    const toGap = (detail: string): SimulationGapOccurrence => ({
      feature: 'ingress-feature',
      object,
      field: 'spec',
      detail,
    })
    if (route.service === undefined) return toGap('a backend other than a Service')
    const rejection = getHooks(route.controller).describeRejectedRule?.(route)
    if (rejection !== undefined) return toGap(rejection)
    return isUnsupportedRegex(route.matcher) ? toGap(`the regular expression ${route.path}`) : []
  })
}

/** A host's name leads to one load balancer, whereas the simulator serves the rules of all of them. */
function listSplitHosts(caches: InformerCaches): SimulationGapOccurrence[] {
  const firstByHost = new Map<string, IngressRoute>()
  return listIngressRoutes(caches).flatMap((route): SimulationGapOccurrence[] => {
    const { controller, host, routeId, loadBalancer } = route
    if (host === '' || loadBalancer === undefined) return []
    const first = firstByHost.getOrInsert(host, route)
    if (first.loadBalancer === loadBalancer) return []
    const rule = controller.ingressRules.separates === 'groups' ? 'each Ingress without a common group' : 'each Ingress'
    const detail = `shares the host ${host} with ${first.routeId}, although ${rule} gets a load balancer of its own`
    return [{ feature: 'ingress-class', object: routeId, field: 'spec.rules', detail }]
  })
}

/** The Gateway of an HTTPRoute may be created after it, so the controller of an HTTPRoute is reported with a request. */
const listAssumedControllers = (caches: InformerCaches): SimulationGapOccurrence[] => [
  ...listIngressRoutes(caches).flatMap(({ assumptions }) => assumptions),
  ...listSplitHosts(caches),
]
