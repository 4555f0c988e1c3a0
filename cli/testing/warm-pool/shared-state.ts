/** Finds what a run of tests has left behind in its process, and what a new process would therefore not have. */
import { subscribe } from 'node:diagnostics_channel'
import type { Server } from 'node:net'
import { clearTimeout, setTimeout } from 'node:timers'
import { setTimeout as sleep } from 'node:timers/promises'
import { chai, expect } from 'vitest'

/** The values of what all tests share, by a name for people such as `process.env.TZ`. */
export type SharedState = ReadonlyMap<string, unknown>

/** The modules whose functions tests commonly replace. */
const BUILT_IN_MODULES = ['child_process', 'crypto', 'dns', 'fs', 'fs/promises', 'http', 'https', 'net', 'os', 'path']
const STREAM_KEYS = ['isTTY', 'columns', 'rows', 'write']
/** Vitest sets these anew for each run or file. Reading `localStorage` prints a warning. */
const IGNORED_KEY = /^(__vitest_|VITEST_WORKER_ID$|console$|localStorage$|sessionStorage$)/
/** Vitest's own timers, which send the last results and output, take up to 100 ms. */
const SETTLE_LIMIT_MS = 200
const SETTLE_INTERVAL_MS = 20

const unreferencedTimers = new Set<NodeJS.Timeout>()
/** Node.js does not list a server that is unreferenced, and lists one on a Unix socket as it does Vitest's pipes. */
const servers = new Set<Server>()
let addedSerializerCount = 0

/** Records what neither Node.js nor Vitest can list. */
export function trackHiddenState(): void {
  const sample = setTimeout(() => undefined)
  clearTimeout(sample)
  const timerPrototype: NodeJS.Timeout = Object.getPrototypeOf(sample)
  const { unref } = timerPrototype
  timerPrototype.unref = function () {
    unreferencedTimers.add(this)
    return unref.call(this)
  }
  subscribe('tracing:net.server.listen:asyncStart', (message) => servers.add((message as { server: Server }).server))
  const { addSnapshotSerializer } = expect
  // The `expect` of a test's context is copied from Chai's.
  for (const each of [expect, chai.expect as typeof expect])
    each.addSnapshotSerializer = (serializer) => {
      addedSerializerCount++
      addSnapshotSerializer.call(each, serializer)
    }
}

export function readSharedState(): SharedState {
  const state = new Map<string, unknown>()
  const addProperties = (name: string, object: unknown): void => {
    if (Object(object) !== object) return
    for (const key of Reflect.ownKeys(object as object)) {
      if (IGNORED_KEY.test(String(key))) continue
      const descriptor = Object.getOwnPropertyDescriptor(object, key)
      state.set(`${name}.${String(key)}`, descriptor?.get ?? descriptor?.value)
    }
  }
  const listGlobalKeys = () => Reflect.ownKeys(globalThis).filter((key) => !IGNORED_KEY.test(String(key)))
  // Node.js defines many globals on their first use, which can add others.
  for (const key of listGlobalKeys()) Reflect.get(globalThis, key)
  void process.allowedNodeEnvironmentFlags
  for (const key of listGlobalKeys()) {
    const value = Reflect.get(globalThis, key)
    state.set(`globalThis.${String(key)}`, typeof key === 'string' ? value : typeof value)
    if (typeof key === 'symbol' || value === globalThis) continue
    addProperties(key, value)
    addProperties(`${key}.prototype`, value?.prototype)
  }
  for (const name of BUILT_IN_MODULES) addProperties(`node:${name}`, process.getBuiltinModule(name))
  for (const name of ['env', 'argv', 'execArgv', 'versions'] as const) addProperties(`process.${name}`, process[name])
  // A stream's other properties change as it is used.
  for (const name of ['stdin', 'stdout', 'stderr'] as const)
    for (const key of STREAM_KEYS) state.set(`process.${name}.${key}`, Reflect.get(process[name], key))
  state.set('process.cwd()', process.cwd())
  state.set('process.exitCode', process.exitCode)
  for (const event of process.eventNames())
    addProperties(`process.listeners(${String(event)})`, process.listeners(event as 'exit'))
  addProperties('expect', expect)
  addProperties('expect()', chai.Assertion.prototype)
  const { customEqualityTesters } = Reflect.get(globalThis, Symbol.for('$$jest-matchers-object'))
  state.set('the list of equality testers', customEqualityTesters.length)
  state.set('the list of snapshot serializers', addedSerializerCount)
  return state
}

/** Returns the name of something that has been added, removed or replaced since `before`. */
export function findChange(before: SharedState): string | undefined {
  const after = readSharedState()
  const isChanged = (name: string): boolean =>
    before.has(name) !== after.has(name) || !Object.is(before.get(name), after.get(name))
  return [...after.keys(), ...before.keys()].find(isChanged)
}

/** Returns the kind of a pending timer, server, socket, child process or request. The pipes are those to Vitest. */
function findResource(): string | undefined {
  for (const timer of unreferencedTimers) if (Reflect.get(timer, '_destroyed')) unreferencedTimers.delete(timer)
  if (unreferencedTimers.size > 0) return 'Timeout'
  for (const server of servers) if (!server.listening) servers.delete(server)
  if (servers.size > 0) return 'server'
  return process.getActiveResourcesInfo().find((kind) => kind !== 'PipeWrap')
}

/** Returns the kind of a resource that is still pending after a short wait. */
export async function findPendingResource(): Promise<string | undefined> {
  for (let waitedMs = 0; waitedMs < SETTLE_LIMIT_MS && findResource() !== undefined; waitedMs += SETTLE_INTERVAL_MS)
    await sleep(SETTLE_INTERVAL_MS)
  return findResource()
}
