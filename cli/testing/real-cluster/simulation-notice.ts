/** Keeps a test that passes in the simulator from being taken for one that `ORRERY_CONTEXT` has confirmed. */
import { simulationStarts } from '#runtime/cluster/real-connection/redirect'

const NOTICE =
  'A test ran in the simulator, because ORRERY_CONTEXT applies only inside scenarioTest and testModel. Only a result with the line "Real cluster:" comes from the real cluster.'

let hasPrinted = false

/** Warns when the first simulated cluster is created while `ORRERY_CONTEXT` is set. */
export function enableSimulationNotice(): void {
  simulationStarts.subscribe(() => {
    if (hasPrinted || !process.env['ORRERY_CONTEXT']) return
    hasPrinted = true
    // The terminal's module would make every user of the library run the output filter, which this text does not need.
    process.emitWarning(NOTICE)
  })
}
