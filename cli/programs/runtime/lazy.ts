/** Defines properties whose values are computed when they are first read, and that can be assigned like any other. */
export function defineLazily<T extends object>(target: T, loaders: Readonly<Record<string, () => unknown>>): T {
  for (const [name, load] of Object.entries(loaders)) {
    const set = (value: unknown) => {
      Object.defineProperty(target, name, { value, writable: true, configurable: true, enumerable: true })
      return value
    }
    Object.defineProperty(target, name, { get: () => set(load()), set, configurable: true, enumerable: true })
  }
  return target
}
