/**
 * Node.js programs on the command line. A program runs with the user's rights, so its code comes only from `--program`
 * or from a test file that the user names. Recordings and jobs hold just its name and hash.
 */

import type { ProgramReference } from '#protocol/program'
import { findProgram, hasProgramNamed, toProgramReference } from '#protocol/program-registry'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { InvalidInputError } from '../common/errors.ts'
import { quoteForShell } from '../output/shell.ts'

/** The value of one `--program IMAGE=FILE`. */
export interface ProgramFile {
  readonly image: string
  readonly file: string
}

/** An entry of the option `images` that has a program. */
export interface ImageProgram {
  readonly image: string
  readonly program: ProgramReference
}

/** A command loads the files of `--program` before its action runs, and adds the result to its flags. */
export interface ProgramFlag {
  readonly loadedPrograms?: readonly ImageProgram[] | undefined
}

/** The loader is imported only when a program is named, so that other commands start as fast without it. */
async function loadProgramFile(file: string): Promise<ProgramReference> {
  const { loadProgram } = await import('../programs/load-program.ts')
  return toProgramReference(await loadProgram(file))
}

/** @throws {InvalidInputError} When a file is missing or cannot be loaded. */
export const loadProgramFiles = (files: readonly ProgramFile[] = []): Promise<ImageProgram[]> =>
  Promise.all(files.map(async ({ image, file }) => ({ image, program: await loadProgramFile(file) })))

/**
 * Loads a worker's own copy of the programs of a job.
 *
 * @throws {InvalidInputError} When a copy differs from the one that the command has loaded.
 */
export async function loadProgramsOfJob(programs: readonly ProgramReference[]): Promise<void> {
  const versionChange = describeNodeVersionChange(programs)
  if (versionChange !== undefined)
    throw new InvalidInputError(
      `a worker must run the same version of Node.js as the command that sent the job: ${versionChange}.`,
    )
  for (const { name, hash } of programs) {
    // A copy from an earlier check may have the same code, but older files.
    if (findProgram({ name, hash })?.hash === hash) continue
    await loadProgramFile(name)
    if (findProgram({ name, hash }) === undefined)
      throw new InvalidInputError(
        `a worker's copy of the program ${name}, or of a module that it imports, differs from the copy of the command that sent the job. Check out the same commit on both, and install the same packages.`,
      )
  }
}

/** The options may come from a recording, and so may be malformed. `createCluster` reports that. */
export const listImagePrograms = ({ images }: ClusterOptions = {}): ImageProgram[] =>
  (Array.isArray(images) ? images : []).filter((entry) => typeof entry?.program?.hash === 'string')

/** Replaces programs with references, which have no paths of this machine. */
export function toProgramReferences(options: ClusterOptions): ClusterOptions {
  if (listImagePrograms(options).length === 0) return options
  const images = (options.images ?? []).map((entry) =>
    entry.program ? { ...entry, program: toProgramReference(entry.program) } : entry,
  )
  return { ...options, images }
}

/** Gives each image the program that `--program` names for it now, in place of a recorded one. */
export function replacePrograms(options: ClusterOptions, programs: readonly ImageProgram[]): ClusterOptions {
  const find = (entry: Partial<ImageProgram>) => entry.program && programs.find(({ image }) => image === entry.image)
  const images = options.images ?? []
  const added = programs.filter((each) => !images.some((entry) => find(entry) === each))
  return { ...options, images: [...added, ...images.map((entry) => ({ ...entry, ...find(entry) }))] }
}

export const toProgramFlags = (programs: readonly ImageProgram[]): [flag: string, value: string][] =>
  programs.map(({ image, program }) => ['--program', `${image}=${program.name}`])

/** Returns undefined if this version of Node.js is the one that ran the programs. */
export function describeNodeVersionChange(programs: readonly ProgramReference[]): string | undefined {
  const other = programs.find(({ nodeVersion }) => nodeVersion !== process.version)
  return (
    other &&
    `the program ${JSON.stringify(other.name)} first ran on Node.js ${other.nodeVersion}, and this is ${process.version}`
  )
}

/** @throws {InvalidInputError} When a program of a recording has not been loaded, or has changed. */
export function requireRecordedPrograms(programs: readonly ImageProgram[]): void {
  const missing = programs.find(({ program }) => findProgram(program) === undefined)
  if (missing === undefined) return
  const name = JSON.stringify(missing.program.name)
  if (hasProgramNamed(missing.program.name))
    throw new InvalidInputError(
      `the program ${name}, or other code in its package, has changed since this recording was made. Restore it, or run the test again.`,
    )
  const flag = toProgramFlags([missing]).flat().map(quoteForShell).join(' ')
  throw new InvalidInputError(
    `this recording needs the program ${name}. If you trust it, add the test file that loads it to the command, or ${flag}`,
  )
}
