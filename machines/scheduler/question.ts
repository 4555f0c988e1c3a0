/**
 * Questions as texts: all that an answer depends on, so that who asks the same again is told what was found before.
 * Objects are frozen, so each is looked at once; equal ones are known by one number, which keeps the texts short.
 */
import { Recently } from './recently.ts'

const numbers = new WeakMap<object, number>()
const kinds = new Recently<number>(2_048)
let last = 0

/** @param parts equal if their JSON is: what is undefined counts as null */
export const question = (...parts: readonly unknown[]): string => questionOf(parts)

/** An attempt asks what the one before it asked, of the very same objects: it gets the very same texts. */
export function questionOf(parts: readonly unknown[]): string {
  for (const asked of lately) if (areTheSame(asked.parts, parts)) return asked.text
  const text = parts.map((part) => `${nameOf(part)},`).join('')
  lately[turn] = { parts, text }
  turn = (turn + 1) % MOST
  return text
}
const lately: { readonly parts: readonly unknown[]; readonly text: string }[] = []
const MOST = 16
let turn = 0

const areTheSame = (some: readonly unknown[], others: readonly unknown[]): boolean =>
  some.length === others.length && some.every((part, i) => part === others[i])

function nameOf(part: unknown): string {
  if (part === undefined || part === null) return ''
  if (typeof part === 'string') return `${part.length}:${part}`
  return typeof part === 'object' ? `#${numberOf(part)}` : String(part)
}

function numberOf(part: object): number {
  let number = numbers.get(part)
  if (number === undefined) {
    number = kinds.of(JSON.stringify(part), () => ++last)
    numbers.set(part, number)
  }
  return number
}
