/** Node's own modules. Each is evaluated when it is first required. Any other can be imported, but not called. */

// oxlint-disable-next-line typescript/no-explicit-any -- This is the type of Node's `require`.
type Exports = any

/** Copies the exports of an ES module into an object that programs can patch, as they can patch Node's modules. */
const toMutable = (namespace: object): object => ({ ...namespace })

const requireNetwork = (name: string): Exports =>
  require('./unsupported.ts').withStandIns(name, require('./network/index.ts')[name])

const MODULES: Readonly<Record<string, () => Exports>> = {
  assert: () => require('unenv/node/assert').default,
  'assert/strict': () => requireModule('assert').strict,
  async_hooks: () => toMutable(require('./async-hooks.ts')),
  buffer: () => require('./buffer.ts').buffer,
  console: () => require('./console.ts').console,
  diagnostics_channel: () => require('unenv/node/diagnostics_channel').default,
  dns: () => requireNetwork('dns'),
  'dns/promises': () => requireNetwork('dnsPromises'),
  events: () => require('./events.ts').EventEmitter,
  fs: () => require('./fs/index.ts').fs,
  'fs/promises': () => requireModule('fs').promises,
  http: () => requireNetwork('http'),
  https: () => requireNetwork('https'),
  module: () => require('./module.ts').nodeModule,
  net: () => requireNetwork('net'),
  path: () => require('unenv/node/path').default,
  'path/posix': () => requireModule('path'),
  process: () => require('./process.ts').process,
  punycode: () => require('unenv/node/punycode').default,
  querystring: () => require('unenv/node/querystring').default,
  stream: () => require('./stream.ts').stream,
  'stream/promises': () => requireModule('stream').promises,
  'stream/web': () => require('./network/web-streams.ts').webStreams,
  string_decoder: () => require('string_decoder/'),
  timers: () => toMutable(require('./timers.ts')),
  'timers/promises': () => toMutable(require('./timers-promises.ts')),
  tls: () => requireNetwork('tls'),
  tty: () => ({ isatty: () => false }),
  url: () => require('unenv/node/url').default,
  util: () => require('./util.ts').util,
  'util/types': () => require('./util-types.ts').types,
  worker_threads: () => require('./unsupported.ts').withStandIns('worker_threads', { markAsUncloneable: undefined }),
}

const loaded = new Map<string, Exports>()

export function requireModule(specifier: string): Exports {
  const name = specifier.replace(/^node:|\/$/g, '')
  if (!loaded.has(name)) loaded.set(name, MODULES[name]?.() ?? require('./unsupported.ts').createStandIn(name))
  return loaded.get(name)
}
