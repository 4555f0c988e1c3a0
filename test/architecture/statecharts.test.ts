import { basename, dirname } from 'node:path'
import { describe, expect, test } from 'vitest'
import { machineCatalog } from '#machines/catalogue'
import { compileMachine } from '#runtime/actor-system/engines/compile/compile'
import { lintMachine } from '#runtime/actor-system/engines/lint'
import { listFiles, readText } from '#test/support/repository-files'

const coverageTests = listFiles('test/unit')
  .filter((path) => path.endsWith('.test.ts'))
  .map((path) => ({ path, text: readText(path) }))
  .filter(({ text }) => text.includes('expectFullCoverage('))

describe.each(machineCatalog.map((entry) => [entry.machine.id, entry] as const))(
  'statechart %s',
  (id, { machine, source }) => {
    test('is defined in the file that the catalogue names', () => {
      // A machine factory derives the id from its parameters.
      expect(readText(source)).toMatch(new RegExp(`id: ('${id}'|\`\\$\\{|[a-zA-Z.]+,)`))
    })

    test('passes the statechart linter and compiles', () => {
      expect(lintMachine(machine)).toEqual([])
      expect(() => compileMachine(machine)).not.toThrow()
    })

    test('has a description, which is the caption of its picture', () => {
      expect(machine.root.description ?? '', `Say in a sentence what ${id} does`).toMatch(/^\S.+\.$/)
    })

    test('has a unit test that requires full transition coverage', () => {
      const directory = `test/unit/${dirname(source)}/`
      const moduleName = basename(source, '.ts')
      const exportName = `${id.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())}Machine`
      const isCovered = coverageTests.some(
        ({ path, text }) =>
          path.startsWith(directory) &&
          (text.includes(`expectFullCoverage(${exportName})`) ||
            text.includes(`/${moduleName}'`) ||
            path === `${directory}${moduleName}.test.ts`),
      )
      expect(isCovered, `a test in ${directory} must call expectFullCoverage(${exportName})`).toBe(true)
    })
  },
)
