/**
 * Runs unchanged tests on a real cluster, for `orrery test --context` and `ORRERY_CONTEXT`. While a run is open, the
 * test's call of `createCluster()` returns a cluster that is connected to a fresh namespace, in place of a simulated
 * one. The end of the run closes the connection, which deletes that namespace.
 *
 * Start with `RealClusterSession.run`. The sandbox is the namespace together with the ServiceAccount that is confined
 * to it.
 */

import { AsyncLocalStorage } from 'node:async_hooks'
import { devNull } from 'node:os'
import type { Cluster } from '#runtime/cluster/cluster'
import { createRealCluster } from '#runtime/cluster/real/real-cluster'
import { RealClusterError } from '#runtime/cluster/real-connection/connection'
import { setRedirectFinder } from '#runtime/cluster/real-connection/redirect'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { describeRealClusterError } from '#runtime/testing/engine/errors'
import type { Awaitable } from '#runtime/testing/engine/task'
import { createDiagnostic, createRunResult, type RunResult } from '#runtime/testing/engine/verdict'
import { setRealTimeout } from '../../common/real-timers.ts'
import { printErrorLineSync } from '../../output/terminal.ts'
import { connectToRealCluster, type SandboxConnection } from './connect.ts'
import { showProgress } from './progress.ts'

/** Longer than the 100 ms for which vitest holds back its messages. */
const PAUSE_BEFORE_RUN_MS = 300

/** Follows a run through its `await`s, so that the code of a concurrent test still gets simulated clusters. */
const currentRun = new AsyncLocalStorage<RealRun | undefined>()

/** A timer or a server that a run has started keeps that run's async context after its end. */
function findOpenRun(): RealRun | undefined {
  const run = currentRun.getStore()
  return run?.isClosed ? undefined : run
}

/** A simulation has these even if the test does not set them. A query without a namespace covers all namespaces there. */
const ALWAYS_IGNORED = ['nodes', 'kubernetesVersion', 'seed', 'look-ahead', 'objects in other namespaces']

interface RealRunRequest<O> {
  /** Names the run and says where it is, for the lines that show its progress. */
  describePosition(): string
  /** What the test asks for and does not get, apart from the options of its cluster. */
  readonly ignored: readonly string[]
  /** Runs the test, whose call of `createCluster()` returns the real cluster. */
  execute(run: RealRun): Awaitable<O>
}

/** The runs of one process on one context. */
export class RealClusterSession {
  private readonly context: string
  private readonly openConnection: typeof connectToRealCluster
  private readonly reportedLines = new Set<string>()
  private connectionError: RealClusterError | undefined
  private previousRun: Promise<unknown> = Promise.resolve()

  constructor(context: string, openConnection = connectToRealCluster) {
    this.context = context
    this.openConnection = openConnection
    setRedirectFinder(findOpenRun)
  }

  /**
   * Runs a test once. A `RealClusterError` makes the result inconclusive, and may leave out the other fields. Runs take
   * turns, because one that blocks the thread would use up the real time of another.
   */
  run<O extends { readonly result: RunResult }>(
    request: RealRunRequest<O>,
  ): Promise<Partial<O> & { readonly result: RunResult }> {
    const running = this.previousRun.then(() => this.runNow(request))
    this.previousRun = running.catch(() => undefined)
    return running
  }

  private async runNow<O extends { readonly result: RunResult }>({
    describePosition,
    ignored,
    execute,
  }: RealRunRequest<O>) {
    // Output and vitest's calls to its main process finish first.
    if (this.connectionError === undefined) await new Promise((resolve) => setRealTimeout(resolve, PAUSE_BEFORE_RUN_MS))
    const run = new RealRun(describePosition, (alias) => this.connect(alias))
    let outcome: Partial<O> = {}
    try {
      if (this.connectionError !== undefined) throw this.connectionError
      outcome = await currentRun.run(run, () => execute(run))
      run.confirmCluster()
    } catch (error) {
      run.error ??= findRealClusterError(run.cluster?.reader.mirror?.firstError ?? error)
      // A wait in a model's setup fails by throwing, so no verdict has confirmed the connection.
      run.confirmCluster({ includesConnection: true })
      if (run.error === undefined) throw error
    } finally {
      run.close()
    }
    const real = run.cluster?.real
    const realCluster = {
      context: this.context,
      version: real?.server.version ?? null,
      watchedMs: run.cluster?.clock.now ?? 0,
      ignored: [...new Set([...ALWAYS_IGNORED, ...(real?.ignored ?? []), ...ignored])],
    }
    const result = run.error ? toInconclusiveResult(run.error) : (outcome.result as RunResult)
    return { ...outcome, result: { ...result, realCluster } }
  }

  /** Every connection names the same leftovers of other runs. */
  private report(line: string): void {
    if (!this.reportedLines.has(line)) printErrorLineSync(line)
    this.reportedLines.add(line)
  }

  /** A failed attempt is not repeated, because each may wait for a timeout. */
  private connect(alias: string | undefined): SandboxConnection {
    try {
      return this.openConnection(this.context, (line) => this.report(line), { alias })
    } catch (error) {
      this.connectionError = findRealClusterError(error)
      throw error
    }
  }
}

function setKubeconfig(path: string | undefined): void {
  if (path === undefined) delete process.env['KUBECONFIG']
  else process.env['KUBECONFIG'] = path
}

/**
 * One run, which has at most one cluster. Until it is closed, `KUBECONFIG` names no cluster or the sandbox, so that a
 * kubectl or a client which the test starts itself does not act on the user's current context.
 */
class RealRun {
  cluster: Cluster | undefined
  /** Why the run cannot be judged. It is kept here, because the test's code may catch it. */
  error: RealClusterError | undefined
  isClosed = false
  private readonly describePosition: () => string
  private readonly connect: (alias: string | undefined) => SandboxConnection
  private readonly userKubeconfig = process.env['KUBECONFIG']
  private connection: SandboxConnection | undefined

  constructor(describePosition: () => string, connect: RealRun['connect']) {
    this.describePosition = describePosition
    this.connect = connect
    setKubeconfig(devNull)
  }

  createCluster(options: ClusterOptions): Cluster {
    if (this.error !== undefined) throw this.error
    if (this.connection !== undefined)
      this.refuse('the test creates a second cluster, but a real run has only one; run this test in the simulator')
    try {
      const connection = this.openConnection(options.namespace)
      const clientImage = process.env['ORRERY_CLIENT_IMAGE'] || undefined
      // Create it outside the run, because `checkUse` would reject its first queries.
      this.cluster = currentRun.run(undefined, () => createRealCluster(connection, options, { clientImage }))
    } catch (error) {
      this.error = findRealClusterError(error)
      throw error
    }
    showProgress(this.cluster, this.describePosition)
    return this.cluster
  }

  checkUse(cluster: object): void {
    if (cluster === this.cluster) return
    this.refuse(
      "the test uses a simulated cluster, or the cluster of another run, so it checks nothing on the real cluster. Use the scenario's own cluster, or call createCluster() in the model's setup.",
    )
  }

  /** Makes the run inconclusive. */
  refuse(message: string): never {
    this.error ??= new RealClusterError(message)
    // Otherwise an `eventually` would retry its condition until the time is up.
    this.cluster?.clock.reportError(this.error)
    throw this.error
  }

  /** Makes the run inconclusive if a broken cluster may have decided it. */
  confirmCluster({ includesConnection = false } = {}): void {
    const mirror = this.cluster?.reader.mirror
    if (this.error !== undefined || mirror?.firstError !== undefined) return
    try {
      if (includesConnection) mirror?.confirmConnection()
      this.connection?.confirmLeaders()
    } catch (error) {
      if (!(error instanceof RealClusterError)) throw error
      this.error = error
    }
  }

  close(): void {
    this.isClosed = true
    setKubeconfig(this.userKubeconfig)
    this.connection?.close()
  }

  /** The connection's thread copies the environment when it starts, and so keeps the user's kubeconfig. */
  private openConnection(alias: string | undefined): SandboxConnection {
    setKubeconfig(this.userKubeconfig)
    try {
      this.connection = this.connect(alias)
      return this.connection
    } finally {
      setKubeconfig(this.connection?.kubeconfig ?? devNull)
    }
  }
}

function findRealClusterError(error: unknown): RealClusterError | undefined {
  if (error instanceof RealClusterError) return error
  return error instanceof Error ? findRealClusterError(error.cause) : undefined
}

const toInconclusiveResult = (error: RealClusterError): RunResult =>
  createRunResult({ inconclusive: [createDiagnostic(describeRealClusterError(error))] })

const sessionsByContext = new Map<string, RealClusterSession>()

/** Returns the session that `ORRERY_CONTEXT` asks for. Only the test frameworks use it, and never the CLI. */
export function findSessionOfEnvironment(): RealClusterSession | undefined {
  const context = process.env['ORRERY_CONTEXT']
  if (!context) return undefined
  if (!sessionsByContext.has(context)) sessionsByContext.set(context, new RealClusterSession(context))
  return sessionsByContext.get(context)
}
