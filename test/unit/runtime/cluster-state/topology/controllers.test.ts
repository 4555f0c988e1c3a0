import { expect, test } from 'vitest'
import { localPathProvisionerRegistrations } from '#machines/addons/local-path-provisioner/index'
import { builtInControllers } from '#machines/control-plane/kube-controller-manager/controllers/index'
import { resolveClusterOptions } from '#runtime/cluster-state/options/options'
import { listClusterControllers } from '#runtime/cluster-state/topology/controllers'

const LAMPS = { group: 'a.b', version: 'v1', kind: 'Lamp', plural: 'lamps', namespaced: true }

const getNames = (controllers: readonly { descriptor: { name: string } }[]) =>
  controllers.map(({ descriptor }) => descriptor.name)
const listNames = (options: Parameters<typeof resolveClusterOptions>[0]) =>
  getNames(listClusterControllers(resolveClusterOptions({ kubernetesVersion: '1.36', csi: false, ...options })))

test('custom controllers are added after the built-in ones', () => {
  const custom = { descriptor: { name: 'own', caches: [] }, machines: [] }
  expect(listNames({ controllers: [custom], localVolumes: false })).toEqual(getNames([...builtInControllers, custom]))
})

test('the local-path provisioner runs by default', () => {
  expect(listNames({})).toEqual(getNames([...builtInControllers, ...localPathProvisionerRegistrations]))
})

test('the resource claim controller needs its API', () => {
  expect(listNames({ kubernetesVersion: '1.33' })).not.toContain('resource-claim')
})

test('the garbage collector watches custom resources and is memoized per resource list', () => {
  const options = resolveClusterOptions({
    kubernetesVersion: '1.36',
    resources: [LAMPS],
    localVolumes: false,
    csi: false,
  })
  const [first, second] = [listClusterControllers(options), listClusterControllers(options)]
  const collector = first.find(({ descriptor }) => descriptor.name === 'garbage-collector')
  expect(collector?.descriptor.caches).toContainEqual({ resource: 'lamps.a.b', only: 'ownership' })
  expect(second).toContain(collector)
  expect(first).toHaveLength(builtInControllers.length)
})
