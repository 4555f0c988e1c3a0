/** `npm run mutate`: runs StrykerJS on source files, against their nearest tests. */
import { execFileSync, execSync, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { posix } from 'node:path'
import { Command } from '@commander-js/extra-typings'

const STRYKER = '.ci/stryker/node_modules/@stryker-mutator/core/bin/stryker.js'
const SOURCE_FILE = /^(cli|machines|runtime)\/.*(?<!\.d|\.generated)\.ts$/

const command = new Command('npm run mutate --')
  .description('list the changes to source files that no test notices')
  .argument(
    '[files...]',
    'source files, each with an optional range of lines such as :10-20 (default: the changed files)',
  )
  .option('--since <ref>', 'the branch or commit to compare with', 'main')
  .option(
    '--tests <globs...>',
    'the test files (default: the tests of the same folders and their parents in test/unit and test/integration)',
  )
  .parse()
const flags = command.opts()

function listChangedSources(): string[] {
  const git = (...args: string[]) => execFileSync('git', args, { encoding: 'utf8' }).split('\n')
  const changed = git('diff', '--name-only', '--diff-filter=d', '--merge-base', flags.since)
  const untracked = git('ls-files', '--others', '--exclude-standard')
  return [...changed, ...untracked].filter((file) => SOURCE_FILE.test(file))
}

/**
 * Returns globs for the unit and integration tests of the closest folder that either mirrors. The tests that lie directly
 * in its parent count too, because they test several folders together, as actor-system.test.ts does.
 */
function findNearestTests(file: string): string[] {
  let folder = posix.dirname(file)
  while (!existsSync(`test/unit/${folder}`) && !existsSync(`test/integration/${folder}`)) folder = posix.dirname(folder)
  const folders = folder.includes('/') ? [`${folder}/**`, posix.dirname(folder)] : [`${folder}/**`]
  return folders.map((each) => `test/{unit,integration}/${each}/!(*.soak).test.ts`)
}

const files = command.args.length > 0 ? command.args : listChangedSources()
if (files.length === 0) command.error(`No source file differs from ${flags.since}. Name the files, or pass --since.`)
if (!existsSync(STRYKER)) execSync('npm ci --prefix .ci/stryker --ignore-scripts', { stdio: 'inherit' })

const env = { ...process.env, ORRERY_MUTATION_TESTS: JSON.stringify(flags.tests ?? files.flatMap(findNearestTests)) }
const args = [STRYKER, 'run', 'test/mutation/stryker.config.js', '--mutate', files.join(',')]
process.exit(spawnSync(process.execPath, args, { env, stdio: 'inherit' }).status ?? 1)
