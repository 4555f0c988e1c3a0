/** `node:async_hooks`, without the hooks themselves. */
import { type AsyncContext, getAsyncContext, setAsyncContext } from './event-loop.ts'

type Callback = (...args: unknown[]) => unknown

function runInContext(context: AsyncContext, run: () => unknown): unknown {
  const outer = getAsyncContext()
  setAsyncContext(context)
  try {
    return run()
  } finally {
    setAsyncContext(outer)
  }
}

export class AsyncResource {
  readonly #context = getAsyncContext()

  runInAsyncScope(callback: Callback, self?: unknown, ...args: unknown[]): unknown {
    return runInContext(this.#context, () => callback.apply(self, args))
  }

  bind(callback: Callback, self?: unknown): Callback {
    const context = this.#context
    function bound(this: unknown, ...args: unknown[]) {
      return runInContext(context, () => callback.apply(self ?? this, args))
    }
    return Object.defineProperty(bound, 'length', { value: callback.length })
  }

  emitDestroy(): this {
    return this
  }

  static bind(callback: Callback, _type?: string, self?: unknown): Callback {
    return new AsyncResource().bind(callback, self)
  }
}

export class AsyncLocalStorage {
  /** `disable` replaces the key, which hides the stores of the callbacks that are already queued. */
  #key = {}

  getStore(): unknown {
    return getAsyncContext()?.get(this.#key)
  }

  run(store: unknown, callback: Callback, ...args: unknown[]): unknown {
    return runInContext(new Map(getAsyncContext()).set(this.#key, store), () => callback(...args))
  }

  exit(callback: Callback, ...args: unknown[]): unknown {
    return this.run(undefined, callback, ...args)
  }

  enterWith(store: unknown): void {
    setAsyncContext(new Map(getAsyncContext()).set(this.#key, store))
  }

  disable(): void {
    this.#key = {}
  }

  static bind(callback: Callback): Callback {
    return AsyncResource.bind(callback)
  }

  static snapshot(): Callback {
    return AsyncResource.bind((callback, ...args) => (callback as Callback)(...args))
  }
}
