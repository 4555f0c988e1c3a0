/** Access to Node's internals, which the thread has because it is started with `--expose-internals`. */

const { getBuiltinModule } = process
const replacedNames = new WeakMap<object, Set<string>>()

/**
 * Loads one of Node's modules, such as `node:net` or `internal/timers`. This is cheaper than `require`, and a program
 * that hooks the module loader does not see it.
 */
export function requireBuiltin<T>(id: string): T {
  const exports = getBuiltinModule(id)
  if (exports === undefined) throw new Error(`Node.js ${process.version} has no module ${id}.`)
  return exports as T
}

function loadInternalBinding(): <T>(name: string) => T {
  // The only module that exports `internalBinding` warns as it loads, which would reach the program's log.
  const { emitWarning } = process
  process.emitWarning = () => {}
  const { internalBinding } = requireBuiltin<{ internalBinding<T>(name: string): T }>('internal/test/binding')
  process.emitWarning = emitWarning
  return internalBinding
}

/** Returns the object through which Node's JavaScript calls one part of its C++, such as `tcp_wrap`. */
export const getBinding: <T = Record<string, unknown>>(name: string) => T = loadInternalBinding()

/**
 * Replaces members of one of Node's objects, even read-only ones. A getter in `members` stays a getter.
 *
 * @throws {Error} When `target` lacks one, because this version of Node.js then does that job in an unknown way.
 */
export function replace(target: object, members: object): void {
  const missing = Object.keys(members).filter((name) => !(name in target))
  if (missing.length > 0) throw new Error(`Node.js ${process.version} has no ${missing.join(', ')} to replace.`)
  replaceIfPresent(target, members)
}

/** Like `replace`, for members that only some versions of Node.js have. */
export function replaceIfPresent(target: object, members: object): void {
  const names = replacedNames.get(target) ?? new Set()
  replacedNames.set(target, names)
  for (const [name, descriptor] of Object.entries(Object.getOwnPropertyDescriptors(members))) {
    if (!(name in target)) continue
    const { enumerable = false, configurable = true } = Object.getOwnPropertyDescriptor(target, name) ?? {}
    Object.defineProperty(target, name, { ...descriptor, enumerable, configurable })
    names.add(name)
  }
}

export const isReplaced = (target: object, name: string): boolean => replacedNames.get(target)?.has(name) ?? false

/** Returns libuv's negative number for a code such as `ECONNRESET`, which is how bindings report errors. */
export function getErrno(code: string): number {
  const numbers = getBinding<Record<string, number> & { UV_UNKNOWN: number }>('uv')
  return numbers[`UV_${code}`] ?? numbers.UV_UNKNOWN
}
