/** The client of an external system that `reconcile` and the function of `fromClient` receive. */
import type { ApiResponse } from '#protocol/api'
import type { ExternalRequest, ExternalResponse } from '#protocol/external-system'
import { copyData } from './copy-data.ts'
import { ExternalCallError, type ExternalClient, type ExternalSystem } from './types.ts'

export type ExternalClientRequest = Omit<ExternalRequest, 'type' | 'user'>

/** @param send Returns an API response if the connection failed. */
export function createExternalClient<Calls>(
  { name: system, calls }: ExternalSystem<unknown, Calls>,
  send: (request: ExternalClientRequest) => ExternalResponse | ApiResponse,
): ExternalClient<Calls> {
  const createMethod =
    (call: string) =>
    (...args: readonly unknown[]): unknown => {
      const label = `${system}.${call}`
      const response = send({ system, call, args: copyData(args, `${label}: arguments`) })
      if (response.type === 'external.result') return copyData(response.result, 'result')
      if (response.type === 'external.exception') throw response.error
      const failure = response.type === 'external.failure' ? response : response.status
      const { code = 0, reason = '', message = '' } = failure ?? {}
      throw new ExternalCallError(`${label}: ${message}`, { code, reason })
    }
  const methods = Object.keys(calls as object).map((call) => [call, createMethod(call)])
  return Object.fromEntries(methods)
}
