import { expect, test } from 'vitest'
import { deployment, listDetails } from '../lint.ts'

test.each([
  ['shop/api', ['shop/api']],
  ['shop/api:2', []],
  ['other/api', []],
])('the image %s stands beside shop/web:1', (image, details) => {
  expect(listDetails('untagged-image', deployment('web'), deployment('api', `image: ${image}`))).toEqual(details)
})
