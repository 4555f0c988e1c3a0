import type { AnyStateMachine } from 'xstate'
import { listStateNodes } from '#runtime/actor-system/statechart/coverage'

export const hasTimers = (machine: AnyStateMachine): boolean =>
  listStateNodes(machine).some(({ after }) => after.length > 0)
