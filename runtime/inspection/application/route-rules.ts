/** Reads which requests an Ingress or a route of the Gateway API sends to which Service. */

import { type HttpRoute, listItems, listRouteHostnames } from '#machines/addons/ingress/gateways/gateway-api'
import type { Ingress } from '#machines/addons/ingress/ingresses/routing'
import type { ApiObject, networking } from '#protocol/objects'

export interface RouteRule {
  /** The key of the Service, which may not exist. */
  readonly service: string
  readonly port: number | string | undefined
  /** The hosts and paths, such as `shop.example.com/api`. */
  readonly requests: readonly string[]
}

function listIngressRules({ metadata, spec }: Ingress): RouteRule[] {
  const toRule = (backend: networking.IngressBackend | undefined, request: string): RouteRule[] => {
    const { name, port } = backend?.service ?? {}
    // With this port, the AWS Load Balancer Controller reads the name as that of an action in an annotation.
    if (name === undefined || port?.name === 'use-annotation') return []
    return [
      { service: `services/${metadata.namespace}/${name}`, port: port?.name || port?.number, requests: [request] },
    ]
  }
  const rules = (spec?.rules ?? []).flatMap(({ host = '', http }) =>
    (http?.paths ?? []).flatMap(({ path, backend }) => toRule(backend, host + (path || '/'))),
  )
  return [...rules, ...toRule(spec?.defaultBackend, 'default backend')]
}

function listGatewayRules(route: HttpRoute): RouteRule[] {
  const defaultPath = route.kind === 'HTTPRoute' ? '/' : ''
  return listItems(route.spec?.rules).flatMap(({ matches, backendRefs }) => {
    const paths = listItems(matches).map(({ path }) => String(path?.value ?? defaultPath))
    if (paths.length === 0) paths.push(defaultPath)
    const requests = listRouteHostnames(route).flatMap((host) => paths.map((path) => host + path))
    return listItems(backendRefs)
      .filter(({ group = '', kind = 'Service' }) => group === '' && kind === 'Service')
      .map(({ namespace = route.metadata.namespace, name, port }) => ({
        service: `services/${namespace}/${name}`,
        port,
        requests: requests.filter(Boolean),
      }))
  })
}

export const listRouteRules = (route: ApiObject): RouteRule[] =>
  route.kind === 'Ingress' ? listIngressRules(route as Ingress) : listGatewayRules(route as HttpRoute)
