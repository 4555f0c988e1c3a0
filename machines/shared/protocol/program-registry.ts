/**
 * The programs that this thread has loaded, by hash. Options, snapshots, recordings and jobs hold only references, so
 * no data can make a cluster run code that the user has not loaded.
 */

import { clearBetweenRuns } from '#actor-model/base/reruns'
import { UsageError } from '#actor-model/contract'
import type { Program, ProgramFactory, ProgramReference } from './program.ts'

type LoadedProgram = Program & { readonly createInstance: ProgramFactory }
type ProgramKey = Pick<Program, 'name' | 'hash'>

const programs = clearBetweenRuns(new Map<string, LoadedProgram>())

export function registerProgram(program: Program, createInstance: ProgramFactory): void {
  // The program that was loaded last comes last.
  programs.delete(program.hash)
  programs.set(program.hash, { ...program, createInstance })
}

export const toProgramReference = ({ name, hash, nodeVersion }: ProgramReference): ProgramReference => ({
  name,
  hash,
  nodeVersion,
})

export const getCodeHash = (hash: string): string | undefined => hash.split('-')[0]

/** Saving a recording in a package changes its files, so a program with the same name and code is the second choice. */
export const findProgram = ({ name, hash }: ProgramKey): LoadedProgram | undefined =>
  programs.get(hash) ??
  [...programs.values()].findLast((each) => each.name === name && getCodeHash(each.hash) === getCodeHash(hash))

export const hasProgramNamed = (name: string): boolean => [...programs.values()].some((each) => each.name === name)

/** @throws {UsageError} When the program has not been loaded. */
export function requireProgram({ name, hash }: ProgramKey): LoadedProgram {
  const program = findProgram({ name, hash })
  if (program !== undefined) return program
  if (!('process' in globalThis))
    throw new UsageError(
      `the program ${name} needs Node.js, and cannot run in a browser; describe its image in the option images, without a program`,
    )
  throw new UsageError(
    `the program ${name} (hash ${hash.slice(0, 12)}) is not loaded, or has changed; load it with loadProgram or --program`,
  )
}
