// search.ts
import { exploreStateSpace } from 'kube-orrery/runtime'
import { coordinator } from './machines.ts'
import { startTransaction } from './transaction.ts'

export function search(coordinatorMachine = coordinator) {
  const { simulation, states } = startTransaction(coordinatorMachine)
  return exploreStateSpace(simulation, {
    always: { 'participants agree': () => !(states().includes('committed') && states().includes('aborted')) },
    faults: [
      { kind: 'crash', process: 'coordinator/c' },
      { kind: 'reset', from: 'c', to: 'a' },
      { kind: 'reset', from: 'c', to: 'b' },
    ],
    maxFaults: 1,
  })
}
