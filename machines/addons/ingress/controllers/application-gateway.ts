/** Azure Application Gateway, with its ingress controller. */
import { resolveApplicationGatewayCheck } from '../health-checks/azure.ts'
import type { ControllerDefinition } from './definition.ts'
import { INGRESS_API, PROXY } from './route-controller.ts'

export const APPLICATION_GATEWAY: ControllerDefinition = {
  row: {
    ...PROXY,
    id: 'application-gateway',
    name: 'Azure Application Gateway',
    // pkg/appgw/requestroutingrules.go. A request without a rule goes to an empty pool of backends.
    ingressRules: {
      ...INGRESS_API,
      paths: { Exact: 'exact', Prefix: 'characters', ImplementationSpecific: 'final-wildcard' },
      invalidPaths: { Exact: '\\*.|\\?', Prefix: '\\*.|\\?', ImplementationSpecific: '\\*.|\\?' },
      hasAzurePaths: true,
      order: 'listed',
      triesOtherHosts: false,
      deeperHosts: 'match',
      acceptsTargetPort: true,
      externalName: 'fails',
      unroutedStatus: 502,
    },
    addAfterMs: 30_000,
    removeAfterMs: 30_000,
    advice: 'Microsoft advises a preStop pause of 90 seconds, and a longer grace period.',
    advisedPauseSeconds: 90,
    responseTimeoutMs: 30_000,
    webSocketTimeoutMs: 30_000,
    isCloudLoadBalancer: true,
    // The gateway follows the probes of an arbitrary pod of the Service, so each pod is held to its own.
    checksEachPod: true,
  },
  clues: /azure.application-gateway|^appgw\./,
  resolveIngressCheck: resolveApplicationGatewayCheck,
  resolveHttpRouteCheck: resolveApplicationGatewayCheck,
  getNoTargetStatus: () => 502,
}
