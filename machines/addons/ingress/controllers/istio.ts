/** Istio's gateway, which is an Envoy proxy. */
import type { ControllerDefinition } from './definition.ts'
import { ENVOY_PROXY } from './envoy.ts'
import { INGRESS_API } from './route-controller.ts'

export const ISTIO: ControllerDefinition = {
  row: {
    ...ENVOY_PROXY,
    id: 'istio',
    name: 'Istio',
    // `convertIngressRule` and `createFallbackStringMatch` in pilot/pkg/config/kube/ingress.
    ingressRules: {
      ...INGRESS_API,
      paths: { ...INGRESS_API.paths, ImplementationSpecific: 'final-wildcard-elements' },
      triesOtherHosts: false,
      deeperHosts: 'match',
      defaultBackend: 'ignored',
      acceptsTargetPort: false,
    },
    evidence: 'source',
    tries: 3,
    responseTimeoutMs: undefined,
    webSocketTimeoutMs: undefined,
  },
  clues: /istio|^openshift\.io\/gateway-controller/,
}
