import type { Program } from '#protocol/program'
import { InvalidInputError } from '../common/errors.ts'
import { describeUnsupportedHost } from './node-versions.ts'
import type { LoadProgramOptions } from './prepare-program.ts'

export type { LoadProgramOptions }

/**
 * Prepares a Node.js program to run in a pod as `images[].program`. Each of its processes runs on the real Node.js, in
 * a thread of this process. The entry file is JavaScript or TypeScript, and an ES module or CommonJS. TypeScript needs
 * the package `esbuild`. The files are read as the program runs, so they must stay in place.
 *
 * The simulation is no security boundary: the program runs with your rights.
 *
 * @param file A URL, or a path relative to the working directory.
 * @throws {InvalidInputError} When a file or esbuild is missing, a TypeScript entry has a syntax error, or programs
 *   cannot run on this host: Windows, Bun, Deno, Yarn Plug'n'Play, or some versions of Node.js.
 * @example
 * const cluster = createCluster({ images: [{ image: 'shop/api', program: await loadProgram('./src/server.ts') }] })
 */
export async function loadProgram(file: string | URL, options: LoadProgramOptions = {}): Promise<Program> {
  // The import below may itself fail on such a host.
  const problem = describeUnsupportedHost(process)
  if (problem !== undefined) throw new InvalidInputError(problem)
  const { prepareProgram } = await import('./prepare-program.ts')
  return prepareProgram(file, options)
}
