/** Checks the argument lists of public calls. Test runners do not check types, so a call would ignore a mistake. */
import { UsageError } from './usage-error.ts'

/**
 * Refuses arguments beyond the last parameter.
 *
 * @param signature The call with the names of its parameters, such as `cluster.pod(name, options)`.
 * @param args The `arguments` of the call.
 * @throws {UsageError} When there are more arguments than `signature` has parameters.
 */
export function rejectExtraArguments(signature: string, args: ArrayLike<unknown>): void {
  const parameterCount = countParameters(signature)
  if (args.length <= parameterCount) return
  const call = signature.slice(0, signature.indexOf('('))
  const given = args.length === 1 ? '1 argument' : `${args.length} arguments`
  throw new UsageError(`${call}: got ${given}, and would ignore argument ${parameterCount + 1}. Write ${signature}.`)
}

/** Conditions call queries after every write, so this allocates nothing. */
function countParameters(signature: string): number {
  if (signature.endsWith('()')) return 0
  let count = 1
  for (let index = signature.indexOf(','); index >= 0; index = signature.indexOf(',', index + 1)) count++
  return count
}
