// fix.ts
import assert from 'node:assert'
import { coordinator } from './machines.ts'
import { search } from './search.ts'

export const fixedCoordinator = coordinator.provide({
  guards: { 'all have voted': ({ context }) => context.participants.every(({ id }) => context.votes.includes(id)) },
})

export const result = search(fixedCoordinator)
assert(result.ok, result.report)
