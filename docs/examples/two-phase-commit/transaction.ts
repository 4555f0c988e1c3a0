// transaction.ts
import { createSimulation } from 'kube-orrery/runtime'
import { coordinator, participant } from './machines.ts'

export function startTransaction(coordinatorMachine = coordinator) {
  const simulation = createSimulation()
  const participants = ['a', 'b'].map((host) => simulation.spawn(participant, { host }))
  simulation.spawn(coordinatorMachine, { host: 'c', input: { participants } })
  const states = () => participants.map((actor) => actor.getSnapshot().value)
  return { simulation, states }
}
