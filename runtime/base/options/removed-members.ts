/** Refuses the old spellings of methods, which would otherwise fail with "is not a function". */
import { UsageError } from './usage-error.ts'

/**
 * Adds methods that throw a `UsageError` with the cure. They are not enumerable, and no type declares them.
 *
 * @param owner What the user calls `target`, such as `faults`.
 * @param cures What to write in place of each method, such as `{ end: 'Write stop().' }`.
 */
export function refuseRemovedMethods<T extends object>(
  target: T,
  owner: string,
  cures: Readonly<Record<string, string>>,
): T {
  for (const [name, cure] of Object.entries(cures)) {
    const refuse = (): never => {
      throw new UsageError(`${owner} has no method ${name}. ${cure}`)
    }
    Object.defineProperty(target, name, { value: refuse, configurable: true, writable: true })
  }
  return target
}
