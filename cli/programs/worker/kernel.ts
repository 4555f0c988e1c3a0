/**
 * The boundary between a program and the simulation. A thread runs one instance, so the state of a module belongs to
 * one process. Importing this module waits for the input `start`.
 */
import { AsyncResource } from 'node:async_hooks'
import { receiveMessageOnPort, workerData } from 'node:worker_threads'
import {
  DEFAULT_PACKAGE_FOLDER,
  type ProgramCrash,
  type ProgramEffect,
  type ProgramFiles,
  type ProgramInput,
  type ProgramSource,
} from '#protocol/program'
import { type InputMessage, TURN, type WorkerData, type WorkerMessage } from '../messages.ts'
import { captureStack, findPlace } from './places.ts'

type InputOf<Type> = ProgramInput & { readonly type: Type }

const ALIAS_ADVICE = 'Replace the module that calls it with the option alias of loadProgram.'

// These are replaced before the program runs.
const data: WorkerData = workerData
const { wait } = Atomics
const postMessage = data.port.postMessage.bind(data.port)
const endThread: () => void = Reflect.get(process, 'reallyExit').bind(process, 0)

const handlers = new Map<string, (input: never) => void>()
const assumptions = new Set<string>()
let effects: ProgramEffect[] = []
let inputCount = 1
let current = receive<InputMessage>()

export const source: ProgramSource = data.source
export const hasCompiler: boolean = data.hasCompiler
export const start = current.input as InputOf<'start'>
export const startMonotonicMs: number = current.monotonicMs
export const packageFolder: string = start.packageFolder ?? DEFAULT_PACKAGE_FOLDER

/** Whatever keeps the process alive, apart from timers, as a referenced libuv handle does. */
export const referencedHandles = new Set<object>()

/** The callbacks for the next poll phase and the next close phase of the event loop. */
export const queues: Record<'io' | 'close', (() => void)[]> = { io: [], close: [] }

function receive<Message>(): Message {
  while (Atomics.load(data.turn, 0) === TURN.simulation) wait(data.turn, 0, TURN.simulation)
  // V8 stops a thread only at its next check for interrupts, which a loop has.
  while (Atomics.load(data.turn, 0) === TURN.disposed) endThread()
  return receiveMessageOnPort(data.port)?.message
}

/** Gives the turn to the simulation, and blocks until it answers. */
export function exchange<Answer>(message: WorkerMessage): Answer {
  postMessage(message)
  Atomics.compareExchange(data.turn, 0, TURN.program, TURN.simulation)
  Atomics.notify(data.turn, 0)
  return receive()
}

/** Sends the effects so far, and blocks until the next input. Only this lets simulated time pass. */
export function waitForInput(): ProgramInput {
  current = exchange({ type: 'effects', effects })
  effects = []
  inputCount++
  return current.input
}

export function emit(effect: ProgramEffect): void {
  effects.push(effect)
}

/** Ends the process at once. No `finally` block of the program runs. */
export function exit(code: number, crash?: ProgramCrash): never {
  emit({ type: 'exit', code: code & 0xff, ...(crash && { crash }) })
  waitForInput()
  while (true) endThread()
}

/** Sets the handler of one type of input. It runs in the poll phase of the event loop. */
export function onInput<Type extends ProgramInput['type']>(type: Type, handler: (input: InputOf<Type>) => void): void {
  handlers.set(type, handler)
}

export const dispatchInput = (input: ProgramInput): void => handlers.get(input.type)?.(input as never)

export const files: ProgramFiles = {
  stat: (...args) => exchange({ type: 'files', method: 'stat', args }),
  list: (...args) => exchange({ type: 'files', method: 'list', args }),
  read: (...args) => exchange({ type: 'files', method: 'read', args }),
  change: (...args) => exchange({ type: 'files', method: 'change', args }),
  reportMissing: (...args) => exchange({ type: 'files', method: 'reportMissing', args }),
}

/** Returns a function that calls `callback` with the present stores of every `AsyncLocalStorage`. */
export function bindContext<Args extends unknown[], Result>(
  callback: (...args: Args) => Result,
): (...args: Args) => Result {
  const resource = new AsyncResource('SIMULATED', { requireManualDestroy: true })
  return (...args) => resource.runInAsyncScope(callback, undefined, ...args)
}

/** Runs a callback in the next poll phase, as the completion of I/O. */
export function queueIo(callback: () => void): void {
  queues.io.push(bindContext(callback))
}

/** Runs a callback in the next close phase, which follows the immediates. */
export function queueClose(callback: () => void): void {
  queues.close.push(bindContext(callback))
}

/** The time since the start. It is rounded to microseconds, so that a timer is due at the time that it asked for. */
export const getUptimeMs = (): number => Math.round((current.monotonicMs - startMonotonicMs) * 1000) / 1000

export const getInputCount = (): number => inputCount

export const getWallClockMs = (): number => current.wallClockMs

/** Tells the user once what the program relies on. `detail` is such as `reads os.cpus`. */
export function assume(detail: string, feature: 'tls' | 'program-runtime' = 'program-runtime'): void {
  if (!assumptions.has(detail)) emit({ type: 'assumption', feature, detail })
  assumptions.add(detail)
}

/** Like `assume`, for what the seed does not control. It is named if a rebuilt instance then has other effects. */
export function assumeRepeatable(detail: string): void {
  if (!assumptions.has(detail)) emit({ type: 'assumption', feature: 'program-runtime', detail, isUnrepeatable: true })
  assumptions.add(detail)
}

/** Makes the test inconclusive. `call` is such as `child_process.spawn`. */
export function reportUnsupported(call: string): void {
  emit({ type: 'unsupported', call, place: findPlace(captureStack(), packageFolder) ?? source.entry })
}

/** Makes the test inconclusive, even if the program catches the error. */
export function throwUnsupported(call: string, advice = ALIAS_ADVICE): never {
  reportUnsupported(call)
  throw Object.assign(new Error(`${call} is not simulated. ${advice}`), { code: 'ERR_NOT_SIMULATED' })
}
