import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { getPodStatus } from './helpers.ts'

const base = createCluster({ nodes: 1 })
base.run('15s')

function setSlots(cluster: Cluster, field: string, amount: string | null): void {
  const patch = JSON.stringify({ status: { [field]: { 'acme/slot': amount } } })
  cluster.kubectl(['patch', 'node/node-1', '--subresource=status', '-p', patch])
}

function readSlotsAfterSync(cluster: Cluster): string {
  cluster.run('11s')
  return cluster.kubectl('get node/node-1 -o jsonpath={.status.allocatable.acme/slot}')
}

test('a pod runs on a resource that was added to the capacity of a node', () => {
  const cluster = base.fork()
  setSlots(cluster, 'capacity', '2')
  cluster.apply(`{apiVersion: v1, kind: Pod, metadata: {name: a},
    spec: {containers: [{name: c, image: nginx, resources: {limits: {acme/slot: 2}}}]}}`)
  cluster.run('25s')
  expect(getPodStatus(cluster, 'a').phase).toBe('Running')
})

test('allocatable follows capacity', () => {
  const cluster = base.fork()
  setSlots(cluster, 'capacity', '2')
  expect(readSlotsAfterSync(cluster)).toBe('2')
  setSlots(cluster, 'allocatable', '9')
  expect(readSlotsAfterSync(cluster)).toBe('2')
  setSlots(cluster, 'capacity', null)
  expect(readSlotsAfterSync(cluster)).toBe('')
})
