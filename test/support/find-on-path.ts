import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

const EXTENSION = process.platform === 'win32' ? '.exe' : ''

/** Returns the path of the first program on the PATH that has one of the names. */
export const findOnPath = (...names: readonly string[]): string | undefined =>
  (process.env['PATH'] ?? '')
    .split(delimiter)
    .flatMap((folder) => names.map((name) => join(folder, name + EXTENSION)))
    .find(existsSync)
