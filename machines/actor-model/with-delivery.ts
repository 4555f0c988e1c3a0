import { currentEventDeliveryMetadata, type EventDeliveryMetadata, setEventDeliveryMetadata } from './contract.ts'

let runningSteps = 0

/** Whether a machine of any actor system is computing a step. */
export const isInsideStep = (): boolean => runningSteps > 0

/**
 * Runs one step with `current` as its delivery, then restores the previous one so that no other machine can see it.
 *
 * @param argument Is passed to `step`, which spares a hot caller a closure.
 */
export function withEventDeliveryMetadata<T, A = undefined>(
  current: EventDeliveryMetadata,
  step: (argument: A) => T,
  argument?: A,
): T {
  const previous = currentEventDeliveryMetadata
  setEventDeliveryMetadata(current)
  runningSteps++
  try {
    return step(argument as A)
  } finally {
    runningSteps--
    setEventDeliveryMetadata(previous)
  }
}
