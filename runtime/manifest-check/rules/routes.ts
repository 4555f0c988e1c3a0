/** Ingresses and HTTPRoutes whose requests reach no Service. */

import { HTTP_ROUTES, type HttpRoute, resolveParents } from '#machines/addons/ingress/gateway-api'
import { isKnownToBePruned } from '#manifests/applications'
import { getManifestId } from '#manifests/source-position'
import { createLister } from '#runtime/cluster-state/queries/object-reader'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { listRouteBackends, type RouteBackend } from '#runtime/cluster-state/references/routes'
import { defineRule } from './rule.ts'

const NO_EXTERNAL_SERVICE_ASSUMPTION = 'Nothing outside your manifests creates the Service.'

export const detachedRoute = defineRule({
  id: 'detached-route',
  summary: 'No listener of a Gateway accepts an HTTPRoute.',
  severity: 'error',
  onlyInitialDeployment: true,
  detect({ after }) {
    const list = createLister(after.reader)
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
          assumption: usesSelector ? 'The namespace has only the labels that your manifests give it.' : undefined,
        }
      }),
    )
  },
  fix: 'In parentRefs, name a listener whose allowedRoutes and hostname accept the namespace and the hostnames of the route.',
})

function describeHttpRouteBackend({ route, name, namespace, port, problem }: RouteBackend) {
  const message = `requests for the backend ${name}:${port} fail with status 500`
  if (problem !== 'RefNotPermitted') return { message, evidence: [`Service ${namespace}/${name} has no port ${port}`] }
  return {
    message,
    evidence: [
      `No ReferenceGrant in ${namespace} admits the HTTPRoutes of ${route.metadata.namespace} to Service ${name}`,
    ],
    assumption: 'Nothing outside your manifests creates a ReferenceGrant.',
    fix: `Add a ReferenceGrant to the namespace ${namespace}.`,
  }
}

const describeIngressBackend = ({ name, port }: RouteBackend) => ({
  message: `the backend ${name}:${port} has 0 endpoints`,
  evidence: [`Service ${name} has no port ${typeof port === 'string' ? `named ${port}` : port}`],
})

function describeBrokenBackend(backend: RouteBackend) {
  const { route, name, namespace, problem } = backend
  // The check's proxy accepts a target port under every class.
  if (problem === undefined || problem === 'OnlyTargetPort') return []
  return {
    object: getId(route),
    service: `Service/${namespace}/${name}`,
    detail: name,
    assumption: undefined,
    ...(route.kind === 'Ingress' ? describeIngressBackend(backend) : describeHttpRouteBackend(backend)),
    ...(problem === 'BackendNotFound' && {
      evidence: [`There is no Service ${namespace}/${name}`],
      assumption: NO_EXTERNAL_SERVICE_ASSUMPTION,
    }),
  }
}

export const invalidRouteBackend = defineRule({
  id: 'backend',
  summary: 'An Ingress or HTTPRoute names a Service or port that does not exist, or that it may not use.',
  severity: 'error',
  onlyInitialDeployment: true,
  detect({ before: { cluster, change } }) {
    // A Service that the change is known to delete was not deployed separately.
    const pruned = change?.removed.filter((each) => isKnownToBePruned(each, change.manifests)).map(getManifestId)
    return listRouteBackends(createLister(cluster.reader))
      .flatMap(describeBrokenBackend)
      .map((each) => ({
        ...each,
        property: 'reachable' as const,
        assumption: pruned?.includes(each.service) ? undefined : each.assumption,
      }))
  },
  fix: 'Set the backend to an existing Service and one of its ports.',
})
