/** Checks the argument lists of public calls. Test runners do not check types, so a call would ignore a mistake. */

import * as v from 'valibot'
import { parseOptions } from './parse.ts'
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
  const problem = `${call}: got ${given}, and would ignore argument ${parameterCount + 1}.`
  const isCallback = args.length === 3 && typeof args[1] === 'number' && Array.isArray(args[2])
  if (!isCallback) throw new UsageError(`${problem} Write ${signature}.`)
  throw new UsageError(`${problem} Methods such as map also pass an index and the list. Write (each) => ${call}(each).`)
}

/**
 * Like `rejectExtraArguments`, for a pure function of one parameter. It may be the callback of `every`, `map` or an
 * RxJS operator, which pass an index next.
 */
export function rejectArgumentsBeyondIndex(signature: string, args: ArrayLike<unknown>): void {
  if (typeof args[1] !== 'number') rejectExtraArguments(signature, args)
}

/**
 * Refuses extra arguments, and arguments of the wrong type.
 *
 * @param schemas The schemas of the first parameters. Leave out those that the call parses anyway.
 * @throws {UsageError} With the signature, and the name of the parameter.
 * @example
 * checkArguments('cluster.removeNode(name, options)', arguments, [stringSchema])
 */
export function checkArguments(signature: string, args: ArrayLike<unknown>, schemas: readonly v.GenericSchema[]): void {
  rejectExtraArguments(signature, args)
  for (const [index, schema] of schemas.entries()) {
    if (v.is(schema, args[index])) continue
    const parameters = signature.slice(signature.indexOf('(') + 1, -1).split(', ')
    parseOptions(schema, args[index], `${signature}: ${parameters[index]}`)
  }
}

/** Conditions call queries after every write, so this allocates nothing. */
function countParameters(signature: string): number {
  if (signature.endsWith('()')) return 0
  let count = 1
  for (let index = signature.indexOf(','); index >= 0; index = signature.indexOf(',', index + 1)) count++
  return count
}
