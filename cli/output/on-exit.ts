/** Work that a long-running command must do however it is stopped. */
import { getErrorMessage } from '#actor-model/base/error-message'
import { printErrorLine } from './terminal.ts'

export const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
/** Signals within this time count as one, because npx delivers Ctrl-C twice. */
const REPEATED_SIGNAL_MS = 1_000

/** Calls `listener` when the process exits. Node.js emits no `exit` event for a signal that has no handler. */
export function onExit(listener: () => void): void {
  process.on('exit', listener)
  for (const signal of STOP_SIGNALS) process.on(signal, () => process.exit())
}

/**
 * Delays a signal that stops the process until `cleanUp` has settled. A second Ctrl-C does not wait.
 *
 * @returns A function that removes the listeners.
 */
export function beforeStopSignal(cleanUp: () => Promise<void>): () => void {
  let firstSignalAtMs: number | undefined
  const remove = (): void => {
    for (const signal of STOP_SIGNALS) process.off(signal, onSignal)
  }
  const onSignal = async (signal: NodeJS.Signals): Promise<void> => {
    if (firstSignalAtMs === undefined) {
      firstSignalAtMs = performance.now()
      await cleanUp().catch((error) => printErrorLine(`warning: ${getErrorMessage(error)}`))
    } else if (performance.now() - firstSignalAtMs < REPEATED_SIGNAL_MS) return
    remove()
    // The user's code may be running, and `process.exit` is intercepted meanwhile.
    process.kill(process.pid, signal)
  }
  for (const signal of STOP_SIGNALS) process.on(signal, onSignal)
  return remove
}
