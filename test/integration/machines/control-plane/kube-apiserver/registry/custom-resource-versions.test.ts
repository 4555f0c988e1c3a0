import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

const CRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: shapes.example.com}
spec:
  group: example.com
  scope: Cluster
  names: {kind: Shape, plural: shapes}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {size: {type: integer, maximum: 9223372036854775807}}}}}
  - {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object, required: [area], properties: {area: {type: integer}}}}}
`

test('a manifest is written in its own version, with exact integers', () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.apply(CRD)
  for (const size of [1_700_000_000_123_456_789n, 1_700_000_000_123_456_788n]) {
    cluster.apply(`{apiVersion: example.com/v1, kind: Shape, metadata: {name: a}, size: ${size}}`)
    const [shape] = cluster.fork().get('shapes.example.com') as unknown as readonly { size: string }[]
    expect(BigInt(shape?.size ?? 0)).toBe(size)
  }
})
