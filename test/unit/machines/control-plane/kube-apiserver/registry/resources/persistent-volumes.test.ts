import { expect, test } from 'vitest'
import { getRegistryStrategy } from '#machines/control-plane/kube-apiserver/registry/strategy'
import type { ApiObject } from '#protocol/objects'
import { getBuiltInResource, makeApiObject } from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const strategy = getRegistryStrategy(getBuiltInResource('persistentvolumes'))
const [CREATED_AT, NOW, CLIENT_TIME] = ['2026-01-01T00:00:00Z', '2026-01-02T00:00:00Z', '2020-01-01T00:00:00Z']
const volume = (phase: string, since?: string) =>
  makeApiObject('PersistentVolume', {
    status: { phase, ...(since === undefined ? {} : { lastPhaseTransitionTime: since }) },
  })
const getStatus = (pv: ApiObject) => (pv as { readonly status?: object }).status

test('a new volume is Pending as of its creation time', () => {
  const created = makeApiObject('PersistentVolume', {}, { creationTimestamp: CREATED_AT })
  expect(getStatus(strategy.prepareForCreate(created))).toEqual({
    phase: 'Pending',
    lastPhaseTransitionTime: CREATED_AT,
  })
})
test.each([
  ['a phase change with the old time gets the current time', volume('Bound', CREATED_AT), NOW],
  ['a phase change without a time gets the current time', volume('Bound'), NOW],
  ['a phase change keeps a time set by the client', volume('Bound', CLIENT_TIME), CLIENT_TIME],
  ['an unchanged phase keeps the old time', volume('Pending'), CREATED_AT],
])('%s', (_, next, lastPhaseTransitionTime) => {
  const previous = volume('Pending', CREATED_AT)
  expect(getStatus(strategy.prepareForStatus(next, previous, Date.parse(NOW)))).toMatchObject({
    lastPhaseTransitionTime,
  })
})
