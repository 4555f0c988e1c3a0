import { UsageError } from '../usage-error.ts'

/** Thrown for an invalid option, setting or fault. The message gives its path and the valid values. */
export class InvalidOptionsError extends UsageError {
  override name = 'InvalidOptionsError'
}
