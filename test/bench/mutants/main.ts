/** `npm run bench -- mutants`: counts the mutants that each tool catches, and prints a table in Markdown. */
import assert from 'node:assert/strict'
import { sumBy } from '#actor-model/base/collections'
import { printHeader, printRow } from '../table.ts'
import { SPECIFICATIONS } from './catalogue.ts'
import { isEquivalent } from './equivalence.ts'
import { listMutants, loadOriginal } from './mutate.ts'
import { type Tool, withCreateTestModel, withFastCheck, withRunModel } from './tools.ts'

const SEEDS = [1, 2, 3, 4, 5]
const TOOLS: readonly (readonly [string, Tool])[] = [
  ['createTestModel, shortest paths', withCreateTestModel],
  ...SEEDS.map((seed) => [`fast-check, default size, seed ${seed}`, withFastCheck('small', seed)] as const),
  ...SEEDS.map((seed) => [`fast-check, size +1, seed ${seed}`, withFastCheck('+1', seed)] as const),
  ...SEEDS.map((seed) => [`runModel, seed ${seed}`, withRunModel(seed)] as const),
]

const systems = SPECIFICATIONS.map((specification) => {
  const original = loadOriginal(specification)
  const bugs = listMutants(specification).filter(({ create }) => !isEquivalent(specification, original, create))
  return { specification, original, bugs }
})
const withTotal = (counts: readonly number[]): number[] => [...counts, sumBy(counts, (count) => count)]

printHeader('Tool', ...SPECIFICATIONS.map(({ name }) => name), 'All', 'CPU for the three correct systems')
printRow('Mutants that are bugs', ...withTotal(systems.map(({ bugs }) => bugs.length)), '')
for (const [name, tool] of TOOLS) {
  const counts: number[] = []
  let cpuMs = 0
  for (const { specification, original, bugs } of systems) {
    const start = process.cpuUsage()
    const passes = tool(specification)
    assert.ok(await passes(original), `${name} fails the correct ${specification.name}`)
    const { user, system } = process.cpuUsage(start)
    cpuMs += (user + system) / 1_000
    let caught = 0
    for (const { create } of bugs) if (!(await passes(create))) caught += 1
    counts.push(caught)
  }
  printRow(name, ...withTotal(counts), `${Math.round(cpuMs)} ms`)
}
