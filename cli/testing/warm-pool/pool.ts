/**
 * The side of `warmPool` in Vitest's main process. Vitest starts and stops a worker for each run as usual. Here, a
 * worker borrows a process, and returns it if the process reports that it is fit for another run (see `worker.ts`).
 */
import { totalmem } from 'node:os'
import { join } from 'node:path'
import { debuglog } from 'node:util'
import { ForksPoolWorker, type PoolOptions, type PoolWorker, type Vitest, type WorkerRequest } from 'vitest/node'
import { findLockFiles } from '../../common/lock-files.ts'
import { PACKAGE_ROOT } from '../../common/package-root.ts'
import { RUN_REPORT, type RunReport, readFileVersion } from './protocol.ts'

export const POOL_NAME = 'orrery-warm'

const MAX_PROCESS_BYTES = 1.5 * 2 ** 30
const MAX_IDLE_BYTES = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY) / 4
/** Added to the time that Vitest allows for a teardown. A test may have left code behind that keeps the process busy. */
const REPORT_TIMEOUT_MS = 5_000
/** The worker starts too late to see which modules these flags of Node.js load. */
const PRELOAD_FLAG = /--(import|loader|experimental-loader)\b/

const debug = debuglog('orrery-pool')

/** Vitest shares a worker between test files only if the worker has the name of the pool. */
class ColdWorker extends ForksPoolWorker {
  override readonly name = POOL_NAME
}

/** Vitest's class forwards the output of the process, and has it killed if the main process dies. */
class WarmProcess extends ForksPoolWorker {
  protected override readonly entrypoint = join(PACKAGE_ROOT, 'dist/cli/testing/warm-pool/worker.js')
  readonly options: PoolOptions
  readonly startKey: string
  report: RunReport | undefined
  hasExited = false

  constructor(options: PoolOptions) {
    super(options)
    this.options = options
    this.startKey = describeStart(options)
  }

  override async start(): Promise<void> {
    await super.start()
    this.on('exit', () => (this.hasExited = true))
  }

  /** Vitest's class would wait for ever for a process that a signal has ended. */
  override async stop(): Promise<void> {
    if (!this.hasExited) await super.stop()
  }
}

/** A process serves only a worker that would have been started alike, and with the same installed packages. */
function describeStart({ project, env, execArgv }: PoolOptions): string {
  const { root } = project.config
  const files = [process.execPath, join(root, 'package.json'), ...findLockFiles(root)]
  return JSON.stringify([env, execArgv, files.map(readFileVersion)])
}

function findReasonNotToReuse({ hasExited, startKey, report }: WarmProcess, options: PoolOptions): string | undefined {
  if (hasExited) return 'it has exited'
  if (startKey !== describeStart(options)) return 'the variables, package.json or the lock file have changed'
  for (const [file, version] of report?.fileVersions ?? [])
    if (readFileVersion(file) !== version) return `${file} has changed`
  return undefined
}

async function endProcess(warmProcess: WarmProcess, reason: string): Promise<void> {
  debug('a process ends, because %s', reason)
  await warmProcess.stop()
}

/** The processes of one Vitest instance that are between two runs. */
class IdleProcesses {
  private readonly idle: WarmProcess[] = []
  /** Vitest does not wait for its workers to stop before it starts the next run. */
  private readonly returning = new Set<Promise<void>>()

  constructor(vitest: Vitest) {
    vitest.onClose(() => this.endAll('Vitest is closing'))
    vitest.onServerRestart(() => this.endAll("Vitest's configuration has changed"))
  }

  async take(options: PoolOptions): Promise<WarmProcess> {
    await Promise.allSettled(this.returning)
    for (;;) {
      // The process that has run last is the warmest.
      const index = this.idle.findLastIndex((each) => each.options.project === options.project)
      if (index < 0) break
      const [candidate] = this.idle.splice(index, 1) as [WarmProcess]
      const reason = findReasonNotToReuse(candidate, options)
      if (reason === undefined) return candidate
      await endProcess(candidate, reason)
    }
    const started = new WarmProcess(options)
    await started.start()
    return started
  }

  /** Waits for the report of a process that is being asked to stop its worker, and then keeps or ends the process. */
  takeBack(warmProcess: WarmProcess): Promise<void> {
    const returned = this.keepOrEnd(warmProcess).finally(() => this.returning.delete(returned))
    this.returning.add(returned)
    return returned
  }

  private async keepOrEnd(warmProcess: WarmProcess): Promise<void> {
    const report = await receiveReport(warmProcess)
    if (report === undefined) return endProcess(warmProcess, 'it does not respond')
    if (report.reasonToEnd !== undefined) return endProcess(warmProcess, report.reasonToEnd)
    const totalBytes = this.idle.reduce((sum, each) => sum + (each.report?.memoryBytes ?? 0), report.memoryBytes)
    if (report.memoryBytes > MAX_PROCESS_BYTES || totalBytes > MAX_IDLE_BYTES)
      return endProcess(warmProcess, 'it uses too much memory')
    warmProcess.report = report
    this.idle.push(warmProcess)
  }

  private async endAll(reason: string): Promise<void> {
    await Promise.allSettled(this.returning)
    await Promise.all(this.idle.splice(0).map((each) => endProcess(each, reason)))
  }
}

/** Returns undefined if the process exits or stays silent. */
async function receiveReport(warmProcess: WarmProcess): Promise<RunReport | undefined> {
  const { promise, resolve } = Promise.withResolvers<RunReport | undefined>()
  const giveUp = (): void => resolve(undefined)
  const timer = setTimeout(giveUp, warmProcess.options.project.vitest.config.teardownTimeout + REPORT_TIMEOUT_MS)
  const onMessage = (message: RunReport | undefined): void => {
    if (message?.type === RUN_REPORT) resolve(message)
  }
  warmProcess.on('message', onMessage)
  warmProcess.on('exit', giveUp)
  const report = await promise
  clearTimeout(timer)
  warmProcess.off('message', onMessage)
  warmProcess.off('exit', giveUp)
  return report
}

type Listener = Parameters<PoolWorker['on']>[1]

class WarmWorker implements PoolWorker {
  readonly name = POOL_NAME
  readonly cacheFs = true
  private readonly options: PoolOptions
  private readonly processes: IdleProcesses
  private readonly listeners: [event: string, listener: Listener][] = []
  private borrowed: WarmProcess | undefined
  private returned: Promise<void> | undefined

  constructor(options: PoolOptions, processes: IdleProcesses) {
    this.options = options
    this.processes = processes
  }

  async start(): Promise<void> {
    this.borrowed = await this.processes.take(this.options)
  }

  on(event: string, listener: Listener): void {
    this.listeners.push([event, listener])
    this.borrowed?.on(event, listener)
  }

  off(event: string, listener: Listener): void {
    this.borrowed?.off(event, listener)
  }

  send(message: WorkerRequest): void {
    if (this.borrowed === undefined) return
    if (message.type === 'stop') this.returned = this.processes.takeBack(this.borrowed)
    this.borrowed.send(message)
  }

  deserialize(data: unknown): unknown {
    return data
  }

  async stop(): Promise<void> {
    const { borrowed } = this
    if (borrowed === undefined) return
    for (const [event, listener] of this.listeners) borrowed.off(event, listener)
    this.borrowed = undefined
    // Vitest omits the message `stop` when it cancels a run by force, or the worker has failed.
    await (this.returned ?? endProcess(borrowed, 'its run was cancelled'))
  }
}

/** Finds a setting that rules out a warm process, or whose state the worker could not reset. */
function findColdSetting({ project, environment, env, execArgv }: PoolOptions): string | undefined {
  const { config, vitest } = project
  if (!vitest.config.watch) return 'watch: false'
  if (config.isolate) return 'isolate'
  if (vitest.config.coverage.enabled) return 'coverage'
  if (vitest.config.inspector.enabled) return '--inspect'
  if (environment.name !== 'node') return `environment: ${environment.name}`
  if (config.snapshotSerializers.length > 0) return 'snapshotSerializers'
  if (env['ORRERY_CONTEXT']) return 'ORRERY_CONTEXT'
  return PRELOAD_FLAG.exec([...execArgv, env['NODE_OPTIONS']].join(' '))?.[0]
}

const processesByVitest = new WeakMap<Vitest, IdleProcesses>()

export function createPoolWorker(options: PoolOptions): PoolWorker {
  const coldSetting = findColdSetting(options)
  if (coldSetting !== undefined) {
    debug('a process will not be kept, because of the setting %s', coldSetting)
    return new ColdWorker(options)
  }
  const processes = processesByVitest.getOrInsertComputed(options.project.vitest, (vitest) => new IdleProcesses(vitest))
  return new WarmWorker(options, processes)
}
