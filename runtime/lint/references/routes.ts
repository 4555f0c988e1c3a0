/** The rules for the backends, parents and classes of Ingresses and HTTPRoutes. */

import { deepEqual } from '#base/collections/equality'
import { recognizeIngressController } from '#machines/addons/ingress/controllers/recognition'
import {
  GATEWAYS,
  type Gateway,
  HTTP_ROUTES,
  type HttpRoute,
  type ListObjects,
  listItems,
  type ResolvedParent,
  resolveBackend,
  resolveParents,
} from '#machines/addons/ingress/gateways/gateway-api'
import {
  INGRESS_CLASSES,
  INGRESSES,
  type Ingress,
  isIngressBackendPort,
  listIngressBackends,
} from '#machines/addons/ingress/ingresses/routing'
import { type ApiObject, type networking, objectKey, type Service } from '#protocol/objects'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import type { Reference } from '../rule.ts'
import {
  defineReferenceRule,
  describeMissingGrant,
  describeMissingService,
  formatAlternatives,
  listVersionsOf,
} from './reference.ts'
import { mayOperatorCreate } from './suppliers.ts'

/** The Service that an Ingress or HTTPRoute names. */
export interface RouteBackend {
  readonly route: ApiObject
  readonly name: string
  readonly namespace: string | undefined
  readonly port: number | string | undefined
  /** `OnlyTargetPort` is for a class that may not accept a target port in place of a port, as ingress-nginx does. */
  readonly problem: 'BackendNotFound' | 'RefNotPermitted' | 'PortNotFound' | 'OnlyTargetPort' | undefined
}

/** Returns a `list` in which `object` is the only one of its resource. */
const withOnly =
  (list: ListObjects, resource: string, object: ApiObject): ListObjects =>
  (wanted) =>
    wanted === resource ? [object] : list(wanted)

function findIngressBackendProblem(list: ListObjects, ingress: Ingress, backend: networking.IngressServiceBackend) {
  const key = `${ingress.metadata.namespace}/${backend.name}`
  const versions = list('services').filter((service) => objectKey(service) === key) as Service[]
  if (versions.length === 0) return 'BackendNotFound'
  if (versions.some(({ spec }) => spec.type === 'ExternalName')) return undefined
  const ports = versions.flatMap(({ spec }) => spec.ports ?? []).filter((port) => isIngressBackendPort(port, backend))
  if (ports.length === 0) return 'PortNotFound'
  const wanted = backend.port?.name || backend.port?.number
  const isServicePort = ports.some(({ name, port }) => wanted === name || wanted === port)
  const acceptsTargetPort = recognizeIngressController(list, ingress).ingressRules.acceptsTargetPort === true
  return isServicePort || acceptsTargetPort ? undefined : 'OnlyTargetPort'
}

const resolveIngressBackends = (list: ListObjects, route: Ingress): RouteBackend[] =>
  listIngressBackends(route).map((backend) => ({
    route,
    name: backend.name,
    namespace: route.metadata.namespace,
    port: backend.port?.name || backend.port?.number,
    problem: findIngressBackendProblem(list, route, backend),
  }))

const resolveHttpRouteBackends = (list: ListObjects, route: HttpRoute): RouteBackend[] =>
  listItems(route.spec?.rules)
    .flatMap(({ backendRefs }) => listItems(backendRefs))
    .filter(({ weight }) => weight !== 0)
    .flatMap((reference) => {
      const { namespace, problem } = resolveBackend(list, route, reference)
      // Backends other than Services are specific to a Gateway implementation, so they are not checked.
      if (problem === 'InvalidKind') return []
      const resolvesTo = (service: ApiObject): boolean =>
        resolveBackend(withOnly(list, 'services', service), route, reference).problem === undefined
      const hadPort = problem === 'PortNotFound' && list('services').some(resolvesTo)
      const name = String(reference.name ?? '')
      return { route, name, namespace, port: reference.port, problem: hadPort ? undefined : problem }
    })

/**
 * Resolves the backends of all Ingresses and HTTPRoutes.
 *
 * @param listTargets May list several versions of an object, of which one must fit. Default: `list`.
 */
export const listRouteBackends = (list: ListObjects, listTargets = list): RouteBackend[] => [
  ...list(INGRESSES).flatMap((ingress) => resolveIngressBackends(listTargets, ingress)),
  ...list(HTTP_ROUTES).flatMap((route) => resolveHttpRouteBackends(listTargets, route)),
]

function describeBackendProblem(history: ObjectHistory, backend: RouteBackend): Omit<Reference, 'from' | 'claim'> {
  const { route, name, namespace, port, problem } = backend
  if (problem === 'RefNotPermitted') return describeMissingGrant(route, namespace)
  // With this port, the AWS Load Balancer Controller reads the name as that of an action in an annotation.
  if (problem === undefined || port === 'use-annotation') return { problem: undefined }
  if (problem === 'BackendNotFound') {
    if (mayOperatorCreate(history, name, namespace)) return { problem: undefined }
    return describeMissingService(history, name, namespace)
  }
  const { ports = [] } = (history.find('services', name, namespace) as Service).spec
  const names = ports.map((each) => (each.name ? `${each.port} named ${each.name}` : String(each.port)))
  const alternatives = formatAlternatives('ports', String(port), names)
  if (problem === 'PortNotFound') return { problem: `the Service never had that port ${alternatives}` }
  return {
    problem: `that is a targetPort, which only ingress-nginx and Application Gateway are known to accept ${alternatives}`,
  }
}

export const routeBackend = defineReferenceRule({
  id: 'backend',
  resolve: (history) =>
    listRouteBackends(history.list, history.listVersions).map((backend) => ({
      from: backend.route,
      claim: `routes to port ${backend.port ?? '<none>'} of the Service ${backend.namespace}/${backend.name}`,
      ...describeBackendProblem(history, backend),
    })),
  fix: 'Correct the name or the port of the Service in the route, or add the Service to your manifests.',
})

const servesHttp = ({ spec }: Gateway): boolean =>
  listItems(spec?.listeners).some(({ protocol }) => protocol === 'HTTP' || protocol === 'HTTPS')

/** Whether any version of the Gateway has accepted a route's parent, with any labels that its namespace has had. */
function wasAccepted(history: ObjectHistory, route: HttpRoute, gateway: string, parentIndex: number): boolean {
  const namespaces = listVersionsOf(history, 'namespaces', route.metadata.namespace ?? '')
  return listVersionsOf(history, GATEWAYS, gateway)
    .map((version) => withOnly(history.list, GATEWAYS, version))
    .flatMap((list) => namespaces.map((namespace) => withOnly(list, 'namespaces', namespace)))
    .some((list) => resolveParents(list, route)[parentIndex]?.status === 'accepted')
}

function describeParentProblem(gateways: readonly Gateway[], parent: ResolvedParent): string {
  if (parent.status !== 'refused')
    return `that Gateway never existed ${formatAlternatives('Gateways', parent.gateway, gateways.map(objectKey))}`
  const listeners = listItems(gateways.find((each) => objectKey(each) === parent.gateway)?.spec?.listeners).map(
    ({ name, protocol, port, hostname = 'any host' }) => `${name} for ${hostname} on ${protocol} port ${port}`,
  )
  return `the Gateway ${parent.message} ${formatAlternatives('listeners', '', listeners)}`
}

export const routeParent = defineReferenceRule({
  id: 'detached-route',
  resolve(history) {
    const gateways = history.list(GATEWAYS)
    return history.list(HTTP_ROUTES).flatMap((from) =>
      resolveParents(history.list, from).flatMap((parent, i) => {
        // An application that brings no Gateway for its routes relies on that of the platform.
        if (parent.status === 'missing' && !gateways.some(servesHttp)) return []
        const isResolved = parent.status === 'accepted' || wasAccepted(history, from, parent.gateway, i)
        const problem = isResolved ? undefined : describeParentProblem(gateways, parent)
        return {
          from,
          claim: `attaches to the Gateway ${parent.gateway}`,
          target: `Gateway/${parent.gateway}`,
          problem,
        }
      }),
    )
  },
  fix: 'In parentRefs, name a Gateway with its namespace, and a listener that admits the route, or correct the listener.',
})

export const ingressClass = defineReferenceRule({
  id: 'unreachable-route',
  resolve(history, options) {
    // The ingress add-on writes its own class once. Any other version comes from the manifests.
    const versions = history.listVersions(INGRESS_CLASSES)
    if (!versions.some((version) => !options.ingress || !deepEqual(version, versions[0]))) return []
    const names = versions.map(({ metadata }) => metadata.name)
    return history.list(INGRESSES).flatMap((from: Ingress) => {
      // The older annotation kubernetes.io/ingress.class names no object.
      const name = from.spec?.ingressClassName
      if (!name) return []
      const problem = `that IngressClass never existed ${formatAlternatives('classes', name, names)}`
      const target = `IngressClass/${name}`
      return { from, claim: `has the class ${name}`, target, problem: names.includes(name) ? undefined : problem }
    })
  },
  fix: 'Correct the ingressClassName, add the IngressClass, or list it under `provided`.',
})
