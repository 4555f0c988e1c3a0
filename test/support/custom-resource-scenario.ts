/** A scenario that creates a CRD and one custom resource, then deletes the CRD. */
import type { Cluster } from '#runtime/public-api/index'

const LIGHTHOUSES = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: lighthouses.coast.example }
spec:
  group: coast.example
  scope: Namespaced
  names: { plural: lighthouses, kind: Lighthouse }
  versions:
    - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }
---
apiVersion: coast.example/v1
kind: Lighthouse
metadata: { name: dune }
`

export function runCustomResourceScenario(cluster: Cluster): void {
  cluster.apply(LIGHTHOUSES)
  cluster.kubectl.delete('crd/lighthouses.coast.example')
}
