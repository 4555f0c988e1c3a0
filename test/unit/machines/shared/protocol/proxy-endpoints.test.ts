import { expect, test } from 'vitest'
import type { EndpointSlice } from '#protocol/objects'
import { categorizeEndpoints } from '#protocol/proxy-endpoints'

test.each([
  [{ serving: true, terminating: true }, true],
  [{ serving: false, terminating: true }, false],
  [{ serving: true, terminating: false }, false],
  [{ serving: true }, false],
])('an unready endpoint with %j takes traffic when none is ready: %s', (conditions, takesTraffic) => {
  const slice = {
    ports: [{ name: '', port: 80, protocol: 'TCP' }],
    endpoints: [{ addresses: ['10.0.0.1'], nodeName: 'a', conditions: { ready: false, ...conditions } }],
  } as unknown as EndpointSlice
  const endpoints = takesTraffic ? [{ ip: '10.0.0.1', port: 80 }] : []
  expect(categorizeEndpoints([slice], '', 'TCP', { node: 'a', zone: undefined })).toMatchObject({
    cluster: endpoints,
    local: endpoints,
    hasAnyEndpoints: takesTraffic,
  })
})

const hinted = (node: string, zone: string) => ({ forNodes: [{ name: node }], forZones: [{ name: zone }] })
test.each([
  ['its own node', 'a', 'x', hinted('c', 'y'), ['a']],
  ['its zone if its node has no endpoint', 'd', 'x', hinted('c', 'y'), ['a', 'b']],
  ['its zone if an endpoint lacks a node hint', 'a', 'x', { forZones: [{ name: 'y' }] }, ['a', 'b']],
  ['its own node if an endpoint lacks a zone hint', 'a', undefined, { forNodes: [{ name: 'c' }] }, ['a']],
  ['no endpoint if neither its node nor its zone has one', 'd', 'z', hinted('c', 'y'), ['a', 'b', 'c']],
])('with node hints, a proxy prefers %s', (_, node, zone, hintsOfThird, expected) => {
  const endpoints = [hinted('a', 'x'), hinted('b', 'x'), hintsOfThird].map((hints, i) => ({
    addresses: [`10.0.0.${i}`],
    nodeName: 'abc'[i],
    hints,
  }))
  const slice = { ports: [{ port: 80 }], endpoints } as unknown as EndpointSlice
  expect(categorizeEndpoints([slice], '', 'TCP', { node, zone }).cluster.map((each) => each.node)).toEqual(expected)
})
