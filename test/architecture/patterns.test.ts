/**
 * The tools' configurations name files by patterns. A pattern that matches nothing is no error to its tool, so after a
 * move of files a rule would stop applying without notice. Each pattern here must match a file.
 */
import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { listProjectFiles, readText } from '#test/support/repository-files'
import { CHUNK_ENTRIES, CHUNK_PARTS } from '../../cli/dev/bundle.js'

const files = listProjectFiles()

const importConfig = async <T>(file: string): Promise<T> => (await import(/* @vite-ignore */ `../../${file}`)).default

/** Turns `a/{b,c}.ts` into `a/b.ts` and `a/c.ts`, so that one alternative cannot stand in for another. */
function expandBraces(glob: string): string[] {
  const [braces, alternatives] = /\{([^{}]*)\}/.exec(glob) ?? []
  if (braces === undefined || alternatives === undefined) return [glob]
  return alternatives.split(',').flatMap((alternative) => expandBraces(glob.replace(braces, alternative)))
}

function matchesSomeFile(glob: string): boolean {
  // `matchesGlob` is slow, so it gets only the files with the right beginning and end.
  const parts = glob.split(/\*+\/?/)
  const candidates = files.filter((file) => file.startsWith(parts[0] ?? '') && file.endsWith(parts.at(-1) ?? ''))
  return candidates.some((file) => posix.matchesGlob(file, glob))
}

/** A list of extensions, as in `*.{ts,js}`, also provides for files that do not exist yet. */
function listUnmatchedGlobs(globs: readonly string[]): string[] {
  expect(globs).not.toEqual([])
  return globs
    .flatMap((glob) => expandBraces(glob.replace(/\.\{[\w,]+\}$/, '.*')))
    .filter((glob) => !matchesSomeFile(glob))
}

test('one alternative of a glob that matches nothing is reported', () => {
  const globs = ['{machines,simulator}/**', 'cli/{main,absent}.ts', 'cli/*.{ts,go}']
  expect(listUnmatchedGlobs(globs)).toEqual(['simulator/**', 'cli/absent.ts'])
})

test('each override of the linter applies to a file', () => {
  const { overrides } = JSON.parse(readText('.oxlintrc.json').replace(/^ *\/\/.*/gm, '')) as {
    overrides: { files: string[] }[]
  }
  expect(listUnmatchedGlobs(overrides.flatMap((override) => override.files))).toEqual([])
})

test('each pattern of knip matches a file', async () => {
  const config = await importConfig<{ workspaces: { '.': { entry: string[]; project: string[] } } }>('knip.config.js')
  const { entry, project } = config.workspaces['.']
  expect(listUnmatchedGlobs([...entry, ...project].map((glob) => glob.replace(/!$/, '')))).toEqual([])
})

test('each path of the chunks of the bundle exists', () => {
  const paths = [...Object.values(CHUNK_ENTRIES), ...Object.values(CHUNK_PARTS).flat()]
  expect(paths.filter((path) => !files.some((file) => `${file}/`.startsWith(`${path}/`)))).toEqual([])
})

test('each pattern of the layer rules matches a file', async () => {
  type Side = Partial<Record<'path' | 'pathNot', string | string[]>>
  const { forbidden } = await importConfig<{ forbidden: { from: Side; to: Side }[] }>('.dependency-cruiser.js')
  const patterns = new Set(forbidden.flatMap(({ from, to }) => [from.path, from.pathNot, to.path, to.pathNot].flat()))
  // The other patterns name packages, or refer to a group of the importing file's pattern.
  const ofFiles = [...patterns]
    .filter((pattern) => pattern !== undefined)
    .filter((pattern) => !/node_modules|kube-orrery|\$1/.test(pattern))
  expect(ofFiles).toContain('^machines/shared/api/')
  const unmatched = ofFiles
    .map((pattern) => new RegExp(pattern))
    .filter((pattern) => !files.some((file) => pattern.test(file)))
  expect(unmatched).toEqual([])
})
