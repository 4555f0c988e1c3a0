/**
 * Makes the worker thread that runs the user's program look like the main thread of a container's process. For example,
 * `process.env`, `argv` and `pid` are the container's, standard output goes to the simulation, and `isMainThread` is
 * true. A call that would start another process or thread, such as `child_process.spawn`, makes the test inconclusive.
 */
import { posix } from 'node:path'
import { Readable, Writable } from 'node:stream'
import { StringDecoder } from 'node:string_decoder'
import { getErrno, replace, replaceBuiltin, requireBuiltin, whenLoaded, wrap } from './internals.ts'
import { emit, packageFolder, referencedHandles, reportUnsupported, source, start, throwUnsupported } from './kernel.ts'
import { readFixed } from './metrics.ts'

const EXEC_PATH = '/usr/local/bin/node'

/**
 * By module, the calls that start or reach another thread or process, or change the host's process. Refusing them
 * here, above the bindings, gives the name that the user knows.
 */
const UNSUPPORTED_CALLS = {
  child_process: ['exec', 'execFile', 'execFileSync', 'execSync', 'fork', 'spawn', 'spawnSync'],
  cluster: ['fork'],
  module: ['register'],
  worker_threads: ['Worker', 'postMessageToThread'],
}
const UNSUPPORTED_PROCESS_CALLS = ['execve', 'initgroups', 'setegid', 'seteuid', 'setgid', 'setgroups', 'setuid']

const { argv0 = 'node' } = start
const warnings = new Set<string>()
let cwd = start.cwd
let umask = 0o22

/** A real channel would reach the other programs' threads. One on which nobody posts only keeps the process alive. */
class BroadcastChannel extends EventTarget {
  readonly name: string

  constructor(name: string) {
    super()
    this.name = String(name)
    this.ref()
  }

  postMessage(): never {
    throwUnsupported('worker_threads.BroadcastChannel')
  }

  ref(): this {
    referencedHandles.add(this)
    return this
  }

  unref(): this {
    referencedHandles.delete(this)
    return this
  }

  close(): void {
    this.unref()
  }
}

export function installProcess(): void {
  Object.assign(process.env, start.env)
  replace(process, {
    stdin: createInput(),
    stdout: createOutput('stdout', 1),
    stderr: createOutput('stderr', 2),
    _rawDebug: console.error,
    pid: start.pid,
    ppid: start.pid === 1 ? 0 : 1,
    title: argv0,
    argv: [EXEC_PATH, start.script ?? posix.join(packageFolder, source.entry), ...start.args],
    execArgv: start.execArgv ?? [],
    execPath: EXEC_PATH,
    cwd: () => cwd,
    chdir: changeDirectory,
    umask: setUmask,
    getuid: () => start.uid,
    geteuid: () => start.uid,
    getgid: readFixed('process.getgid', start.uid),
    getegid: readFixed('process.getegid', start.uid),
    getgroups: readFixed('process.getgroups', [start.uid]),
  })
  whenLoaded('worker_threads', (threads: object) =>
    replace(threads, {
      isMainThread: true,
      threadId: 0,
      parentPort: null,
      workerData: null,
      resourceLimits: {},
      BroadcastChannel,
    }),
  )
  for (const [id, names] of Object.entries(UNSUPPORTED_CALLS))
    whenLoaded(id, (exports: object) => refuse(exports, id, names))
  // Sending and connecting bind first. The handle would refuse that only later, without the caller in the stack.
  whenLoaded('dgram', ({ Socket }: typeof import('node:dgram')) => refuse(Socket.prototype, 'dgram.Socket', ['bind']))
  refuse(process, 'process', UNSUPPORTED_PROCESS_CALLS)
  replace(globalThis, { BroadcastChannel })
  installWarnings()
}

/**
 * Node makes `process.argv0` unchangeable before a thread's first script runs, so the program gets a proxy of `process`.
 * A proxy must agree with its target on every unchangeable property, which is why the target is a copy.
 */
export function installArgv0(): void {
  const real = process
  const descriptors = { ...Object.getOwnPropertyDescriptors(real), argv0: { value: argv0, enumerable: true } }
  const copy: typeof process = Object.create(Object.getPrototypeOf(real), descriptors)
  const getOwner = (key: PropertyKey): object => (key === 'argv0' ? copy : real)
  const describe = (key: PropertyKey) => Reflect.getOwnPropertyDescriptor(getOwner(key), key)
  const proxy = new Proxy(copy, {
    get: (_, key) => Reflect.get(getOwner(key), key),
    set: (_, key, value, receiver): boolean => Reflect.set(real, key, value, receiver === proxy ? real : receiver),
    has: (_, key) => key in real,
    ownKeys: () => Reflect.ownKeys(real),
    deleteProperty: (_, key) => Reflect.deleteProperty(real, key),
    getOwnPropertyDescriptor: (_, key) => describe(key),
    defineProperty: (_, key, descriptor) =>
      Reflect.defineProperty(getOwner(key), key, descriptor) && Reflect.defineProperty(copy, key, describe(key) ?? {}),
  })
  globalThis.process = proxy
  replaceBuiltin('process', proxy)
}

function refuse(target: object, prefix: string, names: readonly string[]): void {
  for (const name of names) {
    // Unlike an arrow function, this can be extended and called with `new`.
    function refused(): never {
      throwUnsupported(`${prefix}.${name}`)
    }
    replace(target, { [name]: refused })
  }
}

function createInput(): Readable {
  const input = new Readable({
    read() {
      this.push(start.stdin)
      this.push(null)
    },
  })
  return Object.assign(input, { fd: 0, ref: () => input, unref: () => input })
}

function createOutput(stream: 'stdout' | 'stderr', fd: number): Writable {
  const decoder = new StringDecoder()
  const output = new Writable({
    write(bytes, _encoding, done) {
      emit({ type: 'output', stream, text: decoder.write(bytes) })
      done()
    },
    // As in Node, the standard streams cannot be closed.
    destroy(error, done) {
      done(error)
      Reflect.get(this, '_undestroy').call(this)
    },
  })
  // Programs call `setBlocking` so as not to lose output when they exit.
  const _handle = { setBlocking: () => 0 }
  return Object.assign(output, { fd, _handle, _isStdio: true, ref: () => output, unref: () => output })
}

function changeDirectory(directory: string): void {
  const path = posix.resolve(cwd, directory)
  const stats = requireBuiltin<typeof import('node:fs')>('fs').statSync(path, { throwIfNoEntry: false })
  if (!stats?.isDirectory()) {
    const errno = getErrno(stats === undefined ? 'ENOENT' : 'ENOTDIR')
    const { UVException } = requireBuiltin<{ UVException: new (fields: object) => Error }>('internal/errors')
    throw new UVException({ errno, syscall: 'chdir', path: cwd, dest: directory })
  }
  cwd = path
}

function setUmask(mask: string | number = umask): number {
  const previous = umask
  umask = typeof mask === 'string' ? Number.parseInt(mask, 8) : mask
  return previous
}

/** A stand-in reports its limits as warnings. The event `warning` would be too late for one that then exits. */
function installWarnings(): void {
  // Node added the listener that prints warnings before it had the pod's environment.
  if (start.env['NODE_NO_WARNINGS'] === '1') process.removeAllListeners('warning')
  wrap(process, 'emitWarning', (emitWarning, args) => {
    emitWarning(...args)
    const { message, code } = readWarning(args)
    if (warnings.has(`${code} ${message}`)) return
    warnings.add(`${code} ${message}`)
    if (code === 'ORRERY_NOT_SIMULATED') reportUnsupported(message)
    if (code === 'ORRERY_WARNING') emit({ type: 'warning', text: message })
    if (code === 'ORRERY_MAY_CAUSE_FAILURE') emit({ type: 'warning', text: message, mayCauseFailure: true })
  })
}

/** The arguments are an error, a text with options, or a text with a type and a code. */
function readWarning([warning, options, code]: unknown[]): { message: string; code?: unknown } {
  if (warning instanceof Error) return warning
  return { message: String(warning), code: Object(options).code ?? code }
}
