import { expect, onTestFinished, test } from 'vitest'
import { loadProgram } from '#cli/programs/load-program'
import { describeUnsupportedHost } from '#cli/programs/node-versions'

test.each([
  ['bun', /on Bun.*Use Node\.js/],
  ['deno', /on Deno.*Use Node\.js/],
  ['pnp', /Yarn.*nodeLinker: node-modules/],
])('a host with process.versions.%s is refused by name, with the way out', async (key, message) => {
  process.versions[key] = '1'
  onTestFinished(() => void delete process.versions[key])
  await expect(loadProgram('main.js')).rejects.toThrow(message)
})

test('Windows is refused, unlike macOS', () => {
  expect(describeUnsupportedHost({ platform: 'win32', versions: {} })).toMatch(/on Windows.*WSL/)
  expect(describeUnsupportedHost({ platform: 'darwin', versions: {} })).toBeUndefined()
})
