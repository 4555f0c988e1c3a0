/** Finds the tests that CI leaves out. It reads their source, because collecting them with Vitest boots clusters. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns a Vitest filter, `file:line`, for each test of a file that only the soak runs and that is not a table. */
function findSoakOnlyTests(file: string, source: string): readonly string[] {
  const declaration = file.endsWith('.soak.test.ts') ? 'test(' : 'test.runIf(IS_SOAK)('
  return source
    .split('\n')
    .flatMap((line, index) => (line.trimStart().startsWith(declaration) ? `${file}:${index + 1}` : []))
}

/** Returns those filters for each unit or integration test file that has any. */
export function listSoakOnlyTestsByFile(root: string): readonly (readonly string[])[] {
  const listFiles = (folder: string): string[] =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => join(folder, file))
  return ['test/integration', 'test/unit']
    .flatMap(listFiles)
    .filter((file) => file.endsWith('.test.ts'))
    .sort()
    .map((file) => findSoakOnlyTests(file, readFileSync(join(root, file), 'utf8')))
    .filter((tests) => tests.length > 0)
}
