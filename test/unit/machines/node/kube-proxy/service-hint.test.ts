import { expect, test } from 'vitest'
import { describeUndeclaredTarget } from '#machines/node/kube-proxy/service-hint'
import type { NetworkHop } from '#protocol/packet'
import { appPod } from '#test/support/network-policies'

const toContainers = (containerPort: number) => [{ name: 'c', ports: [{ containerPort }] }]
const POD = appPod('a', 'shop', { containers: toContainers(80), initContainers: toContainers(81) })
const SERVICE = { hop: 'service', detail: '', servicePort: 'shop/my-api:http' } as const
const INGRESS = { hop: 'ingress', detail: '', backend: { object: 'Ingress/shop/i', service: 'web' } } as const
const ROUTE = { hop: 'route', detail: 'node-1 → node-2' } as const

test.each<[NetworkHop[], number, string | undefined]>([
  [[SERVICE, ROUTE], 82, 'my-api'],
  [[SERVICE, INGRESS], 82, 'web'],
  [[SERVICE], 80, undefined],
  [[SERVICE], 81, undefined],
  [[ROUTE], 82, undefined],
])('the hops %j to port %i name the Service %s', (hops, port, name) => {
  expect(describeUndeclaredTarget({ hops, port }, POD)).toBe(
    name &&
      `the selector and targetPort of Service shop/${name} lead to port 82 of that pod, which declares only 80, 81`,
  )
})

test('nothing is said about a destination whose ports are unknown', () => {
  for (const destination of [undefined, { metadata: POD.metadata }])
    expect(describeUndeclaredTarget({ hops: [SERVICE], port: 82 }, destination)).toBeUndefined()
})
