/** Builds objects of the Gateway API, and reads their status. */
import type { Cluster } from '#runtime/public-api/index'

export const GROUP = 'gateway.networking.k8s.io'
export const HTTP_LISTENER = { name: 'http', port: 80, protocol: 'HTTP' }

/** @param key `namespace/name`, or a name alone. */
function toMetadata(key: string) {
  const [name, namespace] = key.split('/').reverse()
  return { name, ...(namespace && { namespace }) }
}

const build = (kind: string, key: string, spec: object) => ({
  apiVersion: `${GROUP}/v1`,
  kind,
  metadata: toMetadata(key),
  spec,
})

export const gatewayClass = (name: string) => build('GatewayClass', name, { controllerName: 'example.com/edge' })

export const gateway = (key: string, listeners: readonly object[] = [HTTP_LISTENER]) =>
  build('Gateway', key, { gatewayClassName: 'edge', listeners })

export const to = (name: string, fields = {}) => ({ backendRefs: [{ name, port: 80, ...fields }] })

/** The route's parent is the Gateway `default/front`, unless `spec` says otherwise. */
export const route = (key: string, rules: readonly object[], spec = {}) =>
  build('HTTPRoute', key, { parentRefs: [{ name: 'front', namespace: 'default' }], rules, ...spec })

/** Lets objects of the kind `from` in the namespace `default` refer to one object in the namespace `other`. */
export const grant = (from: string, kind: string, name: string) => ({
  ...build('ReferenceGrant', 'other/grant', {
    from: [{ group: GROUP, kind: from, namespace: 'default' }],
    to: [{ group: '', kind, name }],
  }),
  apiVersion: `${GROUP}/v1beta1`,
})

export function backend(key: string): object[] {
  const metadata = toMetadata(key)
  const labels = { app: metadata.name }
  const containers = [{ name: 'web', image: 'shop/web' }]
  return [
    { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, labels }, spec: { containers } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
  ]
}

const toPem = (label: string) => `-----BEGIN ${label}-----\nc3RhbmQtaW4=\n-----END ${label}-----\n`

export const tlsSecret = (key: string, certificate = toPem('CERTIFICATE')) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: toMetadata(key),
  type: 'kubernetes.io/tls',
  stringData: { 'tls.crt': certificate, 'tls.key': toPem('PRIVATE KEY') },
})

export const httpsListener = (certificateRef: object) => ({
  name: 'https',
  port: 443,
  protocol: 'HTTPS',
  tls: { certificateRefs: [certificateRef] },
})

interface Conditions {
  readonly conditions: readonly {
    readonly type: string
    readonly status: string
    readonly reason: string
    readonly observedGeneration: number
    readonly lastTransitionTime: string
  }[]
}
interface Status extends Conditions {
  readonly addresses: readonly object[]
  readonly listeners: readonly (Conditions & { readonly attachedRoutes: number; readonly supportedKinds: object[] })[]
  readonly parents: readonly (Conditions & { readonly controllerName: string; readonly parentRef: object })[]
}

export function readObject(cluster: Cluster, kind: string, key: string) {
  const { name, namespace = 'default' } = toMetadata(key)
  return JSON.parse(cluster.kubectl(`get ${kind} ${name} -n ${namespace} -o json`)) as {
    readonly metadata: { readonly generation: number; readonly resourceVersion: string }
    readonly status: Status
  }
}

/** Returns, for example, `{ Accepted: 'True Accepted' }`. */
export const summarize = (status: Conditions | undefined): Record<string, string> =>
  Object.fromEntries((status?.conditions ?? []).map((each) => [each.type, `${each.status} ${each.reason}`]))
