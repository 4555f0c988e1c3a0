/** Searches one bug of the catalogue with `orrery test`, in a process of its own. */
import { x } from 'tinyexec'
import type { SearchVerdict } from '#runtime/testing/search/search'
import { type Bug, CATALOGUE } from './catalogue.ts'

export const VERSIONS = ['faulty', 'repaired'] as const
export const SEARCH_TIMEOUT_MS = 20 * 60_000

interface SearchOptions {
  /** A folder that has `docs/examples`. */
  readonly cwd: string
  /** The path of `cli/orrery.js` in a build. */
  readonly executable: string
  /** The folder of the scenario, relative to `cwd`. Default: that of the catalogue. */
  readonly folder?: string
  readonly flags?: readonly string[] | undefined
}

interface BugSearch {
  readonly verdict: SearchVerdict
  /** The CPU time until the command announced a failure, if it did. */
  readonly firstFailureSeconds?: number
  /** The CPU time of the whole command, which includes shrinking. */
  readonly totalSeconds: number
}

/** @throws When the command gives no verdict. */
export async function searchBug(
  { name }: Bug,
  version: (typeof VERSIONS)[number],
  { cwd, executable, folder = CATALOGUE.folder, flags = [] }: SearchOptions,
): Promise<BugSearch> {
  const preload = new URL('record-cpu.js', import.meta.url).href
  const args = ['--import', preload, executable, 'test', `${folder}/${name}.ts`, '--json', ...flags]
  const env = { REPAIRED: version === 'repaired' ? '1' : '' }
  const { stdout, stderr } = await x(process.execPath, args, { timeout: SEARCH_TIMEOUT_MS, nodeOptions: { cwd, env } })
  if (!stdout.startsWith('[')) throw new Error(`orrery test gave no verdict for ${name}:\n${stdout}${stderr}`)
  const [verdict] = JSON.parse(stdout) as [SearchVerdict]
  return { verdict, ...JSON.parse(stderr.slice(stderr.lastIndexOf('\n'))) }
}
