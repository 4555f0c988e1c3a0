/** Ingresses and HTTPRoutes whose requests reach no Service. */

import {
  type BackendRef,
  HTTP_ROUTES,
  type HttpRoute,
  type ListObjects,
  listItems,
  resolveBackend,
  resolveParents,
} from '#addons/ingress/gateway-api'
import { isIngressBackendPort, listIngressBackends } from '#addons/ingress/routing'
import { findResourceByName } from '#api/schema/schema'
import { getId } from '#cluster-core/queries/pod-templates'
import { isKnownToBePruned } from '#manifests/applications'
import { getManifestId } from '#manifests/source-position'
import type { ClusterView } from '../queries/objects.ts'
import { defineRule } from './rule.ts'

const NO_EXTERNAL_SERVICE_ASSUMPTION = 'The Service is not created outside the input.'

const createLister =
  (cluster: ClusterView): ListObjects =>
  (resource) =>
    findResourceByName(cluster.profile, resource) ? cluster.get(resource) : []

export const detachedRoute = defineRule({
  id: 'detached-route',
  summary: 'No listener of a Gateway accepts an HTTPRoute.',
  severity: 'error',
  onlyInitialDeployment: true,
  detect({ after }) {
    const list = createLister(after)
    return list(HTTP_ROUTES).flatMap((route: HttpRoute) =>
      resolveParents(list, route).flatMap((parent) => {
        if (parent.status !== 'refused') return []
        const { gateway, reason, message, usesSelector } = parent
        return {
          property: 'reachable' as const,
          object: getId(route),
          detail: gateway,
          message: `gets no requests from the Gateway ${gateway}`,
          evidence: [`${reason}: the Gateway ${message}`],
          assumption: usesSelector ? 'The namespace has only the labels that the input gives it.' : undefined,
        }
      }),
    )
  },
  fix: 'Name a listener that admits the namespace and the hostnames of the route.',
})

function describeBrokenBackend(list: ListObjects, route: HttpRoute, reference: BackendRef) {
  const { name = '', port } = reference
  const { namespace, problem } = resolveBackend(list, route, reference)
  // Backends other than Services are specific to a Gateway implementation, so they are not checked.
  if (problem === undefined || problem === 'InvalidKind') return []
  const evidence = {
    BackendNotFound: `There is no Service ${namespace}/${name}`,
    PortNotFound: `Service ${namespace}/${name} has no port ${port}`,
    RefNotPermitted: `No ReferenceGrant in ${namespace} admits the HTTPRoutes of ${route.metadata.namespace} to Service ${name}`,
  }[problem]
  const assumption = {
    BackendNotFound: NO_EXTERNAL_SERVICE_ASSUMPTION,
    PortNotFound: undefined,
    RefNotPermitted: 'No ReferenceGrant is created outside the input.',
  }[problem]
  return {
    object: getId(route),
    service: `Service/${namespace}/${name}`,
    detail: name,
    message: `requests for the backend ${name}:${port} fail with status 500`,
    evidence: [evidence],
    assumption,
    fix: problem === 'RefNotPermitted' ? `Add a ReferenceGrant to the namespace ${namespace}.` : undefined,
  }
}

function listBrokenRouteBackends(cluster: ClusterView) {
  const list = createLister(cluster)
  return list(HTTP_ROUTES).flatMap((route: HttpRoute) =>
    listItems(route.spec?.rules)
      .flatMap(({ backendRefs }) => listItems(backendRefs))
      .filter(({ weight }) => weight !== 0)
      .flatMap((reference) => describeBrokenBackend(list, route, reference)),
  )
}

function listBrokenIngressBackends(cluster: ClusterView) {
  return cluster.get('ingresses').flatMap((ingress) => {
    const { namespace } = ingress.metadata
    return listIngressBackends(ingress).flatMap((backend) => {
      const { name, port: { number, name: portName } = {} } = backend
      const spec = cluster.object('services', name, namespace)?.spec
      const hasPort = spec?.ports?.some((port) => isIngressBackendPort(port, backend))
      if (spec?.type === 'ExternalName' || hasPort) return []
      const port = number ?? `named ${portName}`
      return {
        object: getId(ingress),
        service: `Service/${namespace}/${name}`,
        detail: name,
        message: `the backend ${name}:${number ?? portName} has 0 endpoints`,
        evidence: [spec ? `Service ${name} has no port ${port}` : `There is no Service ${namespace}/${name}`],
        assumption: spec ? undefined : NO_EXTERNAL_SERVICE_ASSUMPTION,
      }
    })
  })
}

export const invalidRouteBackend = defineRule({
  id: 'backend',
  summary: 'An Ingress or HTTPRoute names a Service or port that does not exist, or that it may not use.',
  severity: 'error',
  onlyInitialDeployment: true,
  detect({ before: { cluster, change } }) {
    // A Service that the change is known to delete was not deployed separately.
    const pruned = change?.removed.filter((each) => isKnownToBePruned(each, change.manifests)).map(getManifestId)
    return [...listBrokenIngressBackends(cluster), ...listBrokenRouteBackends(cluster)].map((each) => ({
      ...each,
      property: 'reachable' as const,
      assumption: pruned?.includes(each.service) ? undefined : each.assumption,
    }))
  },
  fix: 'Name an existing Service and one of its ports.',
})
