/** `node:util`. */
import { withStandIns } from './unsupported.ts'
import { types } from './util-types.ts'

type Callback = (...args: unknown[]) => unknown

const { inspect, format, formatWithOptions, stripVTControlCharacters } = require('node-inspect-extracted')

function promisify(original: Callback): Callback {
  if (typeof original !== 'function')
    throw Object.assign(new TypeError('The "original" argument must be of type function'), {
      code: 'ERR_INVALID_ARG_TYPE',
    })
  function promisified(this: unknown, ...args: unknown[]) {
    return new Promise((resolve, reject) => {
      original.call(this, ...args, (error: unknown, value: unknown) => (error ? reject(error) : resolve(value)))
    })
  }
  return Reflect.get(original, promisify.custom) ?? promisified
}
promisify.custom = Symbol.for('nodejs.util.promisify.custom')

function callbackify(original: (...args: unknown[]) => Promise<unknown>): Callback {
  return function (this: unknown, ...args: unknown[]) {
    const callback = (args.pop() as Callback).bind(this)
    original.apply(this, args).then(
      (value) => process.nextTick(callback, null, value),
      (error) => process.nextTick(callback, error || new Error('Promise was rejected with falsy value')),
    )
  }
}

function deprecate(original: Callback, message: string, code?: string): Callback {
  let hasWarned = false
  function deprecated(this: unknown, ...args: unknown[]) {
    if (!hasWarned) process.emitWarning(message, 'DeprecationWarning', code)
    hasWarned = true
    return new.target ? Reflect.construct(original, args, new.target) : original.apply(this, args)
  }
  deprecated.prototype = original.prototype
  return deprecated
}

function inherits(child: Callback, parent: Callback): void {
  Object.defineProperty(child, 'super_', { value: parent, writable: true, configurable: true })
  Object.setPrototypeOf(child.prototype, parent.prototype)
}

function debuglog(section: string): Callback {
  const enabled = (process.env.NODE_DEBUG ?? '').toLowerCase().split(',').includes(section.toLowerCase())
  const log = (...args: unknown[]) => {
    if (enabled) console.error('%s %d: %s', section.toUpperCase(), process.pid, format(...args))
  }
  return Object.assign(log, { enabled })
}

function isDeepStrictEqual(actual: unknown, expected: unknown): boolean {
  try {
    require('node:assert').deepStrictEqual(actual, expected)
    return true
  } catch {
    return false
  }
}

export const util = withStandIns('util', {
  inspect,
  format,
  formatWithOptions,
  stripVTControlCharacters,
  promisify,
  callbackify,
  deprecate,
  inherits,
  debuglog,
  debug: debuglog,
  isDeepStrictEqual,
  isArray: Array.isArray,
  _extend: Object.assign,
  types,
  TextEncoder,
  TextDecoder,
})
