import { beforeAll, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { makePod } from '#test/support/make-pod'
import { getContainerStatus } from './fixtures.ts'

const NAME = 'web-node-1'
let base: Cluster
beforeAll(() => {
  base = createCluster({ nodes: 1, staticPods: { 'node-1': [makePod('web')] } })
  base.runUntil(() => base.pod(NAME).ready)
})

test('a deleted mirror pod is recreated, and the container keeps running', () => {
  const cluster = base.fork()
  cluster.kubectl.delete(`pod/${NAME}`)
  cluster.run('1s')
  expect(cluster.pod(NAME).object?.metadata.uid).not.toBe(base.pod(NAME).object?.metadata.uid)
  expect(getContainerStatus(cluster, NAME)).toEqual(getContainerStatus(base, NAME))
})

test('a changed manifest replaces the pod, and the change survives a reboot', () => {
  const cluster = base.fork()
  cluster.staticPods.write('node-1', makePod('web', { container: { image: 'nginx:1.28' } }))
  cluster.run('25s')
  cluster.faults.powerOff('node-1')
  cluster.faults.powerOn('node-1')
  cluster.run('30s')
  expect(getContainerStatus(cluster, NAME)).toMatchObject({
    image: 'docker.io/library/nginx:1.28',
    ready: true,
    restartCount: 1,
  })
})

test('removing a manifest stops the container even without the API server', () => {
  const cluster = base.fork()
  cluster.faults.stop('kube-apiserver/cp-1')
  cluster.staticPods.remove('node-1', 'web')
  cluster.run('5s')
  expect(cluster.system.addresses.filter((address) => address.startsWith('container/'))).toEqual([])
  cluster.faults.start('kube-apiserver/cp-1')
  cluster.run('30s')
  expect(cluster.get('pods')).toEqual([])
})

test('the mirror pods of a cluster dump keep running', () => {
  const cluster = createCluster({ objects: [...base.get('nodes'), ...base.get('pods')] })
  cluster.run('30s')
  expect(cluster.pod(NAME)).toMatchObject({
    ready: true,
    object: { metadata: { uid: base.pod(NAME).object?.metadata.uid } },
  })
})

test('bad input names the problem', () => {
  expect(() => createCluster({ nodes: 1, staticPods: { 'node-2': [] } })).toThrow('choose from node-1')
  expect(() => base.staticPods.write('node-1', makePod('web', { container: { name: 'A' } }))).toThrow(
    'spec.containers[0].name',
  )
  expect(() => base.staticPods.write('cp-1', makePod('web'))).toThrow('no kubelet is running on "cp-1"')
  expect(() => base.staticPods.remove('node-1', 'db')).toThrow('it has: default/web-node-1')
})
