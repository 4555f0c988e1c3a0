/**
 * The table of controllers. One proxy serves every Ingress and HTTPRoute, and treats each as its own controller would.
 * Controllers differ in which rule they choose for a request, in how soon they notice a change of endpoints, and in
 * whether they try a request again.
 *
 * Each controller has a file with its row and its hooks. Other code reads those, and never asks which controller it has.
 *
 * For example, `findController(['traefik.io/ingress-controller'])` returns Traefik's row, by which a removed pod still
 * gets requests for two seconds, and a request is tried once. So a pod without a `preStop` hook loses requests.
 */
import type { InformerCaches } from '#protocol/cache'
import type { Backend } from '../backends.ts'
import type { IngressRoute } from '../ingresses/ingress-route.ts'
import { ALB } from './alb.ts'
import { APPLICATION_GATEWAY } from './application-gateway.ts'
import type { BackendOrigin, ControllerDefinition, ControllerHooks } from './definition.ts'
import { ENVOY } from './envoy.ts'
import { GKE } from './gke.ts'
import { INGRESS_NGINX } from './ingress-nginx.ts'
import { ISTIO } from './istio.ts'
import { OPENSHIFT } from './openshift.ts'
import { ROUTE_CONTROLLER_IDS, type RouteController } from './route-controller.ts'
import { TRAEFIK } from './traefik.ts'
import { UNKNOWN } from './unknown.ts'

/** In the order in which their clues are tried. */
const DEFINITIONS = [UNKNOWN, INGRESS_NGINX, ALB, TRAEFIK, OPENSHIFT, ISTIO, ENVOY, GKE, APPLICATION_GATEWAY]

const mapById = <T>(select: (definition: ControllerDefinition) => T) =>
  Object.fromEntries(DEFINITIONS.map((each) => [each.row.id, select(each)])) as Readonly<
    Record<RouteController['id'], T>
  >

export const ROUTE_CONTROLLERS = mapById(({ row }) => row)
const HOOKS = mapById((hooks): ControllerHooks => hooks)

export const getHooks = ({ id }: RouteController): ControllerHooks => HOOKS[id]

/** Lists the hooks of each known controller among these once. */
export const listHooks = (controllers: readonly RouteController[]): ControllerHooks[] =>
  ROUTE_CONTROLLER_IDS.filter((id) => controllers.some((each) => each.id === id)).map((id) => HOOKS[id])

export const adaptIngressRoutes = (routes: readonly IngressRoute[]): readonly IngressRoute[] =>
  DEFINITIONS.reduce((adapted, hooks) => hooks.adaptIngressRoutes?.(adapted) ?? adapted, routes)

/** Returns the backend as its controller treats it, or unchanged if its Service or its port is missing. */
export function adaptBackend(
  caches: InformerCaches,
  backend: Backend,
  {
    service,
    port,
    ...origin
  }: Pick<BackendOrigin, 'kind' | 'route'> & { readonly [K in 'service' | 'port']: BackendOrigin[K] | undefined },
): Backend {
  if (service === undefined || port === undefined || backend.upstream.kind === 'external-name') return backend
  return getHooks(backend.controller).adaptBackend?.(caches, backend, { ...origin, service, port }) ?? backend
}

/**
 * Returns the controller that the first telling clue names.
 *
 * @param clues The controller of a class, the name of the class, and the keys of annotations, in this order.
 */
export function findController(clues: readonly (string | undefined)[]): RouteController | undefined {
  for (const clue of clues) {
    const definition = DEFINITIONS.find((each) => each.clues.test(clue ?? ''))
    if (definition !== undefined) return definition.findVariant?.(clue ?? '') ?? definition.row
  }
  return undefined
}
