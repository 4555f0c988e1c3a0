/** `node:module`, and what is left of `require` and `import.meta` after bundling. */
import { getDefinition } from './definition.ts'
import { requireModule } from './modules.ts'
import { APP_FOLDER } from './process.ts'
import { createStandIn, throwUnsupported, withStandIns } from './unsupported.ts'

const builtinModules =
  `assert async_hooks buffer child_process cluster console constants crypto dgram diagnostics_channel
  dns domain events fs http http2 https inspector module net os path perf_hooks process punycode querystring readline repl
  stream string_decoder timers tls trace_events tty url util v8 vm wasi worker_threads zlib`.split(/\s+/)

const isBuiltin = (name: string): boolean =>
  name.startsWith('node:') || builtinModules.includes(name.replace(/\/.*/, ''))

function resolve(name: string): string {
  if (isBuiltin(name)) return name
  if (getDefinition().missing.includes(name))
    throw Object.assign(new Error(`Cannot find module '${name}'`), { code: 'MODULE_NOT_FOUND' })
  // The bundle has only the files whose names are written out, so whether Node would find this one is unknown.
  return throwUnsupported(`Resolving '${name}' at run time`)
}

export const requireAtRunTime = Object.assign((name: string): unknown => requireModule(resolve(name)), {
  resolve,
  cache: {},
  extensions: {},
})

export function createImportMeta(file: string): object {
  const filename = `${APP_FOLDER}/${file.replace(/^(\.\.\/)+/, '')}`
  return {
    filename,
    dirname: filename.slice(0, filename.lastIndexOf('/')),
    url: new URL(encodeURI(filename), 'file:///').href,
    main: file === getDefinition().entry,
    resolve: createStandIn('import.meta.resolve'),
  }
}

export const nodeModule = withStandIns('module', { builtinModules, isBuiltin, createRequire: () => requireAtRunTime })
