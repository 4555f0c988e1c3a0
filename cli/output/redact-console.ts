/** Removes Secret values from what a test's own code prints. */
import { format, inspect } from 'node:util'
import { Emitter } from '#runtime/actor-system/observation/observers'

/** How each method turns its arguments into text. The other methods, such as `table` and `trace`, call one of these. */
const FORMATTERS = {
  log: format,
  info: format,
  debug: format,
  warn: format,
  error: format,
  dirxml: format,
  dir: inspect,
}

/** Emits just before a test's own code prints, so that a command can first print what it has held back. */
export const beforeTestPrints = new Emitter<[]>()

const wrappers = new WeakSet<object>()

/**
 * Wraps the methods of `console` that are not wrapped yet, since a runner or a spy can replace them between tests. A call
 * keeps its arguments unless they show a Secret.
 *
 * @param findRedactor Returns the redactor of the running test, if there is one.
 */
export function redactConsole(findRedactor: () => { redactText(text: string): string } | undefined): void {
  for (const [name, formatter] of Object.entries(FORMATTERS)) {
    const method = Reflect.get(console, name)
    if (typeof method !== 'function' || wrappers.has(method)) continue
    // A proxy keeps the properties of a spy.
    const wrapper = new Proxy(method, {
      apply(target, receiver, values) {
        const redactor = findRedactor()
        if (redactor === undefined) return Reflect.apply(target, receiver, values)
        beforeTestPrints.emit()
        const text: string = Reflect.apply(formatter, undefined, values)
        const redacted = redactor.redactText(text)
        return Reflect.apply(target, receiver, redacted === text ? values : [redacted])
      },
    })
    wrappers.add(wrapper)
    Reflect.set(console, name, wrapper)
  }
}
