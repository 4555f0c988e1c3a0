/** API server responses for tests that step a machine manually. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { ApiResponse } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'

export const okResponse = (object: unknown = {}): ApiResponse => ({
  type: 'api.response',
  code: 200,
  object: object as ApiObject,
})
export const errorResponse = (code: number, reason: string, message = reason): ApiResponse => ({
  type: 'api.response',
  code,
  status: { kind: 'Status', apiVersion: 'v1', status: 'Failure', code, reason, message },
})
export const listResponse = (objects: readonly ApiObject[], resourceVersion: string): ApiResponse => ({
  type: 'api.response',
  code: 200,
  list: {
    view: `@${resourceVersion}`,
    objects: SortedMap.of(
      objects.map((object) => [`${object.metadata.namespace}/${object.metadata.name}`, object] as const),
    ),
    resourceVersion,
  },
})
export const callLostEvent = (channel = '') => ({ type: 'call.lost', channel, reason: 'reset' })
/** Passes an inline event literal through without an excess property check. */
export const asEvent = <E extends { readonly type: string }>(event: E): E => event
