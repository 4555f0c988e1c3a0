/** Removes `readonly` from a type. Use it only for a fresh copy that has not been shared yet. */
export type Mutable<T> = { -readonly [K in keyof T]: T[K] }
