/**
 * The proxy serves every Ingress over both HTTP and HTTPS. This file reports a request over a protocol that the
 * Ingress's annotations turn off. The report waits for such a request, so that a strict test can use the other protocol.
 */
import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import type { ApiObject } from '#protocol/objects'
import type { RouteController } from '../controllers/route-controller.ts'
import type { RoutedRequest } from '../request.ts'

type Protocol = RoutedRequest['protocol']

const LISTEN_PORTS = 'alb.ingress.kubernetes.io/listen-ports'
const CERTIFICATE = 'alb.ingress.kubernetes.io/certificate-arn'
const ALLOW_HTTP = 'kubernetes.io/ingress.allow-http'
const ENTRY_POINTS = 'traefik.ingress.kubernetes.io/router.entrypoints'
const ROUTER_TLS = 'traefik.ingress.kubernetes.io/router.tls'

/** Returns the key of the annotation by which the controller does not serve the Ingress over the protocol. */
export function findClosingAnnotation(
  { metadata: { annotations = {} } }: ApiObject,
  controller: RouteController['id'],
  protocol: Protocol,
): string | undefined {
  const isHttp = protocol === 'HTTP'
  if (controller === 'alb') {
    const listeners = annotations[LISTEN_PORTS]
    if (listeners !== undefined) return listeners.includes(`"${protocol}"`) ? undefined : LISTEN_PORTS
    // With a certificate, the default listener is HTTPS alone.
    return isHttp && CERTIFICATE in annotations ? CERTIFICATE : undefined
  }
  if (!isHttp) return undefined
  if (controller === 'traefik') {
    if (annotations[ENTRY_POINTS]?.trim() === 'websecure') return ENTRY_POINTS
    // A router with TLS ignores requests without it.
    return annotations[ROUTER_TLS] === 'true' ? ROUTER_TLS : undefined
  }
  // GKE and Contour read this annotation, and ingress-nginx does not.
  return controller !== 'ingress-nginx' && annotations[ALLOW_HTTP] === 'false' ? ALLOW_HTTP : undefined
}

export function detectClosedListener(
  { ingress, controller }: { readonly ingress: ApiObject; readonly controller: RouteController },
  protocol: Protocol,
): SimulationGapOccurrence[] {
  const key = findClosingAnnotation(ingress, controller.id, protocol)
  if (key === undefined) return []
  const object = formatObjectId('Ingress', ingress.metadata)
  const detail = `a request over ${protocol}, which the real route does not serve; use ${protocol === 'HTTP' ? 'https' : 'http'}://`
  return [{ feature: 'ingress-feature', object, field: `metadata.annotations[${key}]`, detail }]
}
