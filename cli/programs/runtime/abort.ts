/** Events and aborts of the DOM standard. The host's would report a listener's error, and time out, outside the simulation. */
import { nextTick } from './event-loop.ts'
import { Timeout } from './timer-queue.ts'

type Listener = ((event: Event) => void) | { handleEvent(event: Event): void }

export class Event {
  readonly type: string
  readonly cancelable: boolean
  target: EventTarget | null = null
  currentTarget: EventTarget | null = null
  defaultPrevented = false
  cancelBubble = false

  constructor(type: string, { cancelable = false } = {}) {
    this.type = type
    this.cancelable = cancelable
  }

  preventDefault(): void {
    this.defaultPrevented = this.cancelable
  }

  stopPropagation(): void {}

  stopImmediatePropagation(): void {
    this.cancelBubble = true
  }
}

export class CustomEvent extends Event {
  readonly detail: unknown

  constructor(type: string, options: { cancelable?: boolean; detail?: unknown } = {}) {
    super(type, options)
    this.detail = options.detail ?? null
  }
}

export class EventTarget {
  /** For each type of event, the listeners and whether each runs only once. */
  readonly #listeners = new Map<string, Map<Listener, boolean>>()

  addEventListener(type: string, listener: Listener, options?: { once?: boolean; signal?: AbortSignal }): void {
    const listeners = this.#listeners.get(type) ?? new Map()
    if (!listener || options?.signal?.aborted || listeners.has(listener)) return
    this.#listeners.set(type, listeners.set(listener, options?.once === true))
    options?.signal?.addEventListener('abort', () => this.removeEventListener(type, listener))
  }

  removeEventListener(type: string, listener: Listener): void {
    this.#listeners.get(type)?.delete(listener)
  }

  dispatchEvent(event: Event): boolean {
    Object.assign(event, { target: this, currentTarget: this })
    const listeners = this.#listeners.get(event.type) ?? new Map<Listener, boolean>()
    for (const [listener, isOnce] of Array.from(listeners)) {
      if (event.cancelBubble || !listeners.has(listener)) continue
      if (isOnce) listeners.delete(listener)
      try {
        typeof listener === 'function' ? listener.call(this, event) : listener.handleEvent(event)
      } catch (error) {
        nextTick(() => {
          throw error
        })
      }
    }
    return !event.defaultPrevented
  }

  static listListeners(target: EventTarget, type: string): Listener[] {
    return [...(target.#listeners.get(type)?.keys() ?? [])]
  }
}

export class AbortSignal extends EventTarget {
  aborted = false
  reason: unknown
  onabort: ((event: Event) => void) | null = null

  constructor() {
    super()
    this.addEventListener('abort', (event) => this.onabort?.(event))
  }

  get [Symbol.toStringTag](): string {
    return 'AbortSignal'
  }

  throwIfAborted(): void {
    if (this.aborted) throw this.reason
  }

  static abort(reason?: unknown): AbortSignal {
    return abort(new AbortSignal(), reason)
  }

  static timeout(delayMs: number): AbortSignal {
    const signal = new AbortSignal()
    const expire = () => abort(signal, new DOMException('The operation was aborted due to timeout', 'TimeoutError'))
    new Timeout(expire, delayMs, false).unref()
    return signal
  }

  static any(sources: Iterable<AbortSignal>): AbortSignal {
    const signal = new AbortSignal()
    for (const source of sources) {
      if (source.aborted) return abort(signal, source.reason)
      source.addEventListener('abort', () => abort(signal, source.reason), { signal })
    }
    return signal
  }
}

// The bundler renames a class that refers to itself, and node-fetch recognizes a signal by this name.
Object.defineProperty(AbortSignal, 'name', { value: 'AbortSignal' })

export class AbortController {
  readonly signal = new AbortSignal()

  abort(reason?: unknown): void {
    abort(this.signal, reason)
  }
}

function abort(signal: AbortSignal, reason: unknown = new DOMException('This operation was aborted', 'AbortError')) {
  if (signal.aborted) return signal
  Object.assign(signal, { aborted: true, reason }).dispatchEvent(new Event('abort'))
  return signal
}

/** Returns the error with which Node's own modules report an abort. */
export const createAbortError = (signal: { readonly reason: unknown } | undefined): Error =>
  Object.assign(new Error('The operation was aborted', { cause: signal?.reason }), {
    code: 'ABORT_ERR',
    name: 'AbortError',
  })
