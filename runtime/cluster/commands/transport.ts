/** The boundary between the rules for commands, which `KubectlRunner` has, and whatever executes them. */

import type { CallLostEvent } from '#actor-model/contract'
import type { Progress } from '#machines/kubectl/execution'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { KubectlCommand, KubectlOutput, KubectlRetry } from '#protocol/kubectl'
import type { Pod } from '#protocol/objects'
import type { AdminRequest, RepeatPlan } from './command-effects.ts'
import type { KubectlResult } from './kubectl-result.ts'

/** Executes commands and requests: as actors in `SimulatedKubectl`, and with the real program in `RealKubectl`. */
export interface KubectlTransport {
  /** The result of each command that has exited, by its ID. A command that was stopped has none. */
  readonly results: Map<number, KubectlResult>
  /**
   * Starts a command without waiting for it.
   *
   * @param awaitsRetry Whether a command line that fails stays alive, so that `resume` can continue it.
   */
  start(commandId: number, command: KubectlCommand, awaitsRetry: boolean): void
  /** Returns what a running command has printed so far, and the flow that it is in. */
  inspect(commandId: number): CommandState
  /** Returns what ends a command that follows output, such as `logs -f`, or undefined for any other command. */
  findFollowing(commandId: number): Progress['follows']
  /** Ends a command as Ctrl-C would, and returns its last state. */
  stop(commandId: number): CommandState
  /** Sends one API request, and advances time until its reply. Returns undefined if no reply arrives in time. */
  request(request: ApiRequest, withinMs: number): ApiResponse | CallLostEvent | undefined
  /** Returns how far a command has come, or undefined unless the command is alive and could be resumed. */
  findProgress(commandId: number): Progress | undefined
  /** Lets a command line that has failed go on with the request that failed. */
  resume(commandId: number, event: KubectlRetry): void
  /** Plans how to repeat a request whose response may get lost. Call it before the request is sent. */
  planRepeat(request: AdminRequest): RepeatPlan | undefined
}

/** The part of the context of a kubectl machine that explains a timeout. */
export interface CommandContext extends Pick<Progress, 'step' | 'follows'> {
  readonly command: KubectlCommand
  readonly output: KubectlOutput
  readonly remainingPods?: readonly Pod[]
}

/** A command whose actor has not started yet, or has ended, has only its output. */
export type CommandState = Partial<CommandContext> & Pick<CommandContext, 'output'>
