/** Makes the exceptions of RxJS subscribers synchronous. RxJS would throw them from a timer, after the test has ended. */
import type { Observer, Operator, Subscription } from 'rxjs'
// The package root would add 200 modules to every start-up.
import { config } from 'rxjs/internal/config'
import { Observable } from 'rxjs/internal/Observable'
import { errorContext } from 'rxjs/internal/util/errorContext'

/** Calls `notify`, and throws the exception of any subscriber that it reaches, through any pipe. */
export function withSynchronousErrors<T>(notify: () => T): T {
  const { useDeprecatedSynchronousErrorHandling: previous } = config
  let outcome = undefined as { readonly result: T } | { readonly error: unknown } | undefined
  config.useDeprecatedSynchronousErrorHandling = true
  try {
    // `errorContext` stays open for good if its callback throws.
    errorContext(() => {
      try {
        outcome = { result: notify() }
      } catch (error) {
        outcome = { error }
      }
    })
  } finally {
    config.useDeprecatedSynchronousErrorHandling = previous
  }
  if (outcome !== undefined && 'result' in outcome) return outcome.result
  throw outcome?.error
}

type SubscribeWrapper = <O extends object>(observer: O, subscribe: (observer: O) => Subscription) => Subscription

/** An Observable that makes each subscription inside a call of `wrap`, including that of the operators in its pipe. */
export class WrappedObservable<T> extends Observable<T> {
  private readonly wrap: SubscribeWrapper

  constructor(wrap: SubscribeWrapper, subscribe?: ConstructorParameters<typeof Observable<T>>[0]) {
    super(subscribe)
    this.wrap = wrap
  }

  override lift<R>(operator?: Operator<T, R>): Observable<R> {
    return Object.assign(new WrappedObservable<R>(this.wrap), { source: this, operator })
  }

  override subscribe(
    observer?: Partial<Observer<T>> | ((value: T) => void) | null,
    error?: ((error: unknown) => void) | null,
    complete?: (() => void) | null,
  ): Subscription {
    if (typeof observer === 'object' && observer !== null) return this.wrap(observer, (each) => super.subscribe(each))
    const callbacks = { next: observer, error, complete } as Partial<Observer<T>>
    return this.wrap(callbacks, (each) => super.subscribe(each))
  }
}
