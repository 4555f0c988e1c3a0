import type { HttpRequestMessage } from '#protocol/packet'

/** What routing reads of a request. */
export interface RoutedRequest extends HttpRequestMessage {
  /** In lower case, and without a port. */
  readonly host: string
  readonly protocol: 'HTTP' | 'HTTPS'
  /** The port of the client's URL. */
  readonly port: number
  readonly method: string
}

/** TLS is not simulated, so the proxy's port tells the protocol. Any other port of the URL is in the `Host` header. */
export function toRoutedRequest(
  message: HttpRequestMessage & { readonly host: string },
  proxyPort: number,
): RoutedRequest {
  const { host, path, query, headers, method = 'GET' } = message
  const port = Number(/:(\d+)$/.exec(String(headers?.['host'] ?? host))?.[1] ?? proxyPort)
  const protocol = proxyPort === 443 ? 'HTTPS' : 'HTTP'
  return { host: host.replace(/:\d+$/, '').toLowerCase(), protocol, port, method, path, query, headers }
}

/** Compares whole path elements, and ignores a final slash, as both the Ingress API and the Gateway API specify. */
export const hasPathPrefix = (path: string, prefix: string): boolean =>
  `${path}/`.startsWith(prefix.replace(/\/?$/, '/'))
