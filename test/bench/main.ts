/** `npm run bench`: medians of cold runs, optionally compared with another commit. See docs/internals/performance.md. */
import { execFileSync, spawnSync } from 'node:child_process'
import { resolve } from 'node:path'
import { Command } from '@commander-js/extra-typings'
import { installNodeJsVersion } from '../support/install-node.ts'
import { buildCheckout } from './checkout.ts'
import { median } from './median.ts'
import { OPTIONAL_WORKLOADS, WORKLOADS } from './workloads.ts'

type Sample = readonly [elapsedMs: number, peakMb: number]

const allNames = [...WORKLOADS.keys()]
const program = new Command('npm run bench --')
  .option('--only <rows>', `comma-separated rows: ${allNames.join(', ')}`)
  .option('--runs <count>', 'cold runs per row', Number, 5)
  .option('--against <commit>', 'also measure this commit, in alternating runs')
  .option('--node <major>', 'run on another version of Node')
  .option('--json', 'print JSON')
  .parse()
const { only, runs, against, node, json } = program.opts()

const names = only?.split(',') ?? allNames.filter((name) => !OPTIONAL_WORKLOADS.includes(name))
for (const name of names)
  if (!WORKLOADS.has(name)) program.error(`--only: unknown row "${name}". Choose from: ${allNames.join(', ')}.`)
if (!Number.isInteger(runs) || runs < 1) program.error('--runs must be a positive integer.')
if (against !== undefined && spawnSync('git', ['cat-file', '-e', `${against}^{commit}`]).status !== 0)
  program.error(`--against: "${against}" is not a commit in this repository.`)

const binary =
  node === undefined ? process.execPath : resolve(installNodeJsVersion(node, `node_modules/.cache/bench-node-${node}`))
console.error('Building')
const currentDirectory = buildCheckout()
const baselineDirectory = against === undefined ? undefined : buildCheckout(against)
const rows = Object.fromEntries(names.map((name) => [name, measureRow(name)]))
if (json) console.log(JSON.stringify(rows, undefined, 2))
else console.table(rows)

function measureRow(name: string): Record<string, number> {
  console.error(`Running ${name}`)
  const current: Sample[] = []
  const baseline: Sample[] = []
  for (let run = 0; run < runs; run++) {
    if (baselineDirectory !== undefined) baseline.push(...runOnce(baselineDirectory, name))
    current.push(...runOnce(currentDirectory, name))
  }
  const result = summarize(current)
  if (baseline.length === 0) return result
  const { medianMs: baselineMs, peakMb: baselineMb } = summarize(baseline)
  return { ...result, baselineMs, baselineMb, changePercent: Math.round((result.medianMs / baselineMs - 1) * 100) }
}

/** Returns no sample if that version does not have the row. */
function runOnce(cwd: string, name: string): Sample[] {
  const output = execFileSync(binary, ['--max-old-space-size=6144', 'dist/bench/worker.js', name], { cwd })
  const sample = JSON.parse(String(output)) as Sample | null
  return sample === null ? [] : [sample]
}

function summarize(samples: readonly Sample[]) {
  const times = samples.map(([elapsedMs]) => Math.round(elapsedMs))
  const peakMb = Math.round(median(samples.map(([, megabytes]) => megabytes)))
  return { medianMs: median(times), minMs: Math.min(...times), maxMs: Math.max(...times), peakMb }
}
