import { createCluster } from '#cluster/create'
import { createInterpretedLogic } from '#runtime/logic'

/** Like `createCluster`, but XState's interpreter runs the machines that are otherwise compiled. */
export const createInterpretedCluster: typeof createCluster = (options) =>
  createCluster(options, undefined, ({ internals }) => {
    internals.logics = new Map(
      [...internals.logics].map(([id, logic]) => [
        id,
        logic.supportsChildren ? logic : createInterpretedLogic(logic.machine),
      ]),
    )
  })
