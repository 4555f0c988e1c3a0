import { expect, test } from 'vitest'
import { addonInstallerMachine } from '#addons/kubeadm/addon-installer'
import { SortedMap } from '#runtime/base/sorted-map'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const start = (disk?: SortedMap<unknown>) =>
  startMachine(addonInstallerMachine, { apiserver: 'a/b', requests: [{ name: 'one' }, { name: 'two' }] }, 'i/b', {
    disk,
  })

test('creates each object, and does nothing after a restart', () => {
  const second = start().on({ type: 'api.response', code: 409, status: { reason: 'AlreadyExists' } })
  expect(second.effectsOfType('call')).toMatchObject([{ event: { name: 'two' } }])
  const writes = second.on({ type: 'api.response', code: 201 }).effectsOfType('write')
  expect(start(SortedMap.of(writes.map(({ key, value }) => [key, value] as const))).state).toBe('installed')
})

test('retries the same object after a failure', () => {
  for (const failed of [
    start().on({ type: 'api.response', code: 500 }),
    start().on({ type: 'call.lost' }),
    start().after('request timeout'),
  ])
    expect(failed.after('retry period').effectsOfType('call')).toMatchObject([{ event: { name: 'one' } }])
})

expectFullCoverage(addonInstallerMachine)
