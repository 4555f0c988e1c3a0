import { expect, it } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'

const POD = '{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{name: c, image: nginx}]}}'
const createService = (cluster: Cluster, name: string) =>
  cluster.apply(`{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {ports: [{port: 80}]}}`)

it('admits a pod without a ServiceAccount in no simulated time, and never acts on it', () => {
  const cluster = createCluster({ apiOnly: true })
  const startMs = cluster.now
  cluster.apply(POD)
  expect(cluster.now).toBe(startMs)
  const pods = cluster.get('pods')
  cluster.run('5m')
  expect(cluster.get('pods')).toEqual(pods)
  expect(pods[0]?.spec.tolerations).toHaveLength(2)
  expect([...cluster.get('serviceaccounts'), ...cluster.get('nodes')]).toEqual([])
})

it('disables exactly the listed admission plugins', () => {
  expect(() => createCluster({ apiOnly: true, disabledAdmissionPlugins: [] }).apply(POD)).toThrow(
    'serviceaccount "default" not found',
  )
  const cluster = createCluster({
    apiOnly: true,
    disabledAdmissionPlugins: ['ServiceAccount', 'DefaultTolerationSeconds'],
  })
  cluster.apply(POD)
  expect(cluster.get('pods').map(({ spec }) => spec.tolerations)).toEqual([undefined])
})

it('allocates every address of serviceCidr, then rejects Services', () => {
  const cluster = createCluster({ apiOnly: true, serviceCidr: '10.0.0.0/27' })
  for (let i = 0; i < 29; i++) createService(cluster, `s${i}`)
  expect(new Set(cluster.get('services').map(({ spec }) => spec.clusterIP))).toEqual(
    new Set(Array.from({ length: 30 }, (_, i) => `10.0.0.${i + 1}`)),
  )
  expect(() => createService(cluster, 'extra')).toThrow('failed to allocate a serviceIP: range is full')
})

it.each([
  [{ apiOnly: true, nodes: 1 }, 'nodes: an API-only cluster has no nodes'],
  [{ disabledAdmissionPlugins: ['Typo'] }, 'Choose from NamespaceLifecycle'],
  [{ serviceCidr: '10.0.0.0/24' }, 'only with apiOnly'],
  [{ apiOnly: true, serviceCidr: 'fd00::/108' }, 'expected an IPv4 range'],
])('rejects %j', (options, message) => {
  expect(() => createCluster(options)).toThrow(message)
})

it('deletes a CRD that serves no version, together with its objects', () => {
  const cluster = createCluster({ apiOnly: true })
  const applyCrd = (served: boolean): void => {
    cluster.apply(`
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ships.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: ships, kind: Ship}
  versions: [{name: v1, storage: true, served: ${served}, schema: {openAPIV3Schema: {type: object}}}]`)
    cluster.run('1s')
  }
  const ship = (name: string) => `{apiVersion: example.com/v1, kind: Ship, metadata: {name: ${name}}}`
  applyCrd(true)
  cluster.apply(ship('old'))
  applyCrd(false)
  cluster.kubectl.delete('crd/ships.example.com')
  cluster.run('1s')
  expect(cluster.get('crds')).toEqual([])
  applyCrd(true)
  expect(cluster.get('ships')).toEqual([])
  cluster.apply(ship('old'))
  expect(cluster.get('ships')).toHaveLength(1)
})
