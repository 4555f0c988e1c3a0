import { UsageError } from './usage-error.ts'

/** The keys and list indexes that lead to a value, such as `['nodePools', 0, 'size']`. */
export type OptionPath = readonly (string | number)[]

/** Thrown for an invalid option, setting or fault. The message gives its path and the valid values. */
export class InvalidOptionsError extends UsageError {
  override name = 'InvalidOptionsError'
  #path: OptionPath = []

  /** Returns an error whose message begins with `source`, if any, and the path, or `shownPath` in its place. */
  static at(path: OptionPath, problem: string, source = '', shownPath = path): InvalidOptionsError {
    const location = shownPath.map((key) => (typeof key === 'number' ? `[${key}]` : `.${key}`)).join('')
    const error = new InvalidOptionsError([source, location.replace(/^\./, ''), problem].filter(Boolean).join(': '))
    error.#path = path
    return error
  }

  /** The path of the invalid value within the options. It is empty if the error concerns the options as a whole. */
  get path(): OptionPath {
    return this.#path
  }
}
