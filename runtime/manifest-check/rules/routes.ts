/** Ingresses, HTTPRoutes and load balancers whose requests reach no pod. */

import { HTTP_ROUTES, type HttpRoute, resolveParents } from '#machines/addons/ingress/gateways/gateway-api'
import { isKnownToBePruned } from '#manifests/applications'
import { getManifestId } from '#manifests/source-position'
import { createLister } from '#runtime/cluster-state/queries/object-reader'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { listRouteBackends, type RouteBackend } from '#runtime/lint/references/routes'
import { hasKnownFailure } from '../change/references.ts'
import { describeFailure, type FactOf, listFacts } from '../observation/facts.ts'
import type { Observation } from '../observation/observation.ts'
import { admitsOnlyOwnPods } from '../queries/network-policies.ts'
import { listSelectedWorkloads } from '../queries/selectors.ts'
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

/** Leaves out the Services that fail for every client, which have findings of their own. */
const listFailedRoutes = (observation: Observation): FactOf<'failed-route'>[] =>
  listFacts(observation, 'failed-route').filter(
    ({ service, port }) => !hasKnownFailure(observation, service, port?.port),
  )

const isDenied = ({ failure }: FactOf<'failed-route'>): boolean => failure.hop === 'network-policy'

const CONTROLLER_PLACE_ASSUMPTION =
  "The route's controller connects from where the simulated one does, as the evidence shows. Your controller may have another namespace, other labels or another address."

export const deniedRoute = defineRule({
  id: 'denied-route',
  summary:
    'NetworkPolicies keep the requests of an Ingress, an HTTPRoute or a load balancer from the pods of a Service.',
  severity: 'error',
  supersedes: ['undeclared-port'],
  detect: (observation) =>
    listFailedRoutes(observation)
      .filter(isDenied)
      .map((fact) => {
        const { cluster, running } = observation.before
        const { route, service, port } = fact
        const isCertain = port !== undefined && admitsOnlyOwnPods(cluster, service, port)
        const entry = route === service ? 'its load balancer' : getId(route)
        return {
          property: 'reachable' as const,
          object: getId(service),
          workload: listSelectedWorkloads(service, running)[0]?.id,
          message: `NetworkPolicies deny the requests that ${entry} sends to port ${port?.targetPort ?? port?.port} of its pods`,
          evidence: [describeFailure(fact)],
          assumption: isCertain ? undefined : CONTROLLER_PLACE_ASSUMPTION,
        }
      }),
  fix: "In a NetworkPolicy for these pods, allow the ingress controller or the load balancer to reach the Service's targetPort.",
})

export const unreachableRoute = defineRule({
  id: 'unreachable-route',
  summary:
    'A request that a rule of an Ingress or HTTPRoute is meant to take reaches no pod, although its Service exists and no NetworkPolicy denies it.',
  severity: 'warning',
  detect: (observation) =>
    listFailedRoutes(observation)
      .filter((fact) => !isDenied(fact))
      .map(({ route, service, url, failure, rival }) => {
        const isUpToController = (rival ?? failure.routeRule ?? failure.unrouted) !== undefined
        const lacksPods = !isUpToController && listSelectedWorkloads(service, observation.before.running).length === 0
        const advice = rival
          ? 'Give one of the two rules a host or a path of its own, or remove one. Which of them wins can depend on the order of their creation.'
          : failure.routeRule && `In ${failure.routeRule.object}, ${failure.routeRule.fix.replace(/\.?$/, '.')}`
        return {
          property: 'reachable' as const,
          object: getId(route),
          // A wrong class keeps every rule from its Service, and is one finding.
          detail: failure.routeRule?.rule === 'class' ? undefined : service.metadata.name,
          message: `requests for ${url} reach no pod of the Service ${service.metadata.name}`,
          evidence: [failure.reason],
          assumption: lacksPods
            ? 'Nothing outside your manifests starts pods for the Service.'
            : "The route's controller behaves like the simulated one. If you run another, name it in the option ingress.controller.",
          fix: lacksPods ? 'Run at least one pod behind the Service, or remove the rule.' : advice,
        }
      }),
  fix: 'Correct the rule, or the annotations that tell the controller how to read it.',
})
