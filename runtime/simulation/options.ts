/** @throws {TypeError} When `options` has a key that `caller` would ignore. */
export function assertKnownOptions(caller: string, options: object, names: readonly string[]): void {
  const unknown = Object.keys(options).find((name) => !names.includes(name))
  if (unknown !== undefined)
    throw new TypeError(`${caller}: there is no option "${unknown}"; the options are ${names.join(', ')}`)
}
