import { SortedMap } from '#actor-model/base/sorted-map'
import { IMPLEMENTED_ELSEWHERE } from '#protocol/cloud'
import type { MachineHarness } from '#test/support/machine-harness'
import { CLOUD_ERROR, cloudResult, LOST } from '../helpers.ts'

export const INPUT = {
  apiserver: 'api/h',
  user: { name: 'u', groups: [] },
  recorder: 'r/h',
  supervisor: 's/h',
  key: 'a',
}
export const OK = { type: 'api.response', code: 200 }
export const ELSEWHERE = { type: 'cloud.error', error: IMPLEMENTED_ELSEWHERE }
export const makeObject = (spec: object = {}, metadata: object = {}, status: object = {}) => ({
  metadata: { name: 'a', uid: '1', ...metadata },
  spec,
  status,
})
const toCache = (object?: object) => ({ objects: SortedMap.of(object === undefined ? [] : [['a', object]]) })
export const changed = (resource: string, current?: object) => ({
  type: 'cache.changed',
  resource,
  cache: toCache(current),
  deltas: [{ key: 'a', current }],
})
export const sync = (resource: string, object?: object) => ({
  type: 'sync.requested',
  view: { [resource]: toCache(object) },
})
export const failRequest = <C>(waiting: MachineHarness<C>) => [
  waiting.on({ ...OK, code: 500 }),
  waiting.on(LOST),
  waiting.after('request timeout'),
]
export const failCloudCall = <C>(waiting: MachineHarness<C>) => [waiting.on(CLOUD_ERROR), waiting.on(LOST)]
export const instanceWith = (...ips: string[]) =>
  cloudResult({ providerID: 'x://a', addresses: ips.map((address) => ({ type: 'InternalIP', address })) })
