/** Node's own modules. Each is evaluated when it is first required. Any other can be imported, but not called. */

// oxlint-disable-next-line typescript/no-explicit-any -- This is the type of Node's `require`.
type Exports = any

/** Copies the exports of an ES module into an object that programs can patch, as they can patch Node's modules. */
const toMutable = (namespace: object): object => ({ ...namespace })

const MODULES: Readonly<Record<string, () => Exports>> = {
  assert: () => require('unenv/node/assert').default,
  'assert/strict': () => requireModule('assert').strict,
  async_hooks: () => toMutable(require('./async-hooks.ts')),
  buffer: () => require('./buffer.ts').buffer,
  console: () => require('./console.ts').console,
  diagnostics_channel: () => require('unenv/node/diagnostics_channel').default,
  events: () => require('./events.ts').EventEmitter,
  fs: () => require('./fs/index.ts').fs,
  'fs/promises': () => requireModule('fs').promises,
  module: () => require('./module.ts').nodeModule,
  path: () => require('unenv/node/path').default,
  'path/posix': () => requireModule('path'),
  process: () => require('./process.ts').process,
  punycode: () => require('unenv/node/punycode').default,
  querystring: () => require('unenv/node/querystring').default,
  stream: () => require('readable-stream'),
  'stream/promises': () => requireModule('stream').promises,
  'stream/web': () => require('web-streams-polyfill'),
  string_decoder: () => require('string_decoder/'),
  timers: () => toMutable(require('./timers.ts')),
  'timers/promises': () => toMutable(require('./timers-promises.ts')),
  tty: () => ({ isatty: () => false }),
  url: () => require('unenv/node/url').default,
  util: () => require('./util.ts').util,
  'util/types': () => require('./util-types.ts').types,
}

const loaded = new Map<string, Exports>()

export function requireModule(specifier: string): Exports {
  const name = specifier.replace(/^node:|\/$/g, '')
  if (!loaded.has(name)) loaded.set(name, MODULES[name]?.() ?? require('./unsupported.ts').createStandIn(name))
  return loaded.get(name)
}
