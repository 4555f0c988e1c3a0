import { expect, test } from 'vitest'
import { localPathProvisionerRegistrations } from '#addons/local-path-provisioner/index'
import { resolveClusterOptions } from '#cluster/options/options'
import { listClusterControllers } from '#cluster/topology/controllers'
import { builtInControllers } from '#control-plane/kube-controller-manager/controllers/index'

const LAMPS = { group: 'a.b', version: 'v1', kind: 'Lamp', plural: 'lamps', namespaced: true }

test('custom controllers are added after the built-in ones', () => {
  const custom = { descriptor: { name: 'own', caches: [] }, machines: [] }
  expect(
    listClusterControllers(resolveClusterOptions({ controllers: [custom], localVolumes: false, csi: false })),
  ).toEqual([...builtInControllers, custom])
})

test('the local-path provisioner runs by default', () => {
  expect(listClusterControllers(resolveClusterOptions({ csi: false }))).toEqual([
    ...builtInControllers,
    ...localPathProvisionerRegistrations,
  ])
})

test('the garbage collector watches custom resources and is memoized per resource list', () => {
  const options = resolveClusterOptions({ resources: [LAMPS], localVolumes: false, csi: false })
  const [first, second] = [listClusterControllers(options), listClusterControllers(options)]
  const collector = first.find(({ descriptor }) => descriptor.name === 'garbage-collector')
  expect(collector?.descriptor.caches).toContainEqual({ resource: 'lamps.a.b', only: 'ownership' })
  expect(second).toContain(collector)
  expect(first).toHaveLength(builtInControllers.length)
})
