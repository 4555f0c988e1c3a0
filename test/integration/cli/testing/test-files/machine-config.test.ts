import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { loadMachine } from '#cli/testing/test-files/machine'
import { createTempDirectory } from '#test/support/cli'

const directory = createTempDirectory()

test.each(['export const door =', 'export default'])('"%s" a configuration gives a machine', async (prefix) => {
  const file = join(directory, `door-${prefix.length}.ts`)
  writeFileSync(file, `export const map = { states: {} }\n${prefix} { initial: 'shut', states: { shut: {} } }`)
  expect(Object.keys((await loadMachine(file, { isLenient: true })).states)).toEqual(['shut'])
})

test('neither a private machine nor a part of a configuration is taken for the exported one', async () => {
  const file = join(directory, 'parent.ts')
  const source = `import { createMachine } from 'xstate'
    const child = createMachine({ id: 'child' })
    export const part = { initial: 'a', states: { a: { on: { go: '#top.end' } } } }
    export const config = { id: 'top', initial: 'part', states: { part, end: { invoke: { src: child } } } }`
  writeFileSync(file, source)
  await expect(loadMachine(file, { isLenient: true })).rejects.toThrow(/choose a machine: \S+#config, \S+#child$/)
})
