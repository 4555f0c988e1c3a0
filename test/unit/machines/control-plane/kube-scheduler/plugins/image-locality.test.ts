import { expect, test } from 'vitest'
import { imageLocalityPlugin } from '#machines/control-plane/kube-scheduler/plugins/image-locality'
import { makeNode, makeSchedulerCache } from '#test/support/fixtures/scheduler'
import { runPluginScore } from './helpers.ts'

const MB = 1024 * 1024
const nodeWithImage = (name: string, image: string, megabytes: number) =>
  makeNode(name, { status: { images: [{ names: [image], sizeBytes: megabytes * MB }] } } as object)
const cache = makeSchedulerCache([
  nodeWithImage('a', 'app:latest', 1_023),
  nodeWithImage('b', 'app:latest', 9),
  makeNode('c'),
  makeNode('d'),
])
const specWithImage = (image: string, overrides: object = {}) => ({ containers: [{ name: 'c', image }], ...overrides })

test('scores an image by its first reported size and the fraction of nodes that have it', () => {
  expect(runPluginScore(imageLocalityPlugin, specWithImage('app'), cache).raw).toEqual([50, 50, 0, 0])
  expect(runPluginScore(imageLocalityPlugin, specWithImage('registry.example:5000/app'), cache).raw).toEqual([
    0, 0, 0, 0,
  ])
})
test('an image scores less in a pod with more containers', () => {
  expect(
    runPluginScore(imageLocalityPlugin, specWithImage('app:latest', { initContainers: [{ name: 'i' }] }), cache).raw,
  ).toEqual([24, 24, 0, 0])
})
