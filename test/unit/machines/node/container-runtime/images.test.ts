import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { findImage, getImagePullDurationMs, getSimulatedImage } from '#machines/node/container-runtime/images'
import type { Image } from '#protocol/cri'

test('each image has a distinct, stable digest', () => {
  const image = getSimulatedImage('nginx:1.27', [])
  expect(image).toEqual(getSimulatedImage('docker.io/library/nginx:1.27', []))
  expect(image.imageRef).toMatch(/^docker\.io\/library\/nginx@sha256:[0-9a-f]{64}$/)
  expect(image.id).not.toBe(getSimulatedImage('nginx:1.28', []).id)
})

test('reports the image user as a string', () => {
  expect(getSimulatedImage('a:1', [{ image: 'a:*', user: 1000 }]).user).toBe('1000')
  expect(getSimulatedImage('a:1', [{ image: 'a:*', user: 'nobody' }]).user).toBe('nobody')
  expect(getSimulatedImage('a:1', []).user).toBeUndefined()
})

test('pull duration depends on image size unless configured', () => {
  expect(getImagePullDurationMs('a:1', [{ image: '*', sizeBytes: 2_000_000 }])).toBe(500)
  expect(getImagePullDurationMs('registry.test/slow4/app:2', [])).toBe(4_270)
})

test('an image is found by each of its names', () => {
  const image = getSimulatedImage('a:1', [])
  const images = SortedMap.of<Image>([['docker.io/library/a:1', image]])
  for (const name of ['a:1', image.id, image.imageRef]) expect(findImage(images, [], name)).toBe(image)
  expect(findImage(images, [], 'b')).toBeUndefined()
  expect(
    findImage(
      images,
      [
        { image: 'b', preloaded: true },
        { image: 'b:*', preloaded: true },
      ],
      'b:1',
    )?.repoTags,
  ).toEqual(['docker.io/library/b:1'])
})
