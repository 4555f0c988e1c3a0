/** `npm run bench -- applications`: breaks one application in many ways, and prints what its test says, in Markdown. */
import { Command } from '@commander-js/extra-typings'
import { printHeader, printRow } from '../table.ts'
import { runTest, type TestResult } from './application.ts'
import { type Effect, VARIANTS } from './variants.ts'

const OUTCOMES = ['fails', 'inconclusive', 'warns', 'passes'] as const

const { only } = new Command('npm run bench -- applications')
  .option('--only <pattern>', 'a regular expression for the names of the variants to run', '')
  .parse()
  .opts()
const outcomesByEffect: Record<Effect, TestResult['outcome'][]> = { breaks: [], latent: [], harmless: [], correct: [] }

printHeader('Variant', 'On a real cluster', 'Outcome', 'Message')
for (const { name, effect, manifests } of VARIANTS) {
  if (!new RegExp(only).test(name)) continue
  const { outcome, message } = runTest(manifests)
  printRow(name, effect, outcome, message.replaceAll(/\s+/g, ' '))
  outcomesByEffect[effect].push(outcome)
  // A failure or warning of the unchanged application would count for every mutant.
  if (name === 'unchanged' && outcome !== 'passes') process.exit(1)
}

console.log()
printHeader('On a real cluster', ...OUTCOMES)
for (const [effect, outcomes] of Object.entries(outcomesByEffect))
  printRow(effect, ...OUTCOMES.map((outcome) => outcomes.filter((each) => each === outcome).length))
