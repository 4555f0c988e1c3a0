/**
 * The code of the programs that this thread knows, by hash. Options, snapshots and recordings hold only references, and
 * a hash always means the same code, so the table cannot make two runs differ.
 */
import { UsageError } from '#runtime/contract'
import type { Program, ProgramReference } from './program.ts'

const programs = new Map<string, Program>()

export function registerProgram(program: Program): ProgramReference {
  const { name, hash } = program
  programs.set(hash, program)
  return { name, hash }
}

export const findProgram = (hash: string): Program | undefined => programs.get(hash)

export const hasProgramNamed = (name: string): boolean => [...programs.values()].some((each) => each.name === name)

/** @throws {UsageError} When the code has not been loaded. */
export function requireProgram({ name, hash }: ProgramReference): Program {
  const program = findProgram(hash)
  if (program !== undefined) return program
  throw new UsageError(
    `the program ${name} (hash ${hash.slice(0, 12)}) is not loaded, or has changed; load it with loadProgram or --program`,
  )
}
