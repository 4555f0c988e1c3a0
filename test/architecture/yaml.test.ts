/** All YAML is read by the same rules and within the same limits, so only one file may call the library's parser. */
import { expect, test } from 'vitest'
import { listProjectFiles, readText } from '#test/support/repository-files'

const IMPORT_CLAUSE = /^(?:import|export) (?!type )([^']*?) from 'yaml'|\b(?:import|require)\('yaml'\)/gm
/** A namespace import, a default import and a dynamic import give access to the parser too. */
const PARSER_ACCESS = /\b(?:parse|parseDocument|parseAllDocuments|Parser)\b|^[^{]/

const importsParser = (source: string): boolean =>
  [...source.matchAll(IMPORT_CLAUSE)].some(([whole, clause = whole]) => PARSER_ACCESS.test(clause))

test.each([
  ["import { isMap, parse as read } from 'yaml'", true],
  ["import * as YAML from 'yaml'", true],
  ["const YAML = await import('yaml')", true],
  ["import { type ParsedNode, stringify } from 'yaml'", false],
])('%s gives access to the parser: %s', (source, expected) => {
  expect(importsParser(source)).toBe(expected)
})

test('only go-yaml.ts parses YAML', () => {
  const sources = listProjectFiles().filter((file) => /^(?:cli|machines|runtime)\/.*\.[jt]sx?$/.test(file))
  expect(sources.filter((file) => importsParser(readText(file)))).toEqual(['machines/shared/base/encoding/go-yaml.ts'])
})
