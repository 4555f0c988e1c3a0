/** Makes a guessed member of a public object throw an error that says what to write, where it would be undefined. */
import { findSimilarName } from '../base/nearest.ts'
import { UsageError } from './usage-error.ts'

/** What to write in place of a natural guess, as sentences such as `Write cluster.get(kind, name).` */
export type MemberCures = Readonly<Record<string, string>>

const PROBED_NAMES = new Set([
  // `await` and `JSON.stringify`
  'then',
  'toJSON',
  // The matchers and the formatter of vitest
  '$$typeof',
  '@@__IMMUTABLE_ITERABLE__@@',
  '@@__IMMUTABLE_RECORD__@@',
  '_isMockFunction',
  'hasAttribute',
  'nodeType',
  'tagName',
  // Jest, Chai 4, and node:assert in the releases that recognize a URL by its fields
  'asymmetricMatch',
  'inspect',
  'href',
  // XState, and RxJS for the result of a callback
  'xstate$$type',
  '@@observable',
])

/** Whether libraries read this name from any value, to find out what the value is. It must read as undefined. */
export const isProbedName = (name: string): boolean => PROBED_NAMES.has(name)

/** Reads a member of a value of the user's, which may be an object that refuses unknown members. */
export function findMember(value: unknown, name: string): unknown {
  const object: object = Object(value)
  return name in object ? Reflect.get(object, name) : undefined
}

interface MemberOptions {
  readonly cures?: MemberCures
  /** The members that exist, but that an error must not offer. */
  readonly internal?: readonly string[]
}

/**
 * Makes the read of a member that `target` lacks throw a `UsageError`. The check is a Proxy behind `target` in the
 * prototype chain, so the read of an existing member never reaches it. The operator `in` still answers false.
 *
 * @param target An object, a function, or the prototype of a class.
 * @param subject Names the object in the error, such as `cluster`.
 */
export function refuseUnknownMembers<T extends object>(target: T, subject: string, options: MemberOptions = {}): T {
  const { cures = {}, internal = [] } = options
  return guardMissingMembers(target, subject, cures, (name, receiver) => {
    // Only libraries read names such as `__esModule` and `_owner`.
    if (isProbedName(name) || !/^[a-z]/i.test(name)) return
    const names = new Set([...Object.keys(receiver), ...listOwnMembers(target)])
    const members = [...names].filter((each) => !internal.includes(each)).sort()
    // The nearest name may mean the opposite, as `available` does for `unavailable`, so all names are listed too.
    const similar = findSimilarName(name, members)
    const suggestion = similar === undefined ? '' : `Did you mean "${similar}"? `
    throw createError(subject, name, `${suggestion}Its members are: ${members.join(', ')}.`)
  })
}

/** Like `refuseUnknownMembers`, but only for the names in `cures`. It suits an object that other libraries examine. */
export function refuseMembers(target: object, subject: string, cures: MemberCures): void {
  guardMissingMembers(target, subject, cures)
}

function guardMissingMembers<T extends object>(
  target: T,
  subject: string,
  cures: MemberCures,
  onMissing?: (name: string, receiver: object) => void,
): T {
  const guard = new Proxy(Object.create(Object.getPrototypeOf(target)), {
    get(inherited, name, receiver) {
      if (typeof name === 'symbol') return Reflect.get(inherited, name, receiver)
      // A cure comes before an inherited member, because `kubectl.apply` would be that of every function.
      if (Object.hasOwn(cures, name)) throw createError(subject, name, cures[name])
      if (!(name in inherited)) onMissing?.(name, receiver)
      return Reflect.get(inherited, name, receiver)
    },
  })
  return Object.setPrototypeOf(target, guard)
}

/** The methods of a class are not enumerable, and neither are the `name` and `length` of a function. */
function listOwnMembers(target: object): string[] {
  if (typeof target === 'function') return Object.keys(target)
  return Object.getOwnPropertyNames(target).filter((name) => name !== 'constructor' && !isProbedName(name))
}

const createError = (subject: string, name: string, advice = ''): UsageError =>
  new UsageError(`${subject} has no member "${name}". ${advice}`)
