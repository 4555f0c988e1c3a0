/** Loads the optional peer dependencies, which a default installation lacks. */
import { InvalidInputError } from './errors.ts'

/** @throws {InvalidInputError} With `advice` as its message, when `load` cannot find a package. */
export async function loadOptionalPeer<T>(load: () => T | Promise<T>, advice: string): Promise<T> {
  try {
    return await load()
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'MODULE_NOT_FOUND' || code === 'ERR_MODULE_NOT_FOUND') throw new InvalidInputError(advice)
    throw error
  }
}
