/** Messages between a controller and a system outside Kubernetes that the user has defined. */
import type { EventObject } from 'xstate'
import type { ActorAddress, Exchange } from '#actor-model/contract'
import type { UserInfo } from './api.ts'
import type { CallClass } from './packet.ts'

/** The host that runs every external system. */
export const EXTERNAL_SYSTEMS_HOST = 'external'
export const toExternalSystemAddress = (name: string): ActorAddress<ExternalSystemProtocol> =>
  `external-${name}/${EXTERNAL_SYSTEMS_HOST}`
/** The XState system ID under which a spawned machine finds an external system of its cluster. */
export const toExternalSystemId = (name: string): string => `orrery.external.${name}`

export interface ExternalRequest {
  readonly type: 'external.request'
  /** The caller's identity. */
  readonly user: UserInfo
  readonly system: string
  readonly call: string
  readonly args: readonly unknown[]
  /** Set if the request stands for a call that a program makes or answers. */
  readonly callClass?: CallClass
}
export const isExternalRequest = (event: EventObject): event is ExternalRequest => event.type === 'external.request'

/** The call returned. */
export interface ExternalResult {
  readonly type: 'external.result'
  readonly result: unknown
}
/** The call threw, and did not change the state. */
export interface ExternalException {
  readonly type: 'external.exception'
  readonly error: unknown
}
/** A fault rejected the call without executing it. */
export interface ExternalFailure {
  readonly type: 'external.failure'
  readonly code: number
  readonly reason: string
  readonly message: string
}
export type ExternalResponse = ExternalResult | ExternalException | ExternalFailure
export const EXTERNAL_RESPONSE_TYPES = ['external.result', 'external.exception', 'external.failure']

/** Each external system has its own machine, whose id is also its role. */
export interface ExternalSystemProtocol {
  readonly machine: string
  readonly input: unknown
  readonly calls: Exchange<ExternalRequest, ExternalResponse>
}
