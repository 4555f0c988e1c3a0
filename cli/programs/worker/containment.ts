/**
 * Keeps the user's program from reaching the machine that runs the test. This guards against accidents, not attacks.
 *
 * Node's JavaScript does all its I/O through bindings, which are the objects that expose its C++. This file replaces
 * each function of a binding that binding-rules.ts does not allow. For example, a call of `spawn` in the binding
 * `spawn_sync` throws, and makes the test inconclusive.
 */
import { BINDING_RULES, type BindingRule, COMPUTING_BINDINGS } from './binding-rules.ts'
import { getBinding, isReplaced, replace, whenLoaded, wrap } from './internals.ts'
import { throwUnsupported } from './kernel.ts'
import { createUnusedHandle, listFunctions } from './unused-handle.ts'

const BINDING_PREFIX = 'Internal Binding '
/** `module.constants.compileCacheStatus.DISABLED`. */
const COMPILE_CACHE_DISABLED = 3

const toNames = (list = ''): string[] => list.split(/\s+/)

const isListed = (names: readonly string[], name: string): boolean =>
  names.some((each) => (each.startsWith('*') ? name.endsWith(each.slice(1)) : each === name))

function deny(binding: object, name: string, rule: BindingRule): void {
  const original: { prototype?: object } | undefined = Reflect.get(binding, name)
  if (original === undefined) return
  const { prototype = {} } = original
  const call = `${rule.feature} (${name})`
  const refuse = (): never => throwUnsupported(call)
  const construct = toNames(rule.handles).includes(name) ? () => createUnusedHandle(prototype, call) : refuse
  // A proxy keeps the prototype, which Node's modules extend and test for as they load.
  const refused = { [name]: new Proxy(original, { apply: refuse, construct }) }
  replace(binding, refused)
  // Node copied some members while the thread started: functions to `process`, and classes into its modules.
  if (Object.getOwnPropertyDescriptor(process, name)?.value === original) replace(process, refused)
  for (const method of listFunctions(prototype)) Reflect.set(prototype, method, refuse)
}

function contain(id: string): void {
  if (toNames(COMPUTING_BINDINGS).includes(id)) return
  const binding = getBinding<object>(id)
  const rule: BindingRule = BINDING_RULES[id] ?? { feature: `Node's binding ${id}` }
  const harmless = toNames(rule.harmless)
  const replaced = toNames(rule.replaced)
  for (const name of listFunctions(binding)) {
    const isAllowed = isListed(harmless, name) || (isListed(replaced, name) && isReplaced(binding, name))
    if (!isAllowed) deny(binding, name, rule)
  }
}

/**
 * Visits every binding, now or as it loads. Node has no list of them, but it appends each to `process.moduleLoadList`
 * before the module that asked gets it. Appending to an array consults its prototype, which here is a proxy.
 */
function forEachBinding(visit: (id: string) => void): void {
  const loadList: string[] = Reflect.get(process, 'moduleLoadList')
  const visitEntry = (entry: string): void => {
    if (entry.startsWith(BINDING_PREFIX)) visit(entry.slice(BINDING_PREFIX.length))
  }
  loadList.forEach(visitEntry)
  const observer = new Proxy(Array.prototype, {
    set(target, key, entry, receiver) {
      visitEntry(String(entry))
      return Reflect.set(target, key, entry, receiver)
    },
  })
  Object.setPrototypeOf(loadList, observer)
}

/** Later releases of Node 26 take a URL in place of a private key, which OpenSSL would open on the host. */
function denyKeyStores(): void {
  const binding = getBinding<{ kKeyFormatStore?: number; KeyObjectHandle: { prototype: object } }>('crypto')
  if (binding.kKeyFormatStore === undefined) return
  const checkFormat = (format: unknown): void => {
    if (format === binding.kKeyFormatStore) throwUnsupported('loading a private key from a URL', 'Read it with fs.')
  }
  wrap(binding.KeyObjectHandle.prototype, 'init', (init, args) => {
    const [_type, _data, format] = args
    checkFormat(format)
    return init(...args)
  })
  // Signing, decrypting and deriving use a key without creating a handle.
  whenLoaded('internal/crypto/keys', (exports: object) =>
    wrap(exports, 'preparePrivateKey', (prepare, args) => {
      const key = prepare(...args) as { format?: number }
      checkFormat(key.format)
      return key
    }),
  )
}

/** Must be called after everything else has been replaced. */
export function installContainment(): void {
  replace(getBinding('tty_wrap'), { isTTY: () => false })
  if (process.features.inspector) replace(getBinding('inspector'), { url: () => undefined })
  // In a thread, merely importing `node:trace_events` would fail, as if by the program's fault.
  whenLoaded('internal/worker', (exports: object) => replace(exports, { ownsProcessState: true }))
  // A compile cache would be written to the host's disk. Programs work without one, so it is declined, not refused.
  whenLoaded('module', (exports: object) =>
    replace(exports, {
      enableCompileCache: () => ({ status: COMPILE_CACHE_DISABLED }),
      flushCompileCache: () => undefined,
      getCompileCacheDir: () => undefined,
    }),
  )
  // `node:tls` calls this as it loads, only to fill a cache.
  replace(getBinding('crypto'), { startLoadingCertificatesOffThread() {} })
  denyKeyStores()
  forEachBinding(contain)
  // Nothing has loaded this binding yet, so it shows whether later ones are noticed.
  if (!isReplaced(getBinding('spawn_sync'), 'spawn'))
    throw new Error(`Node.js ${process.version} loads its bindings in an unknown way.`)
}
