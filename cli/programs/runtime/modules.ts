/** Node's own modules. Each is evaluated when it is first required. Any other can be imported, but not called. */

// oxlint-disable-next-line typescript/no-explicit-any -- This is the type of Node's `require`.
type Exports = any

/** The result is a copy, which programs can patch as they can patch Node's modules. */
const complete = (name: string, members: object): object =>
  require('./unsupported.ts').withStandIns(name, { ...members })

const requireNetwork = (name: string): Exports =>
  require('./unsupported.ts').withStandIns(name, require('./network/index.ts')[name])

const MODULES: Readonly<Record<string, () => Exports>> = {
  assert: () => require('unenv/node/assert').default,
  'assert/strict': () => requireModule('assert').strict,
  async_hooks: () => complete('async_hooks', require('./async-hooks.ts')),
  buffer: () => require('./buffer.ts').buffer,
  cluster: () => complete('cluster', { isPrimary: true, isMaster: true, isWorker: false, worker: undefined }),
  console: () => require('./console.ts').console,
  constants: () => ({ ...requireModule('fs').constants, ...requireModule('os').constants.signals }),
  crypto: () => require('./crypto.ts').crypto,
  diagnostics_channel: () => require('./diagnostics-channel.ts').diagnosticsChannel,
  dns: () => requireNetwork('dns'),
  'dns/promises': () => requireNetwork('dnsPromises'),
  events: () => require('./events.ts').EventEmitter,
  fs: () => require('./fs/index.ts').fs,
  'fs/promises': () => requireModule('fs').promises,
  http: () => requireNetwork('http'),
  https: () => requireNetwork('https'),
  module: () => require('./module.ts').nodeModule,
  net: () => requireNetwork('net'),
  os: () => require('./os.ts').os,
  path: () => require('unenv/node/path').default,
  'path/posix': () => requireModule('path'),
  perf_hooks: () => require('./monitoring.ts').perfHooks,
  process: () => require('./process.ts').process,
  punycode: () => require('unenv/node/punycode').default,
  querystring: () => require('unenv/node/querystring').default,
  readline: () => require('./readline.ts').readline,
  stream: () => require('./stream.ts').stream,
  'stream/consumers': () => complete('stream/consumers', require('./stream-consumers.ts')),
  'stream/promises': () => requireModule('stream').promises,
  'stream/web': () => require('./network/web-streams.ts').webStreams,
  string_decoder: () => require('string_decoder/'),
  timers: () => ({ ...require('./timers.ts'), promises: requireModule('timers/promises') }),
  'timers/promises': () => ({ ...require('./timers-promises.ts') }),
  tls: () => requireNetwork('tls'),
  tty: () => complete('tty', { isatty: () => false }),
  url: () => require('unenv/node/url').default,
  util: () => require('./util.ts').util,
  'util/types': () => require('./util-types.ts').types,
  v8: () => require('./monitoring.ts').v8,
  worker_threads: () =>
    complete('worker_threads', {
      isMainThread: true,
      parentPort: null,
      workerData: null,
      threadId: 0,
    }),
  zlib: () => require('./zlib.ts').zlib,
}

const loaded = new Map<string, Exports>()

export function requireModule(specifier: string): Exports {
  const name = specifier.replace(/^node:|\/$/g, '')
  if (!loaded.has(name)) loaded.set(name, MODULES[name]?.() ?? require('./unsupported.ts').createStandIn(name))
  return loaded.get(name)
}
