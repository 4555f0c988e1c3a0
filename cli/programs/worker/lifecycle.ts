/**
 * Makes the user's program end and receive signals like a process in a container, although it is only a thread.
 * `process.exit`, an uncaught error, an empty event loop and a fatal signal each become an exit code for the
 * simulation. For example, SIGTERM without a handler gives 143, unless the program is PID 1, which ignores that signal.
 */
import { inspect, types } from 'node:util'
import { getBinding, replace, requireBuiltin } from './internals.ts'
import { emit, exit, onInput, packageFolder, queueIo, start, throwUnsupported } from './kernel.ts'
import { findPlace } from './places.ts'

interface UtilBinding {
  readonly privateSymbols: { readonly entry_point_promise_private_symbol: symbol }
  readonly constants: { readonly kPending: number }
  getPromiseDetails(promise: unknown): [state: number] | undefined
}

/** From https://nodejs.org/api/process.html#exit-codes. */
const EXIT_CODES = { uncaughtError: 1, handlerFailed: 7, unsettledAwait: 13, signalBase: 128 }
/** In the order of their numbers on Linux, which the host's need not be. */
const SIGNALS =
  `HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU
  URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS`.split(/\s+/)
/** These do not end a Node.js process that has no handler. Node ignores SIGPIPE, and SIGUSR1 starts its debugger. */
const HARMLESS_SIGNALS = new Set(['SIGCHLD', 'SIGCONT', 'SIGURG', 'SIGWINCH', 'SIGPIPE', 'SIGXFSZ', 'SIGUSR1'])

const getSignalNumber = (name: string): number => SIGNALS.indexOf(name.slice('SIG'.length)) + 1
const exitBySignal = (name: string): never => exit(EXIT_CODES.signalBase + getSignalNumber(name))

export function installLifecycle(): void {
  // A thread starts with a listener that flushes its output to the host.
  process.removeAllListeners('exit')
  // `process.exit` and `process.kill` check their arguments and then call these. C++ calls `_fatalException`.
  replace(process, {
    reallyExit: (code: number) => exit(code),
    abort: () => exitBySignal('SIGABRT'),
    _kill: kill,
    _fatalException: handleUncaughtError,
  })
  onInput('signal', ({ name }) => receiveSignal(name))
}

/** Ends the process if it has no handler for a fatal signal. The kernel protects PID 1 from that. */
function applyDefaultAction(name: string): void {
  const isHandled = name !== 'SIGKILL' && process.listenerCount(name) > 0
  if (!isHandled && start.pid !== 1 && !HARMLESS_SIGNALS.has(name)) exitBySignal(name)
}

function receiveSignal(name: string): void {
  applyDefaultAction(name)
  ;(process as NodeJS.EventEmitter).emit(name, name, getSignalNumber(name))
}

function kill(target: number | string, signal: number): number {
  const pid = Number(target)
  const { signals } = getBinding<{ os: { signals: Record<string, number> } }>('constants').os
  const name = Object.keys(signals).find((each) => signals[each] === signal)
  if (pid === start.pid && signal === 0) return 0
  if (name === undefined || name === 'SIGSTOP') throwUnsupported(`process.kill with the signal ${name ?? signal}`)
  if (pid === start.pid) {
    // A process that ends itself does not return from the call.
    applyDefaultAction(name)
    queueIo(() => receiveSignal(name))
  } else emit({ type: 'kill', pid, name })
  return 0
}

/** Does what `SpinEventLoopInternal` in Node's C++ does when nothing keeps the loop alive. */
export function exitNaturally(): never {
  const { privateSymbols, constants, getPromiseDetails } = getBinding<UtilBinding>('util')
  const evaluation = Reflect.get(globalThis, privateSymbols.entry_point_promise_private_symbol)
  // The flag keeps a listener that calls `process.exit` from being called again.
  Reflect.set(process, '_exiting', true)
  process.emit('exit', Number(process.exitCode ?? 0))
  if (getPromiseDetails(evaluation)?.[0] === constants.kPending) process.exitCode ||= EXIT_CODES.unsettledAwait
  exit(Number(process.exitCode ?? 0))
}

/** Returns only if the program handles the error. A thread's own handler would send the error to the host. */
export function handleUncaughtError(error: unknown, isFromPromise = false): true {
  const { onGlobalUncaughtException } = requireBuiltin<{
    onGlobalUncaughtException(error: unknown, isFromPromise: boolean): boolean
  }>('internal/process/execution')
  try {
    if (onGlobalUncaughtException(error, isFromPromise)) return true
  } catch (handlerError) {
    crash(handlerError, EXIT_CODES.handlerFailed)
  }
  crash(error, Number(process.exitCode ?? EXIT_CODES.uncaughtError))
}

function crash(error: unknown, code: number): never {
  // Node keeps the place of a syntax error in an ES module apart from the stack, until it prints the error.
  if (error instanceof SyntaxError)
    requireBuiltin<{ decorateErrorStack(error: Error): void }>('internal/util').decorateErrorStack(error)
  const text = typeof error === 'string' ? error : inspect(error, { customInspect: false })
  emit({ type: 'output', stream: 'stderr', text: `${text}\n` })
  if (error instanceof Error || types.isNativeError(error))
    exit(code, { message: `${error.name}: ${error.message}`, place: findPlace(String(error.stack), packageFolder) })
  exit(code, { message: text, place: undefined })
}
