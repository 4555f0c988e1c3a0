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
  /** The thread only holds this port, whose closing tells the simulation that the thread has died. */
  readonly lifeline: MessagePort
  /** Whether the simulation's thread can compile TypeScript. */
  readonly hasCompiler: boolean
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
  | { readonly type: 'compiler'; readonly method: keyof Compiler; readonly args: readonly unknown[] }
  /** The runtime itself has failed, for example because this version of Node.js lacks something that it replaces. */
  | { readonly type: 'failure'; readonly message: string }

export type ModuleFormat = 'module' | 'commonjs'

export type CompileResult = { readonly code: string } | { readonly error: string; readonly place: string }

export interface Compiler {
  compile(path: string, text: string, format: ModuleFormat): CompileResult
  /** Applies `paths` and `baseUrl` of tsconfig.json. The results are relative to the package. */
  matchPaths(specifier: string): readonly string[]
}

export const TYPESCRIPT_FILE = /\.([cm]?ts|tsx)$/

/** Lists the files that a path in a TypeScript import may mean, in the order in which they are tried. */
export function listSourceCandidates(path: string): string[] {
  const suffixes = ['.ts', '.tsx', '.js', '.json', '/index.ts', '/index.tsx', '/index.js']
  const sources = [path.replace(/\.([cm]?)js$/, '.$1ts'), path.replace(/\.jsx?$/, '.tsx')]
  return [...new Set([path, ...sources]), ...suffixes.map((suffix) => path + suffix)]
}
