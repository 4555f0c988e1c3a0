/**
 * The tools with which the other files of this folder patch Node.js for the user's program. They need Node's internals,
 * which the program's thread has because it is started with `--expose-internals`.
 *
 *     whenLoaded('os', (os) => replace(os, { hostname: () => 'web-0' }))
 *
 * `replace` and `wrap` throw if the member is missing, so that a change in Node.js cannot turn a patch off unnoticed.
 */

export type Method = (...args: unknown[]) => unknown

interface TestBinding {
  internalBinding<T>(name: string): T
  readonly primordials: object
}

interface BuiltinModule {
  readonly constructor: { readonly map: ReadonlyMap<string, BuiltinModule> }
  exports: unknown
  loaded: boolean
  compileForInternalLoader(): unknown
}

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

function loadTestBinding(): TestBinding {
  // The only module that exports `internalBinding` warns as it loads, which would reach the program's log.
  const { emitWarning } = process
  process.emitWarning = () => {}
  const exports = requireBuiltin<TestBinding>('internal/test/binding')
  process.emitWarning = emitWarning
  return exports
}

const { internalBinding, primordials } = loadTestBinding()

/** Returns the object through which Node's JavaScript calls one part of its C++, such as `tcp_wrap`. */
export const getBinding: <T = Record<string, unknown>>(name: string) => T = internalBinding

// The class of Node's own modules is not exposed, but its instances are.
const builtins = requireBuiltin<{ loadBuiltinModule(id: string): BuiltinModule }>(
  'internal/modules/helpers',
).loadBuiltinModule('path').constructor.map

export const isLoaded = (id: string): boolean => builtins.get(id)?.loaded ?? false

/** Patches one of Node's modules, such as `os`, before anything uses it. A program that never loads it pays nothing. */
export function whenLoaded<Exports = object>(id: string, patch: (exports: Exports) => void): void {
  const builtin = builtins.get(id)
  if (builtin === undefined) return
  if (builtin.loaded) return patch(builtin.exports as Exports)
  const load = builtin.compileForInternalLoader
  builtin.compileForInternalLoader = () => {
    builtin.compileForInternalLoader = load
    patch(builtin.compileForInternalLoader() as Exports)
    return builtin.exports
  }
}

/** Makes `require` and `import` of one of Node's modules give another object. */
export function replaceBuiltin(id: string, exports: object): void {
  const builtin = builtins.get(id) as BuiltinModule
  builtin.compileForInternalLoader()
  builtin.exports = exports
}

/** Follows `compileForInternalLoader` in Node's realm.js. */
function evaluateBuiltin(id: string, module: { readonly exports: unknown }, builtIns: object): void {
  const { compileFunction } = getBinding<{ compileFunction(id: string): Method }>('builtins')
  const requireInternal = (name: string) => builtins.get(name)?.compileForInternalLoader()
  compileFunction(id)(module.exports, requireInternal, module, process, internalBinding, builtIns)
}

/** Returns a second instance of a module that copied members of a binding before they were replaced. */
export function evaluateBuiltinAgain<T>(id: string): T {
  const module = { exports: {} }
  evaluateBuiltin(id, module, primordials)
  return module.exports as T
}

/**
 * Node's modules use frozen copies of JavaScript's built-ins, such as `DateNow`, which no patch reaches. This gives
 * other copies to the modules that load from now on.
 */
export function replacePrimordials(ids: readonly string[], members: object): void {
  const copies = Object.create(primordials, Object.getOwnPropertyDescriptors(members))
  for (const id of ids) {
    const builtin = builtins.get(id)
    if (builtin === undefined) continue
    if (builtin.loaded) throw new Error(`Node.js ${process.version} loads ${id} too early.`)
    builtin.compileForInternalLoader = () => {
      if (builtin.loaded) return builtin.exports
      builtin.loaded = true
      evaluateBuiltin(id, builtin, copies)
      return builtin.exports
    }
  }
}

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

/** Like `replace`, for members that only some releases of Node.js 26 have. */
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

/** Replaces a method by `wrapper`, which gets the original, bound to the object of the call. */
export function wrap<Self = unknown>(
  target: object,
  name: string,
  wrapper: (original: Method, args: unknown[], self: Self) => unknown,
): void {
  const original: Method = Reflect.get(target, name)
  replace(target, {
    [name](this: Self, ...args: unknown[]) {
      return wrapper(original.bind(this), args, this)
    },
  })
}

export const isReplaced = (target: object, name: string): boolean => replacedNames.get(target)?.has(name) ?? false

/** Returns libuv's negative number for a code such as `ECONNRESET`, which is how bindings report errors. */
export function getErrno(code: string): number {
  const numbers = getBinding<Record<string, number> & { UV_UNKNOWN: number }>('uv')
  return numbers[`UV_${code}`] ?? numbers.UV_UNKNOWN
}
