/** Lists the assumptions and the unmodelled settings that the proxy reports after a change of its caches. */
import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import type { InformerCacheChanged, InformerCaches } from '#protocol/cache'
import { hasUnsupportedPath, INGRESS_CLASSES, INGRESSES, listIngressRoutes } from './routing.ts'
import { listUnmodelledSettings } from './unmodelled/index.ts'

export const listRouteReports = (caches: InformerCaches, event: InformerCacheChanged): SimulationGapOccurrence[] => [
  ...listUnmodelledSettings(caches, event),
  ...listUnmodelledRules(caches, event),
  ...listAssumedControllers(caches, event),
]

/** One Ingress can make the paths of another regular expressions, so a change checks all of them. */
function listUnmodelledRules(caches: InformerCaches, { resource }: InformerCacheChanged): SimulationGapOccurrence[] {
  if (resource !== INGRESSES) return []
  return listIngressRoutes(caches).flatMap((route) => {
    const object = formatObjectId('Ingress', route.ingress.metadata)
    const toGap = (detail: string): SimulationGapOccurrence => ({
      feature: 'ingress-feature',
      object,
      field: 'spec',
      detail,
    })
    if (route.service === undefined) return toGap('a backend other than a Service')
    return hasUnsupportedPath(route) ? toGap(`the regular expression ${route.path}`) : []
  })
}

/** The Gateway of an HTTPRoute may be created after it, so the controller of an HTTPRoute is reported with a request. */
function listAssumedControllers(caches: InformerCaches, { resource }: InformerCacheChanged): SimulationGapOccurrence[] {
  // An IngressClass may name the controller, and the proxy's namespace holds the option `ingress`.
  const sources = [INGRESSES, INGRESS_CLASSES, 'namespaces']
  if (!sources.includes(resource) || sources.some((each) => caches[each] === undefined)) return []
  return listIngressRoutes(caches).flatMap(({ assumptions }) => assumptions)
}
