/** Parses the last argument of a call whose only option is `namespace`. */
import * as v from 'valibot'
import { parseOptions } from '#runtime/base/options/parse'
import { closedObject } from '#runtime/base/options/schema'
import { UsageError } from '#runtime/base/options/usage-error'
import { namespaceSchema } from './selection.ts'

const optionsSchema = closedObject({ namespace: v.optional(namespaceSchema) })

/**
 * Returns the namespace of `NamespaceOptions`, if they have one.
 *
 * @throws {UsageError} For another key, and for a namespace that is given as a positional argument.
 */
export function parseNamespaceOption(call: string, options: unknown): string | undefined {
  if (options === undefined) return undefined
  if (typeof options === 'string')
    throw new UsageError(`${call}: expected options, but got the text "${options}". Write { namespace: '${options}' }.`)
  return parseOptions(optionsSchema, options, call).namespace
}
