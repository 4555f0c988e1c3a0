import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { addonInstallerMachine } from '#machines/addons/kubeadm/addon-installer'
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

test('a Deployment waits until all nodes have started, but not forever', () => {
  const input = { apiserver: 'a/b', requests: [{ resource: 'deployments.apps' }], nodeCount: 2 }
  const listing = startMachine(addonInstallerMachine, input)
  const list = (...items: object[]) =>
    listing.on({
      type: 'api.response',
      code: 200,
      list: { objects: SortedMap.of(items.map((node, i) => [`node-${i}`, node] as const)) },
    })
  const tainted = (key: string) => ({ spec: { taints: [{ key }] } })
  expect(list({}, tainted('dedicated')).state).toBe('creating')
  for (const waiting of [
    list({}),
    list({}, tainted('node.kubernetes.io/not-ready')),
    listing.on({ type: 'call.lost' }),
  ]) {
    expect(waiting.after('retry period').effectsOfType('call')).toMatchObject([{ event: { resource: 'nodes' } }])
    expect(waiting.after('node startup timeout').state).toBe('creating')
  }
})

test('adds only the keys that an existing ConfigMap lacks, unless someone else has written it meanwhile', () => {
  const requests = [{ resource: 'configmaps', name: 'a', body: { data: { old: '1', new: '2' } } }]
  const failed = (code: number, reason: string) => ({ type: 'api.response', code, status: { reason } }) as const
  const create = (addsMissingKeys: boolean) =>
    startMachine(addonInstallerMachine, { apiserver: 'a/b', requests, addsMissingKeys }).on(
      failed(409, 'AlreadyExists'),
    )
  expect(create(false).state).toBe('installed')
  const reading = create(true)
  const read = (data: object) =>
    reading.on({ type: 'api.response', code: 200, object: { metadata: { resourceVersion: '7' }, data } })
  expect(read({ old: 'x', new: 'y' }).state).toBe('installed')
  const adding = read({ old: 'x' })
  const [patch] = adding.effectsOfType('call')
  expect(Object(patch).event.body).toEqual({ metadata: { resourceVersion: '7' }, data: { new: '2' } })
  expect(adding.on({ type: 'api.response', code: 200 }).state).toBe('installed')
  expect(adding.on(failed(422, 'Invalid')).state).toBe('installed')
  for (const step of [reading, adding])
    for (const retry of [
      step.on(failed(409, 'Conflict')),
      step.on({ type: 'call.lost' }),
      step.after('request timeout'),
    ])
      expect(retry.after('retry period').state).toBe('creating')
})

expectFullCoverage(addonInstallerMachine)
