import { expect, test } from 'vitest'
import { toDependencyCause } from '#machines/container/dependencies/rules'
import type { RequestFailure } from '#machines/container/network/types'
import type { Service } from '#protocol/objects'
import { lacksProxyRule } from '#runtime/cluster-state/diagnosis/proxy-lag'

const SERVICE = { metadata: { name: 'web', namespace: 'shop' }, spec: { clusterIP: '10.96.0.2' } } as Service
const REFUSED: RequestFailure = { hop: 'service', error: 'refused', object: 'Service/shop/web', reason: 'any words' }
const NO_ENDPOINTS: RequestFailure = { ...REFUSED, missingRule: { kind: 'endpoints' } }
const CALL = { workload: 'Deployment/shop/front', pod: 'shop/front-0', destination: 'web:80' }

test.each<[string, RequestFailure, boolean]>([
  ['found no endpoint', NO_ENDPOINTS, true],
  ['needed a call that found no endpoint', { error: 'status', ...toDependencyCause(CALL, NO_ENDPOINTS) }, true],
  ['found no rule for the address', { ...REFUSED, missingRule: { kind: 'service-ip', ip: '10.96.0.2' } }, true],
  ['found no rule for another address', { ...REFUSED, missingRule: { kind: 'service-ip', ip: '10.96.0.20' } }, false],
  ['has only the words of a missing rule', { ...REFUSED, reason: 'Service shop/web has no ready endpoints' }, false],
  ['failed in its DNS query', { ...NO_ENDPOINTS, hop: 'dns' }, false],
  ['met a fault', { ...NO_ENDPOINTS, faultId: 0 }, false],
  ['found no endpoint of another Service', { ...NO_ENDPOINTS, object: 'Service/shop/db' }, false],
])('whether a request that %s lacks a rule for the Service', (_, failure, expected) => {
  expect(lacksProxyRule(failure, SERVICE)).toBe(expected)
})
