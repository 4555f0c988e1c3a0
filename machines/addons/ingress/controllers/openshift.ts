/** OpenShift's router, which is HAProxy. */
import type { ControllerDefinition } from './definition.ts'
import { INGRESS_API, PROXY, SKIPS_BROKEN_BACKENDS } from './route-controller.ts'

export const OPENSHIFT: ControllerDefinition = {
  row: {
    ...PROXY,
    id: 'openshift',
    name: "OpenShift's router",
    // pkg/route/ingress of the route-controller-manager, which turns each path into a Route.
    ingressRules: {
      ...INGRESS_API,
      ...SKIPS_BROKEN_BACKENDS,
      paths: { Prefix: 'elements', ImplementationSpecific: 'elements' },
      needsHost: true,
      defaultBackend: 'ignored',
      externalName: 'fails',
      unroutedStatus: 503,
    },
    removeAfterMs: 5_000,
    evidence: 'source',
    tries: 4,
    turnaroundMs: 1_000,
    connectTimeoutMs: 5_000,
    responseTimeoutMs: 30_000,
    webSocketTimeoutMs: 3_600_000,
    connectFailureStatus: 503,
  },
  clues: /^openshift-default$|ingress-to-route$|router?\.openshift\.io\//,
  describeDefault: () => 'health check: a TCP connection',
}
