/** The timers from before a test could install fake ones. Code that is loaded on demand would save them too late. */
// oxlint-disable-next-line no-unassigned-import -- Node.js fixes the exports of a built-in module at its first import.
import 'node:timers/promises'

export const { setTimeout: setRealTimeout, setInterval: setRealInterval, clearInterval: clearRealInterval } = globalThis
