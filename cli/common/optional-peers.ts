/** Loads the optional peer dependencies, which a default installation lacks. */
import { InvalidInputError } from './errors.ts'

/** The last code means that the installed version lacks the entry point. */
const MISSING_MODULE_CODES = ['MODULE_NOT_FOUND', 'ERR_MODULE_NOT_FOUND', 'ERR_PACKAGE_PATH_NOT_EXPORTED']

/** @throws {InvalidInputError} With `advice` as its message, when `load` cannot find a package. */
export async function loadOptionalPeer<T>(load: () => T | Promise<T>, advice: string): Promise<T> {
  try {
    return await load()
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (MISSING_MODULE_CODES.includes(code ?? '')) throw new InvalidInputError(advice)
    throw error
  }
}
