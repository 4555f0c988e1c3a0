/** Tells pictures about a command that has no actor of its own, such as `kubeadm join`. */

import { UsageError } from '#actor-model/options/usage-error'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { FailedCommandError, PreconditionError } from '#runtime/cluster-state/precondition'

/** Records the start of the command `line`, calls `run`, and records a refusal as the command's failure. */
export function runAsCommand(system: ActorSystem, line: string, run: () => void): void {
  system.operate({ op: 'command', line })
  try {
    run()
  } catch (error) {
    if (error instanceof UsageError)
      system.operate({ op: 'note', text: error.message, target: {}, failedCommand: line })
    if (error instanceof PreconditionError) throw new FailedCommandError(`${line}: ${error.message}`)
    throw error
  }
}
