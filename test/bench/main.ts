/** `npm run bench`: medians of cold runs, optionally compared with another commit. See docs/internals/performance.md. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Command } from '@commander-js/extra-typings'
import { buildCheckout, installWithComparisons } from './checkout.ts'
import { COMPARISONS } from './comparisons/rows.ts'
import { median } from './median.ts'
import { printHeader, printRow } from './table.ts'
import type { Sample } from './usage.ts'
import { OPTIONAL_WORKLOADS, WORKLOADS } from './workloads.ts'

/** One thing that a row times: the working tree, the other commit or a peer. */
interface Side {
  readonly args: readonly string[]
  readonly cwd: string
  readonly samples: Sample[]
  /** Why the side is not run any more. */
  problem?: string | undefined
}
/** The working directories of the two kinds of rows. */
interface Build {
  readonly workloads: string
  readonly comparisons: string
}
type Summary = ReturnType<typeof summarize>

const WORKLOAD_WORKER = 'dist/bench/worker.js'
const COMPARISON_WORKER = 'comparisons/worker.js'
/** Older commits never finish some drawings. */
const COMPARISON_LIMIT_SECONDS = 60

const allNames = [...WORKLOADS.keys(), ...COMPARISONS.keys()]
const program = new Command('npm run bench --')
  .option('--only <rows>', `comma-separated rows, or "peers" for all comparisons: ${allNames.join(', ')}`)
  .option('--runs <count>', 'cold runs per row', Number, 5)
  .option('--against <commit>', 'also measure this commit, or a folder in which one is built, in alternating runs')
  .option('--json', 'print JSON')
  .parse()
const { only, runs, against, json } = program.opts()

const selected = only?.split(',').flatMap((name) => (name === 'peers' ? [...COMPARISONS.keys()] : name))
const names = selected ?? allNames.filter((name) => !OPTIONAL_WORKLOADS.includes(name))
for (const name of names)
  if (!allNames.includes(name)) program.error(`--only: unknown row "${name}". Choose from: ${allNames.join(', ')}.`)
if (!Number.isInteger(runs) || runs < 1) program.error('--runs must be a positive integer.')
const isAgainstFolder = against !== undefined && existsSync(join(against, WORKLOAD_WORKER))
if (
  against !== undefined &&
  !isAgainstFolder &&
  spawnSync('git', ['cat-file', '-e', `${against}^{commit}`]).status !== 0
)
  program.error(`--against: "${against}" is neither a commit in this repository nor a folder with ${WORKLOAD_WORKER}.`)

console.error('Building')
const currentBuild = await prepareBuild(buildCheckout())
let baselineBuild: Build | undefined
if (against !== undefined)
  baselineBuild = await prepareBuild(isAgainstFolder ? resolve(against) : buildCheckout(against))

const rows: Record<string, ReturnType<typeof measureRow>> = {}
if (!json) printHeader('Row', 'Median', 'Range', ...(against === undefined ? [] : [against]), 'Peers')
for (const name of names) {
  if (json) console.error(`Running ${name}`)
  const row = measureRow(name)
  rows[name] = row
  if (typeof row.current === 'string') process.exitCode = 1
  if (!json) printResult(name, row)
}
if (json) console.log(JSON.stringify(rows, undefined, 2))

async function prepareBuild(checkout: string): Promise<Build> {
  const hasComparisons = names.some((name) => COMPARISONS.has(name))
  return { workloads: checkout, comparisons: hasComparisons ? await installWithComparisons(checkout) : checkout }
}

function createSide(build: Build, name: string): Side {
  if (COMPARISONS.has(name)) return { args: [COMPARISON_WORKER, name], cwd: build.comparisons, samples: [] }
  return { args: [WORKLOAD_WORKER, name], cwd: build.workloads, samples: [] }
}

function measureRow(name: string) {
  const comparison = COMPARISONS.get(name)
  const current = createSide(currentBuild, name)
  const baseline = baselineBuild && createSide(baselineBuild, name)
  const peers = new Map<string, Side>()
  for (const peer of comparison?.peers ?? []) {
    const missing = peer.explainMissing?.()
    const peerArgs = [join(currentBuild.comparisons, COMPARISON_WORKER), name, peer.name]
    peers.set(peer.name, { args: peerArgs, cwd: '.', samples: [], problem: missing && `skipped. ${missing}` })
  }
  for (let run = 0; run < runs; run++)
    for (const side of [baseline, current, ...peers.values()])
      if (side !== undefined) side.problem ??= addSample(side, comparison && COMPARISON_LIMIT_SECONDS)
  return {
    current: summarize(current),
    baseline: baseline && summarize(baseline),
    peers: Object.fromEntries([...peers].map(([peerName, side]) => [peerName, summarize(side)])),
  }
}

/** Returns why there is no sample, if there is none. */
function addSample({ args, cwd, samples }: Side, limitSeconds: number | undefined): string | undefined {
  const { error, status, stdout, stderr } = spawnSync(process.execPath, ['--max-old-space-size=6144', ...args], {
    cwd,
    encoding: 'utf8',
    timeout: limitSeconds && limitSeconds * 1_000,
  })
  if ((error as NodeJS.ErrnoException | undefined)?.code === 'ETIMEDOUT') return `no end in ${limitSeconds} s`
  if (error) throw error
  if (status !== 0) {
    // Node.js begins with the line that threw, which is very long in minified code.
    console.error(stderr.slice(-4_000))
    return 'failed'
  }
  const sample = JSON.parse(stdout) as Sample | null
  if (sample === null) return 'no such row'
  samples.push(sample)
  return undefined
}

/** Returns the figures of a side, or why it has none. */
function summarize({ samples, problem }: Side) {
  if (problem !== undefined) return problem
  const times = samples.map(([elapsedMs]) => Math.round(elapsedMs))
  const peakMb = Math.round(median(samples.map(([, megabytes]) => megabytes)))
  return { medianMs: median(times), minMs: Math.min(...times), maxMs: Math.max(...times), peakMb }
}

function printResult(name: string, { current, baseline, peers }: ReturnType<typeof measureRow>): void {
  const range = typeof current === 'string' ? '' : `${current.minMs} to ${current.maxMs} ms`
  const baselineCells = baseline === undefined ? [] : [formatSummary(baseline, current)]
  const peerTexts = Object.entries(peers).map(([peerName, peer]) => `${peerName}: ${formatSummary(peer, current)}`)
  printRow(name, formatSummary(current), range, ...baselineCells, peerTexts.join('; '))
}

/** With the figures of the working tree, the text ends in its time as a multiple of this side's. */
function formatSummary(summary: Summary, current?: Summary): string {
  if (typeof summary === 'string') return summary
  const memory = summary.peakMb > 0 ? `, ${summary.peakMb} MB` : ''
  const ratio = typeof current === 'object' ? ` (we take ${(current.medianMs / summary.medianMs).toFixed(2)}×)` : ''
  return `${summary.medianMs} ms${memory}${ratio}`
}
