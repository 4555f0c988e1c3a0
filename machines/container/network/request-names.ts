/** Names the target of a request as its sender wrote it. From outside, `request.host` is only the address of a node. */
import type { NetworkRequest } from './types.ts'

/** Returns the host in the `Host` header, or the host to connect to if the request is not HTTP. */
export function getRequestedHost({ host, payload }: NetworkRequest): string {
  return payload?.kind === 'http' ? payload.host : host
}

/** Returns `host:port`, or the `Host` header if that names another host, because the port may then be a node port. */
export function formatRequestTarget({ host, port, payload }: NetworkRequest): string {
  if (payload?.kind !== 'http' || payload.host === host) return `${host}:${port}`
  return String(payload.headers?.['host'] ?? payload.host)
}
