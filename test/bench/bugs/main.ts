/** `npm run bench -- bugs`: searches each bug of the catalogue, and prints a table in Markdown. */
import { Command, Option } from '@commander-js/extra-typings'
import { median } from '../median.ts'
import { printHeader, printRow } from '../table.ts'
import { type Bug, CATALOGUE, hasRightCause, INDEPENDENT } from './catalogue.ts'
import { searchBug, VERSIONS } from './search.ts'

const program = new Command('npm run bench -- bugs')
  .argument('[flags...]', 'flags for orrery test, after another --')
  .option('--independent', 'search the independent bugs in place of the catalogue')
  .option('--only <bugs...>', 'the bugs to search')
  .addOption(new Option('--version <version>', 'search only this version of each').choices(VERSIONS))
  .parse()
const { independent, only, version } = program.opts()
const collection = independent ? INDEPENDENT : CATALOGUE
const names = collection.bugs.map(({ name }) => name)
if (only?.some((name) => !names.includes(name))) program.error(`--only: choose from ${names.join(', ')}`)
const options = { cwd: '.', executable: 'cli/orrery.js', folder: collection.folder, flags: program.args }
const selected = collection.bugs.filter(({ name }) => only?.includes(name) ?? true)

if (version !== 'repaired') await searchFaultyVersions(selected)
if (version !== 'faulty') await searchRepairedVersions(selected)

async function searchFaultyVersions(bugs: readonly Bug[]): Promise<void> {
  printHeader('Faulty', 'Verdict', 'Faults', 'Right cause', 'Runs', 'CPU until the failure', 'CPU in all')
  const secondsToFind: number[] = []
  for (const bug of bugs) {
    const { verdict, totalSeconds, firstFailureSeconds = totalSeconds } = await searchBug(bug, 'faulty', options)
    const { status, failures, inconclusive, coverage } = verdict
    const [failure] = failures
    const isFound = failure !== undefined && hasRightCause(bug, failure)
    // A bug that is not found must not improve the median.
    secondsToFind.push(isFound ? firstFailureSeconds : Infinity)
    if (!isFound) printProblems(bug, [...failures, ...inconclusive])
    const total = formatSeconds(totalSeconds)
    if (failure === undefined) {
      printRow(bug.name, status, '', '', coverage.runs, '', total)
      continue
    }
    const faults = failure.faults.map(({ kind }) => kind).join(', ') || 'none'
    const runs = failure.firstRun ?? coverage.runs
    printRow(bug.name, status, faults, isFound ? 'yes' : 'no', runs, formatSeconds(firstFailureSeconds), total)
  }
  console.log(`\n${secondsToFind.filter(Number.isFinite).length} of ${bugs.length} fail for the right cause.`)
  console.log(
    `Median CPU until the first failure: ${formatSeconds(median(secondsToFind))} on Node ${process.version}\n`,
  )
}

async function searchRepairedVersions(bugs: readonly Bug[]): Promise<void> {
  printHeader('Repaired', 'Verdict', 'Runs', 'Generated faults', 'CPU in all')
  for (const bug of bugs) {
    const { verdict, totalSeconds } = await searchBug(bug, 'repaired', options)
    printProblems(bug, [...verdict.failures, ...verdict.inconclusive])
    printRow(bug.name, verdict.status, verdict.coverage.runs, verdict.coverage.faults, formatSeconds(totalSeconds))
    if (!verdict.ok) process.exitCode = 1
  }
}

function printProblems({ name }: Bug, problems: readonly { readonly seed: number; readonly message: string }[]): void {
  for (const { seed, message } of problems) console.error(`${name}, seed ${seed}: ${message}`)
}

function formatSeconds(seconds: number): string {
  return Number.isFinite(seconds) ? `${Math.round(seconds)} s` : 'not reached'
}
