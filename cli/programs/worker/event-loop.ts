/**
 * Node's event loop in simulated time: https://nodejs.org/en/learn/asynchronous-work/event-loop-timers-and-nexttick.
 * libuv still turns, because message ports and HTTP/2 need that, but in place of the immediates it calls `runTurn`,
 * which runs all phases. The lists of timers and immediates are Node's own.
 */
import { getBinding, replace, requireBuiltin, wrap } from './internals.ts'
import {
  assumeRepeatable,
  dispatchInput,
  emit,
  getUptimeMs,
  queues,
  referencedHandles,
  startMonotonicMs,
  waitForInput,
} from './kernel.ts'
import { exitNaturally, handleUncaughtError } from './lifecycle.ts'

interface TimersBinding {
  /** These counters are shared with C++. */
  readonly immediateInfo: [count: number, referencedCount: number, isInterrupted: number]
  readonly timeoutInfo: [referencedCount: number]
  setupTimers(onImmediates: () => void, onTimers: () => number): void
  toggleImmediateRef(isReferenced: boolean): void
}

interface TimersModule {
  getTimerCallbacks(runTicks: () => void): { processImmediate(): void; processTimers(nowMs: number): void }
  readonly timerListQueue: { peek(): { expiry: number } | undefined }
}

interface QueuedImmediate extends NodeJS.Immediate {
  readonly _idleNext: QueuedImmediate | null
}

/** After this many turns at one instant, simulated time passes, so that an endless `setImmediate` loop does not stop it. */
const MAX_TURNS = 1000
/** Each further batch of turns takes a millisecond more, up to this limit, which keeps an endless loop cheap. */
const MAX_BATCH_MS = 100
/** The loop's clock starts here, because Node takes the time 0 for a timer that has not started. */
const LOOP_START_MS = 1
const COUNT = 0
const REFERENCED_COUNT = 1
const IS_INTERRUPTED = 2

const timers = getBinding<TimersBinding>('timers')
const { immediateInfo, timeoutInfo } = timers
const { getTimerCallbacks, timerListQueue } = requireBuiltin<TimersModule>('internal/timers')
/** Runs the ticks and microtasks, and reports unhandled rejections, as Node does after each callback. */
const runTicks: () => void = Reflect.get(process, '_tickCallback')
const { processImmediate, processTimers } = getTimerCallbacks(runTicks)

let wakeAtMs: number | undefined
/** The time on the loop's clock, in whole milliseconds, from which a new timer counts. */
let timerStartMs = LOOP_START_MS
let turnCount = 0
let batchMs = 0
let isTurning = false
let hasAddon = false
let hasLibuvDrained = false

export function installEventLoop(): void {
  replace(timers, {
    getLibuvNow: () => timerStartMs,
    scheduleTimer() {},
    toggleTimerRef() {},
  })
  replace(process, { getActiveResourcesInfo, _getActiveHandles: listHandleOwners, _getActiveRequests: () => [] })
  wrap(process, 'dlopen', (dlopen, args) => {
    assumeRepeatable('loads a native addon, whose clock, randomness, threads and I/O are real')
    hasAddon = true
    return dlopen(...args)
  })
  // Node emits `beforeExit` when libuv has run dry, which here only means that the jobs of addons are done.
  wrap(process, 'emit', (emitEvent, args) => {
    if (args[0] !== 'beforeExit' || isTurning) return emitEvent(...args)
    hasLibuvDrained = true
    return setTurning(true)
  })
}

/** Runs `main` as the loop's first callback, once the caller has returned. */
export function startEventLoop(main: () => void): void {
  const setTurn = (turn: () => void) => timers.setupTimers(turn, () => 0)
  setTurn(() => {
    setTurn(runTurn)
    runCallback(main)
  })
  setTurning(true)
}

/** libuv keeps turning while it counts a referenced immediate, so this counts one that does not exist. */
function setTurning(value: boolean): void {
  if (value === isTurning) return
  isTurning = value
  const change = value ? 1 : -1
  immediateInfo[COUNT] += change
  immediateInfo[REFERENCED_COUNT] += change
  timers.toggleImmediateRef(value)
}

/** Returns false if the callback threw an error, and the program handled that. */
function runCallback(callback: () => void): boolean {
  try {
    callback()
    runTicks()
    return true
  } catch (error) {
    handleUncaughtError(error)
    return false
  }
}

/** The count includes the immediates of Node's C++, with which HTTP/2 writes. */
const hasWork = (): boolean => queues.io.length + queues.close.length > 0 || immediateInfo[REFERENCED_COUNT] > 1
const isAlive = (): boolean => hasWork() || timeoutInfo[0] > 0 || referencedHandles.size > 0

function runTurn(): void {
  setTurning(true)
  const hadWork = hasWork()
  if (immediateInfo[COUNT] > 1 && isAlive()) runImmediates()
  for (const callback of queues.close.splice(0)) runCallback(callback)
  if (hadWork || hasWork()) {
    if (++turnCount >= MAX_TURNS) passTime(Math.min(batchMs + 1, MAX_BATCH_MS))
  } else if (hasAddon && !hasLibuvDrained) {
    // The jobs of an addon cannot be seen, so the only way to wait for them is to let libuv run dry.
    setTurning(false)
  } else if (isAlive()) {
    passTime(0)
  } else {
    runCallback(() => process.emit('beforeExit', Number(process.exitCode ?? 0)))
    if (!isAlive()) runCallback(exitNaturally)
  }
  hasLibuvDrained = false
  for (const callback of queues.io.splice(0)) runCallback(callback)
}

function runImmediates(): void {
  do runCallback(processImmediate)
  while (immediateInfo[IS_INTERRUPTED])
}

/** Waits for an input, and runs the timers that are then due. `busyMs` is 0 if the loop has no work left. */
function passTime(busyMs: number): void {
  turnCount = 0
  batchMs = busyMs
  const atMs = getNextWakeMs()
  if (atMs !== wakeAtMs) emit({ type: 'wake', atMs })
  const input = waitForInput()
  wakeAtMs = input.type === 'timer' ? undefined : atMs
  queues.io.push(() => dispatchInput(input))
  const loopMs = getUptimeMs() + LOOP_START_MS
  // Rounding up keeps a timer from firing early. But a wake may be a microsecond late, and intervals must not drift.
  timerStartMs = input.type === 'timer' ? Math.floor(loopMs) : Math.ceil(loopMs)
  const runTimers = () => processTimers(Math.floor(loopMs))
  let isDone = false
  while (!isDone) isDone = runCallback(runTimers)
}

function getNextWakeMs(): number | undefined {
  let uptimeMs = (timerListQueue.peek()?.expiry ?? Infinity) - LOOP_START_MS
  if (batchMs > 0) uptimeMs = Math.min(uptimeMs, getUptimeMs() + batchMs)
  return uptimeMs === Infinity ? undefined : startMonotonicMs + uptimeMs
}

/** Returns the servers and sockets that keep the process alive. Node links each to its handle with this symbol. */
function listHandleOwners(): object[] {
  const ownerKey = getBinding<{ owner_symbol: symbol }>('symbols').owner_symbol
  return [...referencedHandles].flatMap((handle) => Reflect.get(handle, ownerKey) ?? [])
}

/** The count in `immediateInfo` also has the loop's own turn and the immediates of C++. */
function countImmediates(): number {
  let count = 0
  const { head } = requireBuiltin<{ immediateQueue: { head: QueuedImmediate | null } }>(
    'internal/timers',
  ).immediateQueue
  for (let immediate = head; immediate !== null; immediate = immediate._idleNext) if (immediate.hasRef()) count++
  return count
}

function getActiveResourcesInfo(): string[] {
  return [
    ...listHandleOwners().map((owner) => ('listen' in owner ? 'TCPServerWrap' : 'TCPSocketWrap')),
    ...Array(timeoutInfo[0]).fill('Timeout'),
    ...Array(countImmediates()).fill('Immediate'),
  ]
}
