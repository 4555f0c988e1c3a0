import { expect, test } from 'vitest'
import { withEphemeralContainers } from '#machines/control-plane/kube-apiserver/registry/subresources/ephemeral-containers'
import type { Pod } from '#protocol/objects'

const pod = (spec: object, labels = {}): Pod =>
  ({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web', labels }, spec }) as unknown as Pod

test('only ephemeralContainers is taken from the request', () => {
  const sent = pod({ nodeName: 'elsewhere', ephemeralContainers: [{ name: 'dbg', image: 'busybox' }] }, { a: 'b' })
  const current = pod({ nodeName: 'node-1', containers: [] })
  expect(withEphemeralContainers(sent, current)).toEqual(
    pod({ nodeName: 'node-1', containers: [], ephemeralContainers: [{ name: 'dbg', image: 'busybox' }] }),
  )
})
