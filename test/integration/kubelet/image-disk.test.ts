/** Images of a declared size take space on a node's disk. */
import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { listEvents } from './helpers.ts'

const createSmallCluster = (sizeBytes: number, disk = '20G') =>
  createCluster({
    nodePools: [{ name: 'small', size: 1, capacity: { 'ephemeral-storage': disk } }],
    images: [{ image: 'shop/*', size: String(sizeBytes), pullTime: '5s' }],
  })

test('a pull fails if the images in use leave no room', () => {
  const cluster = createSmallCluster(8e9)
  const names = ['cart', 'search', 'mail', 'bill']
  for (const name of names) cluster.kubectl(`create deployment ${name} --image=shop/${name}:1`)
  cluster.run('3m')
  expect(names.filter((name) => cluster.deployment(name).available)).toHaveLength(2)
  expect(
    listEvents(cluster, 'Failed')
      .map(({ message }) => message)
      .join(),
  ).toContain('no space left on device')
})

test.each([
  [16.9e9, 0],
  [17.1e9, 1],
  [20e9, 1],
  [20e9 + 1, 0],
])('an image of %d bytes causes %d evictions', (sizeBytes, count) => {
  const cluster = createSmallCluster(sizeBytes)
  cluster.kubectl('run cart --image=shop/cart:1')
  cluster.run('1m')
  expect(listEvents(cluster, 'Evicted')).toHaveLength(count)
})

test.each([6e9, 8e9])('old images of %d bytes make room for rollouts without an eviction', (sizeBytes) => {
  const cluster = createSmallCluster(sizeBytes)
  cluster.kubectl('create deployment cart --image=shop/cart:1')
  for (const tag of [2, 3, 4]) {
    cluster.run('6m')
    cluster.kubectl(`set image deployment/cart cart=shop/cart:${tag}`)
  }
  cluster.run('2m')
  expect(cluster.deployment('cart').object?.status).toMatchObject({ replicas: 1, updatedReplicas: 1, readyReplicas: 1 })
  expect(listEvents(cluster, 'Evicted')).toEqual([])
})

test('an image without a declared size takes no space', () => {
  const cluster = createSmallCluster(1, '10M')
  cluster.kubectl('run web --image=nginx:1.27')
  cluster.run('1m')
  expect(cluster.pod('web').ready).toBe(true)
})
