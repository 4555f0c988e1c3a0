/** The messages between the simulation and the thread that holds an operator's sockets and process. */
import type { OutgoingHttpHeaders } from 'node:http'
import type { HttpRequest } from '#machines/control-plane/kube-apiserver/http'
import type { PodExecOptions } from '#machines/control-plane/kube-apiserver/pod-subresources/exec-location'
import type { PodExecResult } from '#protocol/api'
import type { WebhookHttpRequest, WebhookHttpResponse } from '#protocol/webhook'
import type { ClusterCertificates } from '../../serve/certificates.ts'

/** A webhook with this origin and no `caBundle` is redirected to the operator's actual webhook port. */
export const OPERATOR_WEBHOOK_ORIGIN = 'https://localhost:9443'

export interface RelayAddress {
  readonly url: string
  readonly certificates: ClusterCertificates
  /** Where the operator looks for its kubeconfig. */
  readonly kubeconfig: string
}

export type RelayCommand =
  | { readonly type: 'start'; readonly command: string; readonly webhookPort: number | undefined }
  /** Kills the process and drops its connections. The relay thread replies with `stopped`. */
  | { readonly type: 'stop' }
  | { readonly type: 'probe' }
  | { readonly type: 'head'; readonly id: number; readonly code: number; readonly headers: OutgoingHttpHeaders }
  | { readonly type: 'write' | 'end'; readonly id: number; readonly chunk: string | Uint8Array | undefined }
  | { readonly type: 'abort'; readonly id: number }
  /** Accepts the protocol upgrade of an exec request, and sends the command's output and exit status. */
  | { readonly type: 'exec'; readonly id: number; readonly options: PodExecOptions; readonly result: PodExecResult }
  | { readonly type: 'webhook'; readonly id: number; readonly request: WebhookHttpRequest }

export type RelayEvent =
  | ({ readonly type: 'listening' } & RelayAddress)
  | { readonly type: 'error'; readonly message: string }
  | { readonly type: 'request'; readonly id: number; readonly request: HttpRequest; readonly hasCertificate: boolean }
  | { readonly type: 'closed'; readonly id: number }
  | { readonly type: 'log'; readonly lines: readonly string[] }
  | { readonly type: 'exited'; readonly code: number | null; readonly signal: string | null }
  | { readonly type: 'stopped' }
  | { readonly type: 'probed'; readonly isRunning: boolean }
  | { readonly type: 'webhook'; readonly id: number; readonly response: WebhookHttpResponse }
