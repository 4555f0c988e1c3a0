/**
 * Questions as texts: all that an answer depends on, so that who asks the same again is told what was found before.
 * Objects are frozen, so each is looked at once; equal ones are known by one number, which keeps the texts short.
 */
import { areTheSame, Lately } from '../lib/lately.ts'
import { Recently } from './recently.ts'

const numbers = new WeakMap<object, number>()
const kinds = new Recently<number>(2_048)
let last = 0

/** @param parts equal if their JSON is: what is undefined counts as null */
export const question = (...parts: readonly unknown[]): string => questionOf(parts)

/** An attempt asks what the one before it asked, of the very same objects: it gets the very same texts. */
export function questionOf(parts: readonly unknown[]): string {
  const known = lately.find((asked) => areTheSame(asked.parts, parts))
  return (known ?? lately.keep({ parts, text: parts.map((part) => `${nameOf(part)},`).join('') })).text
}
const lately = new Lately<{ readonly parts: readonly unknown[]; readonly text: string }>(16)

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
