// faults.ts
import assert from 'node:assert'
import { startTransaction } from './transaction.ts'

const { simulation, states } = startTransaction()
simulation.inject({ kind: 'reset', from: 'c', to: 'a' }) // loses the first prepare to each participant
simulation.inject({ kind: 'reset', from: 'c', to: 'b' })
simulation.run(500)
assert.deepEqual(states(), [{ undecided: 'unprepared' }, { undecided: 'unprepared' }])

simulation.run(1000) // the coordinator retries
assert.deepEqual(states(), ['committed', 'committed'])
