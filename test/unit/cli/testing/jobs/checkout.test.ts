import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, test } from 'vitest'
import { confineToCheckout, digestCodeFiles } from '#cli/testing/jobs/checkout'
import type { JobContext } from '#cli/testing/jobs/types'
import { createTempDirectory } from '#test/support/cli'

const directory = createTempDirectory()
const outside = join(directory, 'scenario.ts')
writeFileSync(outside, "import './helper.js'")
const toContext = (file: string): JobContext => ({
  id: '',
  kind: 'search',
  config: {},
  setup: {},
  scenario: { file, name: '' },
})

test.each([outside, 'missing.ts', 'node_modules/yaml/bin.mjs', 'data:text/javascript,1'])(
  'refuses code from %s',
  (file) => {
    expect(() => confineToCheckout(toContext(file))).toThrow('is not in the checkout')
    expect(() => confineToCheckout({ ...toContext('cli/main.ts'), config: file })).toThrow('is not in the checkout')
    const programs = [{ name: file, hash: '', nodeVersion: 'v24.0.0' }]
    expect(() => confineToCheckout({ ...toContext('cli/main.ts'), programs })).toThrow('is not in the checkout')
  },
)

test('makes a path in the checkout relative', () => {
  expect(confineToCheckout(toContext(resolve('cli/main.ts')))).toEqual(toContext('cli/main.ts'))
})

test('the digest changes with an imported module', () => {
  const digestWith = (text: string) => {
    writeFileSync(join(directory, 'helper.ts'), text)
    return digestCodeFiles(toContext(outside))
  }
  expect(digestWith('1\n')).toEqual(digestWith('1\r\n'))
  expect(digestWith('1')).not.toEqual(digestWith('2'))
})

test('a program keeps its hash and its version of Node.js', () => {
  const program = { name: 'cli/orrery.js', hash: 'a', nodeVersion: 'v24.0.0' }
  expect(confineToCheckout({ programs: [program] } as never).programs).toEqual([program])
})
