// replay.ts
import assert from 'node:assert'
import { writeFileSync } from 'node:fs'
import { drawSequence, recordTrace } from 'kube-orrery/diagrams'
import { writeReport } from 'kube-orrery/node'
import { search } from './search.ts'
import { startTransaction } from './transaction.ts'

const { counterexample, report } = search()
console.log(report)
assert(counterexample)

const { simulation, states } = startTransaction()
const trace = recordTrace(simulation, () => simulation.replay(counterexample.steps))
assert.deepEqual(states(), ['committed', 'aborted'])

await writeReport(trace, 'orrery-results/commit.html', { title: counterexample.property })
writeFileSync('orrery-results/commit.svg', drawSequence(trace))
