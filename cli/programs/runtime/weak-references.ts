/** When the host collects garbage is not deterministic, so a program never sees it happen, which the standard allows. */

export class WeakRef<T> {
  readonly #target: T

  constructor(target: T) {
    this.#target = target
  }

  deref(): T {
    return this.#target
  }
}

export class FinalizationRegistry {
  register(): void {}

  unregister(): boolean {
    return false
  }
}
