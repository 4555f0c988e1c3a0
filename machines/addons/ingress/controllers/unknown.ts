/** A controller that the simulator does not know. Its routes may configure retries as any known one does. */
import type { ControllerDefinition } from './definition.ts'
import { ENVOY } from './envoy.ts'
import { PROXY } from './route-controller.ts'
import { TRAEFIK } from './traefik.ts'

export const UNKNOWN: ControllerDefinition = {
  row: { ...PROXY, isUnknown: true },
  // These have no row, but resemble one: F5's NGINX, the "ALBs" of Azure and Alibaba, and Kong.
  clues: /nginx\.(org|com)\/|^nginx-plus|azure-alb|alb\.networking\.azure|alibabacloud|konghq\.com\/.*controller/,
  findIngressRetries: (...args) => TRAEFIK.findIngressRetries?.(...args) ?? ENVOY.findIngressRetries?.(...args),
  findRuleRetries: (...args) => TRAEFIK.findRuleRetries?.(...args) ?? ENVOY.findRuleRetries?.(...args),
}
