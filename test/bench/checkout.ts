/** Builds a version of the repository in a temporary directory, with that version's own build scripts and workloads. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { isAbsolute, join, resolve } from 'node:path'
import { build } from 'rolldown'

const LOCK_FILE = 'package-lock.json'

/**
 * @param commit Default: the working tree.
 * @returns The directory, which has the packages of its own lock file and is removed when the process exits.
 */
export function buildCheckout(commit?: string): string {
  const directory = createTemporaryDirectory()
  if (commit === undefined) copyWorkingTree(directory)
  else extract(commit, directory)
  const hasSamePackages = readFileSync(join(directory, LOCK_FILE)).equals(readFileSync(LOCK_FILE))
  if (hasSamePackages) symlinkSync(resolve('node_modules'), join(directory, 'node_modules'))
  else execFileSync('npm', ['ci', '--ignore-scripts'], { cwd: directory, stdio: ['ignore', process.stderr, 'inherit'] })
  for (const script of ['npm run --silent build', 'node test/bench/build.ts'])
    execFileSync('npm', ['exec', '--call', script], { cwd: directory, stdio: ['ignore', process.stderr, 'inherit'] })
  return directory
}

/**
 * Copies the files of a built checkout's package, because next to its sources the command first checks that its build
 * is current. The working tree's comparisons are bundled into `comparisons/`, where `kube-orrery` names that package.
 *
 * @returns The directory, which is removed when the process exits.
 */
export async function installWithComparisons(checkout: string): Promise<string> {
  const directory = createTemporaryDirectory()
  const { files } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { files: string[] }
  const excluded = files.filter((file) => file.startsWith('!')).map((file) => join(checkout, file.slice(1)))
  const filter = (path: string): boolean => !excluded.includes(path)
  for (const file of ['package.json', ...files.filter((file) => !file.startsWith('!'))])
    cpSync(join(checkout, file), join(directory, file), { recursive: true, filter })
  symlinkSync(join(checkout, 'node_modules'), join(directory, 'node_modules'))
  await build({
    input: join(import.meta.dirname, 'comparisons/worker.ts'),
    platform: 'node',
    external: (id) => !/^[.#]/.test(id) && !isAbsolute(id),
    output: { dir: join(directory, 'comparisons') },
  })
  return directory
}

function createTemporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'orrery-bench-'))
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }))
  return directory
}

function copyWorkingTree(directory: string): void {
  const files = String(git('ls-files', '-z', '--cached', '--others', '--exclude-standard', '--exclude=node_modules'))
  for (const file of files.split('\0').filter(existsSync)) cpSync(file, join(directory, file))
}

function extract(commit: string, directory: string): void {
  execFileSync('tar', ['-x', '-C', directory], { input: git('archive', commit) })
}

const git = (...args: string[]): Buffer => execFileSync('git', args, { maxBuffer: 2 ** 30 })
