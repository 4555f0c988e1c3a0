/** Lists the assumptions and the unmodelled settings that the proxy reports after a change of its caches. */
import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import type { InformerCacheChanged, InformerCaches } from '#protocol/cache'
import { hasUnsupportedPath, INGRESS_CLASSES, INGRESSES, listIngressRoutes } from './routing.ts'
import { listUnmodelledSettings } from './unmodelled/index.ts'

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
    return hasUnsupportedPath(route) ? toGap(`the regular expression ${route.path}`) : []
  })
}

/** The Gateway of an HTTPRoute may be created after it, so the controller of an HTTPRoute is reported with a request. */
const listAssumedControllers = (caches: InformerCaches): SimulationGapOccurrence[] =>
  listIngressRoutes(caches).flatMap(({ assumptions }) => assumptions)
