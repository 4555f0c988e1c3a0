/** Reads the operands and flags from which verbs build objects. */
import { canonicalizeQuantity, parseQuantity } from '#api/meta/quantity'
import type { FlagName, Flags } from '../flags.ts'
import { CommandError, type Session } from '../session.ts'

/** The fields of a new object. The empty ones are those that kubectl prints for `--dry-run=client`. */
export type Content = { readonly metadata?: object } & Readonly<Record<string, unknown>>

export function requireName({ operands }: Session): string {
  if (operands.length !== 1) throw new CommandError(`exactly one NAME is required, got ${operands.length}`)
  return operands[0] as string
}

export function requireFlag<Name extends FlagName>(flags: Flags, name: Name): NonNullable<Flags[Name]> {
  const value = flags[name]
  if (value === undefined) throw new CommandError(`required flag(s) "${name}" not set`)
  return value
}

/**
 * Splits `KEY=VALUE` at the first `=`.
 *
 * @param source Names the text in an error. The text is not quoted, because it may be a password.
 */
export function splitPair(text: string, source: string): [key: string, value: string] {
  const [, key, value] = /^([^=]+)=(.*)$/s.exec(text) ?? []
  if (key === undefined || value === undefined) throw new CommandError(`invalid ${source}, expected key=value`)
  return [key, value]
}

export const omitEmpty = <Item>(items: readonly Item[]) => (items.length > 0 ? items : undefined)
export const toIntOrString = (text: string | undefined) => (text && /^\d+$/.test(text) ? Number(text) : text)
export const splitLists = (lists: readonly string[] = []): string[] => [
  ...new Set(lists.flatMap((list) => list.split(','))),
]

export function parseResourceList(text: string): Record<string, string> {
  const entries = text.split(',').map((entry) => entry.split('='))
  if (entries.some((entry) => entry.length !== 2 || parseQuantity(entry[1] as string) === undefined))
    throw new CommandError(`invalid argument syntax ${text}, expected <resource>=<quantity>`)
  return Object.fromEntries(entries.map(([name, amount = '']) => [name, canonicalizeQuantity(amount)]))
}

/** Turns `KEY=VALUE` texts into labels or annotations. `source` names them in an error. */
export const parsePairs = (pairs: readonly string[] | undefined, source: string) =>
  pairs && Object.fromEntries(pairs.map((pair) => splitPair(pair, source)))
