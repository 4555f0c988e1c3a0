/** What the simulation's thread and a program's thread exchange. They take turns, so only one of them runs at a time. */
import type { MessagePort } from 'node:worker_threads'
import type { ProgramEffect, ProgramFiles, ProgramInput, ProgramSource } from '#protocol/program'

/** The values of `WorkerData.turn`. A thread posts its message, stores the other's value, notifies it, and waits. */
export const TURN = { simulation: 0, program: 1, disposed: 2 } as const

export interface WorkerData {
  readonly source: ProgramSource
  /** One element in shared memory. */
  readonly turn: Int32Array
  readonly port: MessagePort
}

export interface InputMessage {
  readonly input: ProgramInput
  readonly monotonicMs: number
  readonly wallClockMs: number
}

export type WorkerMessage =
  /** The input has been handled. The answer is the next `InputMessage`. */
  | { readonly type: 'effects'; readonly effects: readonly ProgramEffect[] }
  /** The answer is the method's result. */
  | { readonly type: 'files'; readonly method: keyof ProgramFiles; readonly args: readonly unknown[] }
  /** The runtime itself has failed, for example because this version of Node.js lacks something that it replaces. */
  | { readonly type: 'failure'; readonly message: string }
