import { type Context, createContext, runInContext } from 'node:vm'

/** Creates a realm that has nothing of Node.js, and only those globals of a browser that the library needs. */
export function createBrowserRealm(extraGlobals: object = {}): Context {
  const globals = { TextEncoder, TextDecoder, URL, URLSearchParams, structuredClone, atob, btoa, console }
  const realm = createContext({ ...globals, ...extraGlobals })
  runInContext('globalThis.self = globalThis', realm)
  return realm
}
