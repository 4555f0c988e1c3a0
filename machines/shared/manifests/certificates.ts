/** The TLS Secrets that Ingresses and Gateways name, and whether cert-manager issues them. */
import type { ApiObject } from '#protocol/objects'

export const TLS_KEYS = ['tls.crt', 'tls.key']

/** An Ingress or a Gateway, and a Secret from which it takes a certificate. */
export interface CertificateUse {
  readonly from: ApiObject
  readonly name: string
  readonly namespace: string | undefined
  /** The field that names the Secret. */
  readonly path: string
}

/** Nothing may have validated these fields yet. */
interface IngressManifest extends ApiObject {
  readonly spec?: { readonly tls?: readonly ({ readonly secretName?: string } | null)[] }
}

interface GatewayManifest extends ApiObject {
  readonly spec?: { readonly listeners?: readonly { readonly tls?: ListenerTls }[] }
}
interface ListenerTls {
  readonly mode?: string
  readonly certificateRefs?: readonly { readonly kind?: string; readonly name?: string; readonly namespace?: string }[]
}

/** Lists the Secrets of an Ingress or a Gateway. Any other object has none. */
export const listCertificates = (from: ApiObject): CertificateUse[] => [
  ...listIngressCertificates(from),
  ...listGatewayCertificates(from),
]

function listGatewayCertificates(from: GatewayManifest): CertificateUse[] {
  if (from.kind !== 'Gateway' || !from.apiVersion.startsWith('gateway.networking.k8s.io/')) return []
  const listeners = from.spec?.listeners
  if (!Array.isArray(listeners)) return []
  return listeners.flatMap((listener, i) => {
    const { mode, certificateRefs }: ListenerTls = listener?.tls ?? {}
    if (mode === 'Passthrough' || !Array.isArray(certificateRefs)) return []
    return certificateRefs.flatMap((reference, j) => {
      const { kind = 'Secret', name, namespace = from.metadata.namespace } = reference ?? {}
      const path = `spec.listeners[${i}].tls.certificateRefs[${j}]`
      return kind === 'Secret' && name ? { from, name: String(name), namespace, path } : []
    })
  })
}

function listIngressCertificates(from: ApiObject): CertificateUse[] {
  const { namespace, annotations } = from.metadata
  const tls = (from as IngressManifest).spec?.tls
  if (from.kind !== 'Ingress' || !Array.isArray(tls)) return []
  if (annotations?.['nginx.ingress.kubernetes.io/ssl-passthrough'] === 'true') return []
  // An entry without a name asks for the controller's default certificate.
  return tls.flatMap((entry, i) =>
    entry?.secretName ? { from, name: entry.secretName, namespace, path: `spec.tls[${i}].secretName` } : [],
  )
}

/** Whether cert-manager issues the certificate. It does so only in the namespace of the annotated object. */
function isIssued({ from: { metadata }, namespace }: CertificateUse): boolean {
  const { annotations } = metadata
  const issuer = annotations?.['cert-manager.io/issuer'] || annotations?.['cert-manager.io/cluster-issuer']
  return metadata.namespace === namespace && (Boolean(issuer) || annotations?.['kubernetes.io/tls-acme'] === 'true')
}

/** Whether cert-manager issues the Secret of `use`, for that object or for another one among `uses`. */
export const isIssuedForAny = (
  uses: readonly CertificateUse[],
  { name, namespace }: Pick<CertificateUse, 'name' | 'namespace'>,
): boolean => uses.some((each) => each.name === name && each.namespace === namespace && isIssued(each))
