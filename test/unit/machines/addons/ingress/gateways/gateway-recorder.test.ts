import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { GATEWAYS } from '#machines/addons/ingress/gateways/gateway-api'
import { gatewayRecorderMachine } from '#machines/addons/ingress/gateways/gateway-recorder'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const changed = (resource: string, objects: Record<string, object>) => ({
  type: 'cache.changed',
  resource,
  cache: { objects: SortedMap.of(Object.entries(objects)) },
})
const annotated = (ids: string) => ({ metadata: { annotations: { 'orrery.dev/known-gateways': ids } } })

test('adds a Gateway to the annotation once the namespace exists, even if the Gateway is gone by then', () => {
  const waiting = startMachine(gatewayRecorderMachine, { apiserver: 'kube-apiserver/cp-1' })
    .on(changed(GATEWAYS, { 'a/new': { metadata: { namespace: 'a', name: 'new' } } }))
    .on(changed(GATEWAYS, {}))
  expect(waiting.state).toBe('recorded')
  const retrying = waiting
    .on(changed('namespaces', { 'ingress-nginx': annotated('Gateway/a/old') }))
    .after('retry period')
  const complete = annotated('Gateway/a/new,Gateway/a/old')
  expect(retrying.effectsOfType('call').at(-1)).toMatchObject({ event: { body: complete } })
  expect(retrying.on(changed('namespaces', { 'ingress-nginx': complete })).after('retry period').state).toBe('recorded')
})
expectFullCoverage(gatewayRecorderMachine)
