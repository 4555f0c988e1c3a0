/** Decides whether a model catches a mistake. */
import { WaitTimeoutError } from 'kube-orrery'
import type { ModelVerdict } from 'kube-orrery/testing'
import type { Application, Mistake } from './application.ts'

type Outcome = 'fails' | 'fails in setup' | 'warns' | 'missed'

/**
 * Runs the model with the mistake. A failure or a warning counts only if it shows the mistake's symptom.
 *
 * @param sound The verdict without a mistake. A warning that it has too does not count.
 */
export async function runMistake(application: Application, mistake: Mistake, sound: ModelVerdict): Promise<Outcome> {
  const { symptom } = mistake
  try {
    const { failures, inconclusive, warnings } = await application.run(mistake)
    for (const { message, events } of failures) {
      const lastEvent = events.at(-1)?.type ?? 'setup'
      if (symptom.test(`${message} after ${lastEvent}`)) return 'fails'
    }
    // Messages are not compared, because a mistake can shift the times in them.
    // A warning that proves a check void is among the reasons for an inconclusive verdict.
    const added = [...inconclusive, ...warnings].filter(
      ({ id, property }) => !sound.warnings.some((each) => each.id === id && each.property === property),
    )
    if (added.some(({ message }) => symptom.test(message))) return 'warns'
    return 'missed'
  } catch (error) {
    // `runModel` gives no verdict if `waitForReady` times out in `setup`.
    if (!(error instanceof WaitTimeoutError)) throw error
    return symptom.test(error.message) ? 'fails in setup' : 'missed'
  }
}
