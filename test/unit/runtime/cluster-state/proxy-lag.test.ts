import { expect, test } from 'vitest'
import type { RequestFailure } from '#machines/container/network/types'
import { describeMissingEndpoints } from '#protocol/network'
import type { Service } from '#protocol/objects'
import { lacksProxyRule } from '#runtime/cluster-state/diagnosis/proxy-lag'

const SERVICE = { metadata: { name: 'web', namespace: 'shop' }, spec: { clusterIP: '10.96.0.2' } } as Service
const reason = describeMissingEndpoints('shop/web', undefined)

test.each<[Partial<RequestFailure>, boolean]>([
  [{}, true],
  [{ hop: 'container', dependency: { calls: [], hop: 'service', reason } }, true],
  [{ reason: 'the node has no rule for the Service IP 10.96.0.2' }, true],
  [{ reason: 'the node has no rule for the Service IP 10.96.0.20' }, false],
  [{ reason: describeMissingEndpoints('shop/web', 'http') }, false],
  [{ hop: 'ingress' }, false],
  [{ faultId: 0 }, false],
  [{ object: 'Service/shop/db' }, false],
])('a failure with %j lacks a rule: %s', (fields, expected) => {
  const failure: RequestFailure = { hop: 'service', error: 'refused', object: 'Service/shop/web', reason, ...fields }
  expect(lacksProxyRule(failure, SERVICE)).toBe(expected)
})
