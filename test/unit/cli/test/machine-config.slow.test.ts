import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { loadMachine } from '#cli/test/machine'
import { createTempDirectory } from '../helpers.ts'

const directory = createTempDirectory()

test.each(['export const door =', 'export default'])('"%s" a configuration gives a machine', async (prefix) => {
  const file = join(directory, `door-${prefix.length}.ts`)
  writeFileSync(file, `export const map = { states: {} }\n${prefix} { initial: 'shut', states: { shut: {} } }`)
  expect(Object.keys((await loadMachine(file, { isLenient: true })).states)).toEqual(['shut'])
})
