import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { defaultStorageClassMachine } from '#machines/addons/local-path-provisioner/default-class'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const input = { apiserver: 'kube-apiserver/cp-1', user: { name: 'admin', groups: [] } }

test('retries until the StorageClass is created', () => {
  const creating = startMachine(defaultStorageClassMachine, input)
  expect(creating.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'create', name: 'standard' })
  for (const waiting of [
    creating.on(callLostEvent()),
    creating.on(errorResponse(503, 'no')),
    creating.after('request timeout'),
  ])
    expect(waiting.after('retry period').state).toBe('creating')
  const done = creating.on(okResponse())
  expect([done.state, done.effectsOfType('write')]).toMatchObject(['done', [{ key: 'installed' }]])
})
test('does not create the StorageClass again after a restart', () => {
  const again = startMachine(defaultStorageClassMachine, input, 'default-storage-class/cp-1', {
    disk: SortedMap.of<unknown>([['installed', true]]),
  })
  expect([again.state, again.effects]).toEqual(['done', []])
})

expectFullCoverage(defaultStorageClassMachine)
