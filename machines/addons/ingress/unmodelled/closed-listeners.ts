/**
 * The proxy serves every Ingress over both HTTP and HTTPS. This file reports a request over a protocol that the
 * Ingress's annotations turn off. The report waits for such a request, so that a strict test can use the other protocol.
 */

import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import type { ApiObject } from '#protocol/objects'
import { getHooks } from '../controllers/index.ts'
import type { RouteController } from '../controllers/route-controller.ts'
import type { RoutedRequest } from '../request.ts'

type Protocol = RoutedRequest['protocol']

const ALLOW_HTTP = 'kubernetes.io/ingress.allow-http'

/** Returns the key of the annotation by which the controller does not serve the Ingress over the protocol. */
export function findClosingAnnotation(
  { metadata: { annotations = {} } }: ApiObject,
  controller: RouteController,
  protocol: Protocol,
): string | undefined {
  const hook = getHooks(controller).findClosingAnnotation
  if (hook !== undefined) return hook(annotations, protocol)
  // GKE and Contour read this annotation, and other controllers may.
  return protocol === 'HTTP' && annotations[ALLOW_HTTP] === 'false' ? ALLOW_HTTP : undefined
}

export function detectClosedListener(
  { ingress, controller }: { readonly ingress: ApiObject; readonly controller: RouteController },
  protocol: Protocol,
): SimulationGapOccurrence[] {
  const key = findClosingAnnotation(ingress, controller, protocol)
  if (key === undefined) return []
  const object = formatObjectId('Ingress', ingress.metadata)
  const detail = `a request over ${protocol}, which the real route does not serve; use ${protocol === 'HTTP' ? 'https' : 'http'}://`
  return [{ feature: 'ingress-feature', object, field: `metadata.annotations[${key}]`, detail }]
}
