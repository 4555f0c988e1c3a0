import { expect, test } from 'vitest'
import { formatImagePulledMessage, getImagePullPolicy, validateImageName } from '#machines/node/kubelet/pod/images'

test.each(['nginx', 'nginx:1.27', 'registry.test:5000/a/b:v1', 'docker.io/library/nginx', 'a__b/c-d.e'])(
  '%s is a valid image name',
  (image) => {
    expect(validateImageName(image)).toBeUndefined()
  },
)
test('invalid names produce the errors of the reference parser', () => {
  expect(validateImageName('Not//Valid::Name')).toBe(
    'couldn\'t parse image name "Not//Valid::Name": invalid reference format: repository name (/Valid) must be lowercase',
  )
  expect(validateImageName('Bad:1')).toContain('repository name (library/Bad) must be lowercase')
  expect(validateImageName('a/Bad:1')).toContain('repository name (a/Bad) must be lowercase')
  expect(validateImageName('a//b')).toBe('couldn\'t parse image name "a//b": invalid reference format')
})
test.each([
  ['a SHA-256 digest', `a:1@sha256:${'a'.repeat(64)}`, undefined],
  ['a SHA-512 digest', `a@sha512:${'a'.repeat(128)}`, undefined],
  ['a truncated digest', `a@sha256:${'a'.repeat(63)}`, 'invalid checksum digest length'],
  ['a digest in upper case', `a@sha256:${'A'.repeat(64)}`, 'invalid checksum digest format'],
  ['an MD5 digest', `a@md5:${'a'.repeat(32)}`, 'unsupported digest algorithm'],
  [
    'an image ID',
    'a'.repeat(64),
    `invalid repository name (${'a'.repeat(64)}), cannot specify 64-byte hexadecimal strings`,
  ],
  ['a path of 255 characters', `r.example/${'x'.repeat(255)}:1`, undefined],
  [
    'a path of 256 characters',
    `r.example/${'x'.repeat(256)}:1`,
    'repository name must not be more than 255 characters',
  ],
])('validates a name with %s', (_, image, error) => {
  expect(validateImageName(image)).toBe(error && `couldn't parse image name "${image}": ${error}`)
})
test('the pull policy defaults to Always for latest and IfNotPresent otherwise', () => {
  expect(getImagePullPolicy({ name: 'c', image: 'nginx' })).toBe('Always')
  expect(getImagePullPolicy({ name: 'c', image: 'r.test:5000/nginx:latest' })).toBe('Always')
  expect(getImagePullPolicy({ name: 'c', image: 'nginx:1' })).toBe('IfNotPresent')
  expect(getImagePullPolicy({ name: 'c', image: 'nginx', imagePullPolicy: 'Never' })).toBe('Never')
})
test('the Pulled message includes pull time and total time in whole ms', () => {
  expect(formatImagePulledMessage('a', 37.6, 13_881.2, 5)).toBe(
    'Successfully pulled image "a" in 37ms (13.881s including waiting). Image size: 5 bytes.',
  )
})
