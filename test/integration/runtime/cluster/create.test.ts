import { expect, test } from 'vitest'
import { setup } from 'xstate'
import { createCluster } from '#runtime/cluster/create'
import { InvalidOptionsError } from '#runtime/cluster-state/options/options'

test('createCluster waits for Ready nodes unless ready is false', () => {
  const ready = createCluster({ nodes: 2 })
  expect(['node-1', 'node-2'].map((name) => ready.node(name).ready)).toEqual([true, true])
  expect(ready.recording.operations).toEqual([])
  const cold = createCluster({ nodes: 2, ready: false })
  expect([cold.now, cold.revision, cold.get('nodes')]).toEqual([0, 0, []])
})

test('a cluster without nodes is ready when its API accepts a pod', () => {
  const cluster = createCluster({ nodes: 0 })
  expect(cluster.get('ns', 'default')).toBeDefined()
  expect(cluster.kubectl.attempt('get nodes').exitCode).toBe(0)
  expect(cluster.kubectl.attempt('run web --image=nginx').exitCode).toBe(0)
})

test('initial objects are applied once the cluster is ready', () => {
  const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' } }
  expect(createCluster({ nodes: 0, objects: [settings] }).get('cm', 'settings')).toBeDefined()
})

test('invalid options are rejected', () => {
  expect(() => createCluster({ controlPlanes: 3, etcd: 4 })).toThrow(InvalidOptionsError)
})

test('custom machines can be spawned', () => {
  const customMachine = setup({}).createMachine({
    id: 'own',
    initial: 'resting',
    states: { resting: { tags: 'at rest' } },
  })
  const cluster = createCluster({ nodes: 0, machines: [customMachine] })
  cluster.system.operate({ op: 'spawn', address: 'own/workstation', machine: 'own', input: undefined })
  expect(cluster.actor('own/workstation').getSnapshot().value).toBe('resting')
})

test('rejects labels for a node that does not exist', () => {
  const create = () => createCluster({ nodes: 1, labels: { 'node-2': {} } })
  expect(create).toThrow(InvalidOptionsError)
  expect(create).toThrow('labels: there is no node "node-2"; choose from node-1')
})
