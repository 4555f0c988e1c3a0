/** How `arguments.test.ts` describes a public call, and finds the calls that an object has. */
import { tryCall } from '#actor-model/base/try-call'

/** An argument of a valid call, and the mistakes that can be made in it. */
class Parameter {
  readonly value: unknown
  readonly kind: 'typed' | 'options' | 'anything'

  constructor(value: unknown, kind: Parameter['kind']) {
    this.value = value
    this.kind = kind
  }
}

/** An object with a fixed set of keys. */
export const options = (value: object = {}): Parameter => new Parameter(value, 'options')

/** An argument for which no type is wrong. */
export const anything = (value?: unknown): Parameter => new Parameter(value, 'anything')

/** A value for every parameter of the call, or the reason why the call does not check its arguments. */
export type Row = readonly unknown[] | { readonly exempt: string }

export interface Mistake {
  readonly title: string
  readonly args: readonly unknown[]
  /** Tells the error about this mistake from an error about another argument. */
  readonly message: RegExp
}

/** Lists the calls that differ from a valid one by an extra argument, an unknown key or a value of the wrong type. */
export function listMistakes(row: Row): Mistake[] {
  if ('exempt' in row) return []
  const parameters = row.map((each) => (each instanceof Parameter ? each : new Parameter(each, 'typed')))
  const valid = parameters.map(({ value }) => value)
  const mistakes = [
    {
      title: 'an extra argument',
      args: [...valid, 'extra'],
      message: /would ignore|takes (only|no (further )?argument)/,
    },
  ]
  for (const [index, { value, kind }] of parameters.entries()) {
    if (kind === 'anything') continue
    const place = `argument ${index + 1}`
    mistakes.push({
      title: `true as ${place}`,
      args: valid.with(index, true),
      message: /\btrue\b|boolean| takes | needs |must |expected|is not an? |argument|[Ww]rite /,
    })
    if (kind === 'typed') continue
    const args = valid.with(index, { ...Object(value), zzyzx: 1 })
    mistakes.push({ title: `an unknown key in ${place}`, args, message: /zzyzx/ })
  }
  return mistakes
}

/** Lists the functions of a module, or the methods of an object with those of its class. Error classes are left out. */
export function listCalls(subject: object): string[] {
  const prototype: object | null = Object.getPrototypeOf(subject)
  const isInstance = prototype !== null && prototype !== Object.prototype && Object.hasOwn(prototype, 'constructor')
  const inherited = isInstance && typeof subject !== 'function' ? Object.getOwnPropertyNames(prototype) : []
  const methods = inherited.filter(
    (name) => typeof Object.getOwnPropertyDescriptor(prototype, name)?.value === 'function',
  )
  const own = Object.getOwnPropertyNames(subject).filter(
    (name) => typeof tryCall(() => Reflect.get(subject, name)) === 'function',
  )
  const offered = listOfferedMembers(subject)
  const isPublic = (name: string): boolean => offered?.includes(name) ?? (/^[a-z]/.test(name) && name !== 'constructor')
  return [...own, ...methods].filter(isPublic)
}

/** An object that refuses unknown members lists all but its internal ones in the error. */
function listOfferedMembers(subject: object): string[] | undefined {
  try {
    Reflect.get(subject, 'zzyzx')
    return undefined
  } catch (error) {
    return /Its members are: (.*)\.$/.exec((error as Error).message)?.[1]?.split(', ')
  }
}
