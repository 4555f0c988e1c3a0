/**
 * Messages between the scheduler and its extenders (k8s.io/kube-scheduler/extender/v1) or out-of-tree Permit plugins.
 * An extender is an external HTTP service at the address `extender/workstation/<url>`, implemented by a gateway in live
 * mode or by a custom machine.
 */
import type { Duration } from '#actor-model/contract'
import { type Callee, defineActor, type Exchange, type Recipient } from '#actor-model/contract'
import type { ApiServerAddress, UserInfo } from './api.ts'
import type { Pod } from './objects.ts'

/** An HTTP POST of a JSON body to a scheduler extender. */
export interface ExtenderRequest {
  readonly type: 'extender.request'
  readonly url: string
  readonly body: unknown
}
export interface ExtenderResponse {
  readonly type: 'extender.response'
  /** The HTTP status code. */
  readonly code: number
  readonly body: unknown
  /** The transport error, if no HTTP response arrived. */
  readonly error?: string
}

/**
 * Converts a URL to an actor address: `https://example.com:8888/scheduler` becomes
 * `extender/workstation/example.com:8888/scheduler`.
 */
export const toExtenderAddress = (urlPrefix: string): Callee<ExtenderRequest> =>
  `extender/workstation/${urlPrefix.replace(/^https?:\/\//, '').replace(/\/+$/, '')}`

/** Calls a Permit plugin to check whether the pod may be bound to its reserved node. */
export interface PermitRequest {
  readonly type: 'permit.request'
  readonly pod: Pod
  readonly node: string
  /** The actor that receives `permit.allowed` or `permit.rejected` after a `wait` verdict. */
  readonly waiter: Recipient<PermitAllowed | PermitRejected>
}
/** A Permit plugin's answer to a `permit.request`. */
export interface PermitResponse {
  readonly type: 'permit.response'
  /**
   * Whether the pod may be bound now (`allow`), must wait for `permit.allowed` or `permit.rejected` (`wait`), or is
   * refused (`reject`).
   */
  readonly verdict: 'allow' | 'wait' | 'reject'
  /** The reason for a rejection. */
  readonly message?: string
  /** How long the pod may wait, such as `'30s'`. The default and the maximum are 15 minutes. */
  readonly timeout?: Duration
}
/** The event that lets a waiting pod be bound, after a Permit plugin has answered `wait`. */
export interface PermitAllowed {
  readonly type: 'permit.allowed'
  readonly plugin: string
}
/** The event that rejects a waiting pod, after a Permit plugin has answered `wait`. */
export interface PermitRejected {
  readonly type: 'permit.rejected'
  readonly plugin: string
  readonly message: string
}

/** The input of a custom Permit plugin machine. */
export interface PermitPluginInput {
  readonly apiserver: ApiServerAddress
  readonly user: UserInfo
}

/** A user's Permit plugin. */
export interface PermitPluginProtocol {
  readonly machine: string
  readonly input: PermitPluginInput
  readonly calls: Exchange<PermitRequest, PermitResponse>
}
export const permitPluginActor = defineActor<PermitPluginProtocol, [host: string, name: string]>('permit-plugin')
