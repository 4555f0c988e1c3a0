/**
 * The API server's connection to a kubelet (pkg/kubelet/client). A real kubelet relays logs and commands. Here they go
 * directly to the container runtime, and a request to the kubelet's port stands for the connection.
 */

import { type Callee, type CallLostEvent, call } from '#actor-model/contract'
import { kubeletActor } from '#protocol/kubelet'
import type { HttpRequest } from '#protocol/network'

export const KUBELET_PORT = 10_250
export const KUBELET_DIAL_TIMEOUT_MS = 30_000

export function dialKubelet(node: string) {
  const kubelet: string = kubeletActor.at(node)
  return call(kubelet as Callee<HttpRequest>, { type: 'http.request', port: KUBELET_PORT, path: '/healthz' }, 'kubelet')
}

/** Returns the end of Go's error message for a connection that failed. */
export function formatConnectionLoss({ reason, timeout }: CallLostEvent): string {
  if (timeout !== undefined) return 'i/o timeout'
  return reason === 'refused' ? 'connect: connection refused' : 'EOF'
}
