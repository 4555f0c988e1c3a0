/**
 * Connects a test to a fresh namespace of a real cluster, through the user's kubectl. A test is synchronous, so a
 * worker thread does the I/O, and each method here blocks until that thread has answered. `RealConnection` documents
 * the methods.
 *
 * The namespace has two names. The test uses an alias, usually `default`, and the server has a random name such as
 * `orrery-3f9a01c2de`. Commands and requests are translated on their way out, and results on their way back.
 * `Connection.namespace` is the alias, whereas `options.namespace` is the real name.
 *
 * The guards are the RBAC rules, the admission policy and the Pod Security labels that confine the test to its
 * namespace. If one of them denies a request, the test is inconclusive.
 *
 * There are two time scales. `readClock()`, `clockMs` and `epochMs` are Unix times. All other points in time count from
 * `epochMs`, when the namespace was ready.
 */
import { randomBytes } from 'node:crypto'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type { KubectlCommandLine } from '#protocol/kubectl'
import type { ApiObject, Event } from '#protocol/objects'
import type { AdminRequest } from '#runtime/cluster/commands/command-effects'
import {
  type DiscoveredResource,
  RealClusterError,
  type RealConnection,
  type RealEvent,
  type RealServer,
  type ResourceReference,
  type StartOptions,
  type TimedRealEvent,
} from '#runtime/cluster/real-connection/connection'
import {
  findOutage,
  findUnknownFlag,
  isServerOutage,
  normalizeHelmWarnings,
  parseHelmResult,
  parseResult,
} from './command-result.ts'
import { checkHelmPlan } from './helm-plan.ts'
import { prepareCommand } from './prepare-command.ts'
import { prepareHelm } from './prepare-helm.ts'
import {
  type CommandExit,
  type ConnectionLimits,
  DEFAULT_LIMITS,
  type PreparedCommand,
  readClock,
  type SessionOptions,
  type WorkerEvent,
} from './protocol.ts'
import { createGuardError, throwIfDependentsRefused, throwIfRefused } from './refusals.ts'
import { listAmbiguousHosts, restoreNamespace } from './rename.ts'
import { describeRequest, toApiResponse, toRestRequest } from './requests.ts'
import { WorkerClient } from './worker-client.ts'

export interface SandboxConnection extends RealConnection {
  /** The path of a kubeconfig that has only the test's ServiceAccount and namespace. */
  readonly kubeconfig: string
}

/**
 * Creates the test's namespace, and returns when its guards are in force.
 *
 * @param report Receives lines for the user: the context, before the first write; the namespaces of other runs;
 *   interruptions; and what the cleanup could not do.
 * @param options.alias What the test calls its namespace. Default `'default'`.
 * @throws {RealClusterError} When the cluster cannot be reached, cannot confine a test, or is not marked for tests by
 *   the label `kube-orrery/disposable=true` on its namespace kube-system.
 */
export function connectToRealCluster(
  context: string,
  report: (line: string) => void,
  { alias = 'default', ...limits }: Partial<ConnectionLimits> & { readonly alias?: string | undefined } = {},
): SandboxConnection {
  // kubectl takes an empty name for the current context.
  if (context.trim() === '')
    throw new RealClusterError(
      'The name of the context is empty, and the current context is never used. Choose one from: kubectl config get-contexts',
    )
  if (process.platform === 'win32')
    throw new RealClusterError(
      'A test on a real cluster needs Unix sockets and a POSIX shell. On Windows, run it in WSL.',
    )
  const createName = (): string => `orrery-${randomBytes(5).toString('hex')}`
  const folder = resolve(tmpdir(), createName())
  const options = { ...DEFAULT_LIMITS, ...limits, context, namespace: createName(), alias, folder }
  const client = new WorkerClient(options)
  try {
    return new Connection(client, options, report)
  } catch (error) {
    for (const line of client.close()) report(line)
    throw error
  }
}

class Connection implements SandboxConnection {
  readonly kubeconfig: string
  readonly server: RealServer
  readonly namespace: string
  readonly epochMs: number
  readonly resources: readonly DiscoveredResource[]
  private readonly client: WorkerClient
  private readonly options: SessionOptions
  private readonly report: (line: string) => void
  private readonly commands = new Map<number, PreparedCommand>()
  private readonly requestTitles = new Map<number, string>()
  /** `web` for each text such as `web.default` that the test has sent. See `checkAmbiguousHosts`. */
  private readonly ambiguousHosts = new Set<string>()
  /** The connection is known to have worked until this time. */
  private confirmedMs = 0
  /** The time that the test has reached. */
  private reachedMs = 0

  constructor(client: WorkerClient, options: SessionOptions, report: (line: string) => void) {
    this.client = client
    this.options = options
    this.report = report
    const { context, namespace } = options
    const { version, resources, notes } = client.call('inspect')
    report(`Using the context "${context}" (Kubernetes ${version}), in the new namespace ${namespace}.`)
    for (const note of notes) report(note)
    this.kubeconfig = client.call('createSandbox')
    this.namespace = options.alias
    this.server = { context, version }
    this.resources = resources
    this.epochMs = Math.floor(readClock())
  }

  get elapsedMs(): number {
    return Math.floor(readClock() - this.epochMs)
  }

  /**
   * Returns the next event if it has arrived by `untilMs`, and moves the test's time to its arrival. Otherwise, it
   * moves that time to `untilMs`, and returns undefined. A later event stays in the queue.
   */
  receive(untilMs: number): TimedRealEvent | undefined {
    const { client, epochMs } = this
    client.awaitEvent(epochMs + untilMs)
    if (client.events.length === 0 && this.confirmedMs < untilMs) this.confirmSilence(untilMs)
    const [next] = client.events
    // An event never lies in the test's past. Without an event, `atMs` is Infinity, so that the test reaches `untilMs`.
    const atMs = Math.max(this.reachedMs, Math.floor((next?.clockMs ?? Infinity) - epochMs))
    this.reachedMs = Math.max(this.reachedMs, Math.min(atMs, untilMs))
    if (next === undefined || atMs > untilMs) return undefined
    client.events.shift()
    return { ...this.interpret(next.event), atMs }
  }

  watch(resource: ResourceReference): readonly ApiObject[] {
    return this.client.call('watch', copyReference(resource))
  }

  list(resource: ResourceReference): readonly ApiObject[] {
    return this.client.call('list', copyReference(resource))
  }

  start(id: number, line: KubectlCommandLine, { streams = false, isEncoded = false }: StartOptions = {}): void {
    const command = prepareCommand(line, this.options, join(this.options.folder, `command-${id}`))
    // Only the pod that sends the test's HTTP requests gets encoded input, which is passed on as it is.
    if (!isEncoded) this.checkAmbiguousHosts([command.argv, command.stdin, command.files.map(({ content }) => content)])
    this.commands.set(id, command)
    this.client.call('start', id, command, { streams, isEncoded })
  }

  startHelm(id: number, args: readonly string[]): void {
    const command = prepareHelm(args, this.options, join(this.options.folder, `command-${id}`))
    this.commands.set(id, command)
    this.client.call('start', id, command, {})
  }

  restoreNamespace(text: string): string {
    return restoreNamespace(text, this.options)
  }

  interrupt(id: number): void {
    this.client.call('interrupt', id)
  }

  send(id: number, resource: ResourceReference, request: AdminRequest): void {
    const restRequest = toRestRequest(resource, request, this.options)
    this.checkAmbiguousHosts(restRequest.body)
    this.client.call('send', id, restRequest)
    this.requestTitles.set(id, describeRequest(request))
  }

  confirmLeaders(): void {
    this.client.call('confirmLeaders')
  }

  close(): void {
    for (const line of this.client.close()) this.report(line)
  }

  /** A dead connection is as silent as a quiet cluster, so the test's time passes only once the server has answered. */
  private confirmSilence(untilMs: number): void {
    const askedAtMs = this.elapsedMs
    const wasInterrupted = this.client.call('confirm')
    if (wasInterrupted) this.markInterruption(untilMs)
    this.confirmedMs = askedAtMs
    const delayMs = this.elapsedMs - askedAtMs
    if (wasInterrupted && delayMs >= this.options.outageMs)
      this.report(
        `The connection to the context "${this.server.context}" was interrupted for ${Math.round(delayMs / 1_000)}s, so times may be off by that much.`,
      )
  }

  /**
   * Puts events in front of the queue that tell the test of an interruption which has just ended. A delayed event may
   * have happened at any time of the interruption, so no wait may be decided in that period. The test treats its
   * objects as outdated from an `interruption` until the next `heartbeat`, which says that all watches are connected.
   */
  private markInterruption(untilMs: number): void {
    const { events } = this.client
    const heartbeat = { type: 'heartbeat' } as const
    const hasDelayedEvents = events.some(({ event }) => event.type !== 'heartbeat')
    // The watches have caught up and found nothing, so the objects were current all along.
    if (!hasDelayedEvents) {
      events.unshift({ event: heartbeat, clockMs: this.epochMs + untilMs })
      return
    }
    // Times never decrease, so the delayed events get the time of this heartbeat.
    events.unshift(
      { event: { type: 'interruption' }, clockMs: this.epochMs + this.confirmedMs },
      { event: heartbeat, clockMs: readClock() },
    )
  }

  /**
   * Refuses a `web.default` that was not renamed, if `web` is a Service. As a host name, it would miss the test's
   * Service, or reach one in the real `default`. The Service may come later, so each result is checked too.
   *
   * @param plannedServices The names of the Services that are about to be created.
   */
  private checkAmbiguousHosts(sent?: unknown, plannedServices: readonly string[] = []): void {
    for (const name of listAmbiguousHosts(sent, this.namespace)) this.ambiguousHosts.add(name)
    if (this.ambiguousHosts.size === 0) return
    const services = [...plannedServices, ...this.client.call('listServiceNames')]
    const name = services.find((each) => this.ambiguousHosts.has(each))
    if (name === undefined) return
    // Each name is refused only once, although every later result is checked again.
    this.ambiguousHosts.delete(name)
    throw createGuardError(
      `The text "${name}.${this.namespace}"`,
      `as a host name it would lead outside the test's namespace, unlike "${name}" or "${name}.${this.namespace}.svc"`,
    )
  }

  /** Converts an event of the worker for the test. Throws if it shows a guard's denial or an outage of the server. */
  private interpret(event: WorkerEvent): RealEvent {
    if (event.type === 'exit' || event.type === 'response') this.checkAmbiguousHosts()
    if (event.type === 'exit') return this.interpretExit(event)
    if (event.type === 'response') {
      const title = this.requestTitles.get(event.id) as string
      this.requestTitles.delete(event.id)
      const response = toApiResponse(event.response)
      const message = response.status?.message ?? ''
      throwIfRefused(title, [message, ...event.response.warnings].join('\n'))
      if (isServerOutage(message)) throw this.failWithoutResult(title, message)
      return { ...event, response }
    }
    // What the guards deny to a controller, such as the operator of a custom resource, shows only in an Event.
    if (event.type === 'write' && event.resource.kind === 'Event' && event.resource.group === '') {
      const { involvedObject, message = '' } = event.object as Event
      throwIfDependentsRefused(`${involvedObject.kind} ${involvedObject.name}`, message)
    }
    return event
  }

  private interpretExit({ id, output, hadOutage }: CommandExit): RealEvent {
    const { verb, files, helm } = this.commands.get(id) as PreparedCommand
    this.commands.delete(id)
    let { stdout, stderr } = output
    if (helm) stderr = normalizeHelmWarnings(stderr)
    for (const { path, originalPath } of files) stderr = stderr.replaceAll(path, () => originalPath)
    // The rest of the command line may hold a Secret.
    const title = `${helm ? 'helm' : 'kubectl'} ${verb}`
    throwIfRefused(title, stderr)
    if (helm?.isPlan && output.exitCode === 0) stdout = this.acceptPlan(stdout)
    const parse = helm ? parseHelmResult : parseResult
    const result = parse(verb, { ...output, stdout, stderr })
    const unknownFlag = findUnknownFlag(result)
    if (unknownFlag !== undefined)
      throw this.client.fail(`your ${title} has no flag ${unknownFlag}. Install a kubectl that has it.`)
    const outage = findOutage(result, hadOutage)
    if (outage !== undefined) throw this.failWithoutResult(title, outage.status?.message ?? outage.message)
    return { type: 'exit', id, result }
  }

  /**
   * Returns Helm's plan as the test sees it, unless its objects are refused. The plan is the output of the
   * `--dry-run=server` that precedes each installation or upgrade.
   */
  private acceptPlan(plan: string): string {
    const objects = checkHelmPlan(plan, this.options, this.resources)
    const services = objects.filter(({ kind }) => kind === 'Service').map(({ metadata }) => metadata?.name)
    this.checkAmbiguousHosts(objects, services)
    return this.restoreNamespace(plan)
  }

  private failWithoutResult(title: string, cause: string): RealClusterError {
    // After a failed patch, the earlier lines quote the patch, which may hold a Secret.
    const lastLine = cause.split('\n').at(-1)
    return this.client.fail(
      `${title} has no result, because the cluster did not serve it (${lastLine}). Check the cluster and the network, and run the test again.`,
    )
  }
}

/** Leaves out any other members, which might not be cloneable. */
const copyReference = ({ group, version, kind, plural, namespaced }: ResourceReference): ResourceReference => ({
  group,
  version,
  kind,
  plural,
  namespaced,
})
