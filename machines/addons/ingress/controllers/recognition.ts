/**
 * Decides which controller's row applies to an Ingress or an HTTPRoute. The controller of the
 * route's class counts first, then the name of the class, and then the annotations. The option `ingress` overrides all.
 */
import type { ApiObject, networking } from '#protocol/objects'
import { GATEWAY_CLASSES, GATEWAYS, type Gateway, type ListObjects } from '../gateways/gateway-api.ts'
import { getClassName, type Ingress } from '../ingresses/ingress-route.ts'
import { toOtherControllerPattern } from '../ingresses/paths.ts'
import { INGRESS_NAMESPACE } from '../manifests.ts'
import { findController, ROUTE_CONTROLLERS } from './index.ts'
import { ROUTE_SETTINGS_ANNOTATION, type RouteController, type RouteSettings } from './route-controller.ts'

export const INGRESS_CLASSES = 'ingressclasses.networking.k8s.io'

function findClassController(list: ListObjects, ingress: Ingress): string | undefined {
  const classes = list(INGRESS_CLASSES) as readonly (ApiObject & Pick<networking.IngressClass, 'spec'>)[]
  return classes.find(({ metadata }) => metadata.name === getClassName(ingress))?.spec?.controller
}

function readRouteSettings(list: ListObjects): RouteSettings {
  const namespace = list('namespaces').find(({ metadata }) => metadata.name === INGRESS_NAMESPACE)
  return JSON.parse(namespace?.metadata.annotations?.[ROUTE_SETTINGS_ANNOTATION] ?? '{}') as RouteSettings
}

const listAnnotationKeys = ({ metadata }: ApiObject): string[] => Object.keys(metadata.annotations ?? {})

/** Whether an Ingress has a path such as `/*`, which ingress-nginx would take literally. */
const hasForeignPattern = ({ spec }: Ingress): boolean =>
  (spec?.rules ?? [])
    .flatMap(({ http }) => http?.paths ?? [])
    .some(
      ({ path = '', pathType }) =>
        pathType === 'ImplementationSpecific' && toOtherControllerPattern(path) !== undefined,
    )

/** Applies the option `ingress` to the row that `recognize` finds. */
function applySettings(list: ListObjects, recognize: (settings: RouteSettings) => RouteController): RouteController {
  const settings = readRouteSettings(list)
  const { controller, defaultController: _, gatewayClasses: __, ...overrides } = settings
  const recognized = recognize(settings)
  // An option that agrees with the class keeps what else the class tells, such as that an ALB is EKS Auto Mode's.
  const isReplaced = controller !== undefined && controller !== recognized.id
  return { ...(isReplaced ? ROUTE_CONTROLLERS[controller] : recognized), ...overrides }
}

export const recognizeIngressController = (list: ListObjects, ingress: Ingress): RouteController =>
  applySettings(list, (settings) => findIngressRow(list, ingress, settings))

/** @param key The Gateway as `namespace/name`. One that does not exist has an unknown controller. */
export const recognizeGatewayController = (list: ListObjects, key: string): RouteController =>
  applySettings(list, (settings) => findGatewayRow(list, key, settings))

/** Whether an Ingress is known to be for the ingress-nginx that the simulator installs, so that nothing is assumed. */
export function isKnownIngressNginx(list: ListObjects, ingress: Ingress): boolean {
  if (!recognizeIngressController(list, ingress).isBuiltIn) return false
  const className = getClassName(ingress)
  if (className === 'nginx' || readRouteSettings(list).controller !== undefined) return true
  if (className === undefined) return findController(listAnnotationKeys(ingress)) !== undefined
  return findClassController(list, ingress) !== undefined
}

function findIngressRow(list: ListObjects, ingress: Ingress, { defaultController }: RouteSettings): RouteController {
  const className = getClassName(ingress)
  const named = findController([findClassController(list, ingress), className, ...listAnnotationKeys(ingress)])
  if (named !== undefined) return named
  if (className !== undefined) return ROUTE_CONTROLLERS.unknown
  return ROUTE_CONTROLLERS[defaultController ?? (hasForeignPattern(ingress) ? 'unknown' : 'ingress-nginx')]
}

function findGatewayRow(list: ListObjects, key: string, { gatewayClasses }: RouteSettings): RouteController {
  const gateways = list(GATEWAYS) as readonly Gateway[]
  const gateway = gateways.find(({ metadata }) => `${metadata.namespace}/${metadata.name}` === key)
  if (gateway === undefined) return ROUTE_CONTROLLERS.unknown
  const className = gateway.spec?.gatewayClassName
  const classes = list(GATEWAY_CLASSES) as readonly (ApiObject & { spec?: { controllerName?: string } })[]
  const declared = classes.find(({ metadata }) => metadata.name === className)?.spec?.controllerName
  const listed = gatewayClasses?.find(({ name }) => name === className)?.controller
  const named = findController([declared ?? listed, className, ...listAnnotationKeys(gateway)])
  // ingress-nginx has no Gateway API, so a class `nginx` belongs to NGINX Gateway Fabric.
  return named === undefined || named.isBuiltIn ? ROUTE_CONTROLLERS.unknown : named
}
