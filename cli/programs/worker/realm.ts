/**
 * Patches the built-ins of JavaScript whose results would depend on the machine that runs the test, so that the user's
 * program behaves the same in every run. For example, `Math.random` is seeded, `Date` shows simulated time, and a
 * `WeakRef` never loses its target.
 *
 * A realm is one set of these globals. The thread has one, and each context of `node:vm` has another.
 */
import { patchDate, patchTemporal } from './date.ts'
import { replace, whenLoaded, wrap } from './internals.ts'
import { queueIo, throwUnsupported } from './kernel.ts'
import { locale, patchIntl, patchLocaleMethods } from './locale.ts'
import { random } from './random.ts'

type Realm = typeof globalThis

interface WebAssemblyNamespace {
  readonly Module: new (bytes: unknown, options?: unknown) => object
  readonly Instance: new (module: unknown, imports: unknown) => object
}

/** By the name of the global that each changes. */
const PATCHES: Readonly<Record<string, (realm: Realm) => void>> = {
  Date: patchDate,
  Temporal: (realm) => patchTemporal(Reflect.get(realm, 'Temporal')),
  Intl: (realm) => patchIntl(realm.Intl),
  String: (realm) => patchLocaleMethods(realm.String.prototype),
  Number: (realm) => patchLocaleMethods(realm.Number.prototype),
  BigInt: (realm) => patchLocaleMethods(realm.BigInt.prototype),
  Math: (realm) => replace(realm.Math, { random }),
  Atomics: patchAtomics,
  WebAssembly: (realm) => patchWebAssembly(Reflect.get(realm, 'WebAssembly')),
  // A program never sees a garbage collection.
  FinalizationRegistry: (realm) => replace(realm.FinalizationRegistry.prototype, { register() {} }),
  WeakRef: patchWeakRef,
}

export function installRealms(): void {
  patchRealm(globalThis, globalThis)
  whenLoaded<typeof import('node:vm')>('vm', ({ Script }) => {
    const { runInContext } = Script.prototype
    const patchedContexts = new WeakSet<object>()
    // `vm.runInContext` and `vm.runInNewContext` end in this method too.
    wrap(Script.prototype, 'runInContext', (run, args) => {
      const context = args[0] as object
      if (!patchedContexts.has(context)) patchRealm(runInContext.call(new Script('this'), context), context)
      patchedContexts.add(context)
      return run(...args)
    })
  })
  whenLoaded<{ Navigator: { prototype: object } }>('internal/navigator', ({ Navigator }) =>
    replace(Navigator.prototype, { language: locale, languages: [locale] }),
  )
}

function patchRealm(realm: Realm, context: object): void {
  for (const [name, patch] of Object.entries(PATCHES)) {
    const isGivenByProgram = context !== realm && name in context
    if (name in realm && !isGivenByProgram) patch(realm)
  }
}

/** A wait would take real time, and no other thread could end it. One that ends at once is harmless. */
function patchAtomics({ Atomics }: Realm): void {
  for (const name of ['wait', 'waitAsync'])
    wrap(Atomics, name, (wait, [cells, index, value, timeoutMs]) => {
      const result = wait(cells, index, value, 0)
      const wouldWait = (Object(result).value ?? result) === 'timed-out' && timeoutMs !== 0
      if (wouldWait) throwUnsupported(`Atomics.${name}`)
      return result
    })
}

function patchWeakRef(realm: Realm): void {
  const targets = new WeakMap<object, unknown>()
  const StrongRef = new Proxy(realm.WeakRef, {
    construct(Original, args, target): object {
      const reference = Reflect.construct(Original, args, target === StrongRef ? Original : target)
      targets.set(reference, args[0])
      return reference
    },
  })
  replace(realm, { WeakRef: StrongRef })
}

/** V8 would compile on other threads, and finish at a time that depends on the host. */
function patchWebAssembly(webAssembly: WebAssemblyNamespace): void {
  const { Module, Instance } = webAssembly
  async function compile(bytes: unknown, options?: unknown): Promise<object> {
    const module = new Module(bytes, options)
    await new Promise<void>(queueIo)
    return module
  }
  async function instantiate(code: unknown, imports?: unknown, options?: unknown): Promise<object> {
    if (code instanceof Module) return new Instance(code, imports)
    const module = await compile(code, options)
    return { module, instance: new Instance(module, imports) }
  }
  const readBody = async (response: Promise<Response>) => (await response).arrayBuffer()
  replace(webAssembly, {
    compile,
    instantiate,
    compileStreaming: async (response: Promise<Response>, options?: unknown) =>
      compile(await readBody(response), options),
    instantiateStreaming: async (response: Promise<Response>, imports?: unknown, options?: unknown) =>
      instantiate(await readBody(response), imports, options),
  })
}
