/** Passes the commands and requests of a `KubectlRunner` to the real kubectl and API server. */
import { findResourceByAlias, type ResourceInfo } from '#api/schema/schema'
import { type ParsedCommandLine, parseCommandLine } from '#machines/kubectl/command-line'
import { appendOutput, NO_OUTPUT } from '#machines/kubectl/output'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import {
  ADMIN_USER,
  type KubectlCommand,
  type KubectlCommandLine,
  type KubectlFailure,
  type KubectlOutput,
  type KubectlTarget,
  type ManifestObject,
} from '#protocol/kubectl'
import type { ApiObject, Pod } from '#protocol/objects'
import type { ExternalOperation } from '#runtime/actor-system/actor-system'
import type { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import { createCommandLine } from '../commands/kubectl-line.ts'
import { type KubectlResult, toResult } from '../commands/kubectl-result.ts'
import { toCallOperation, toStartOperation } from '../commands/simulated-kubectl.ts'
import type { CommandContext, KubectlTransport } from '../commands/transport.ts'
import { RealClusterError } from '../real-connection/connection.ts'
import type { RealSession } from '../real-connection/session.ts'
import type { ClusterClock } from '../time/clock.ts'
import type { ObservedControlPlane } from '../waits/status-freshness.ts'

const INTERRUPT_TIMEOUT_MS = 60_000

interface Execution {
  /** The command, or the wait that it amounts to, which explains a timeout. */
  command: KubectlCommand
  follows?: CommandContext['follows']
  output: KubectlOutput
  exitCode: number
  isStopped: boolean
  /** Undefined while no process is running. */
  interrupt?: (() => void) | undefined
}

export class RealKubectl implements KubectlTransport {
  readonly results = new Map<number, KubectlResult>()
  private readonly cluster: ObservedControlPlane
  private readonly session: RealSession
  private readonly reader: ObjectReader
  private readonly clock: ClusterClock
  private readonly executions = new Map<number, Execution>()

  constructor(session: RealSession, cluster: ObservedControlPlane) {
    this.session = session
    this.cluster = cluster
    this.reader = cluster.reader
    this.clock = cluster.clock
  }

  start(commandId: number, command: KubectlCommand, awaitsRetry: boolean): void {
    this.announce(toStartOperation(this.cluster, commandId, command, awaitsRetry))
    const execution: Execution = { command, output: NO_OUTPUT, exitCode: 0, isStopped: false }
    this.executions.set(commandId, execution)
    const finish = (): void =>
      void this.results.set(commandId, toResult({ ...execution.output, exitCode: execution.exitCode }))
    if (command.command === 'line') return this.startLine(execution, command, finish)
    if (command.command !== 'apply') return this.session.refuse(`kubectl ${command.command}`)
    for (const { object } of command.objects) this.watchAhead(this.requireServed(object))
    this.apply(execution, command.objects, 0, finish)
  }

  inspect(commandId: number): CommandContext {
    const { command, output, follows } = this.executions.get(commandId) as Execution
    return { command, output, step: undefined, ...(follows && { follows }) }
  }

  findFollowing(commandId: number): CommandContext['follows'] {
    return this.inspect(commandId).follows
  }

  stop(commandId: number): CommandContext {
    const execution = this.executions.get(commandId) as Execution
    // The interruption may be why the command has reached its limit, or has gone quiet.
    if (!this.session.isConnected) this.session.confirmConnection()
    execution.isStopped = true
    execution.interrupt?.()
    if (!this.clock.advance(() => execution.interrupt === undefined, { withinMs: INTERRUPT_TIMEOUT_MS }))
      this.session.fail(new RealClusterError('kubectl did not end when it was interrupted; check the connection'))
    return this.inspect(commandId)
  }

  request(request: ApiRequest, withinMs: number): ApiResponse | undefined {
    this.announce(toCallOperation(this.cluster, request))
    if (request.user !== ADMIN_USER) this.session.refuse('a request as another user')
    const resource = this.reader.resolve(request.resource)
    if (request.verb.startsWith('delete')) this.watchAhead(resource)
    return this.session.request(resource, request, withinMs)
  }

  // A real kubectl exits when it fails, so nothing can be resumed or recovered.
  findProgress = (): undefined => undefined
  resume = (): undefined => undefined
  planRepeat = (): undefined => undefined

  /** Lets a test complete its stability windows before an operation that the actor system does not perform. */
  private announce(operation: ExternalOperation): void {
    this.clock.catchUp()
    this.cluster.system.observers.beforeOperation.emit(operation)
  }

  /** Without a watch, an object that is deleted before the test's first query would seem never to have existed. */
  private watchAhead(resource: ResourceInfo): void {
    if (resource.namespaced && resource.verbs.includes('watch')) this.reader.mirror?.prepareRead(resource)
  }

  private requireServed({ apiVersion = '', kind }: ApiObject): ResourceInfo {
    const group = apiVersion.split('/').at(-2) ?? ''
    const resource = this.reader.profile.resources.find((each) => each.group === group && each.kind === kind)
    if (resource !== undefined) return resource
    const message = `the cluster does not serve ${kind} of ${group}; install its CustomResourceDefinition before the test`
    return this.session.fail(new RealClusterError(message))
  }

  private startLine(execution: Execution, line: KubectlCommandLine, onExit: () => void): void {
    const parsed = parseCommandLine(line.argv)
    const { name, flags } = parsed
    const target = this.findTarget(parsed)
    if (name === 'delete' && target) this.watchAhead(this.reader.resolve(target.resource))
    if (name === 'delete' && target?.name) execution.command = { command: 'wait', ...target, until: { for: 'delete' } }
    if (name === 'rollout status' && target?.name)
      execution.command = { command: 'wait', ...target, until: { for: 'rollout' } }
    if (name === 'get' && (flags.watch || flags.watchOnly)) execution.follows = 'untilQuiet'
    if (flags.follow) execution.follows = this.runsToCompletion(target) ? 'untilExit' : 'untilQuiet'
    this.run(execution, line, onExit)
  }

  /** Returns the first object that a command line names. The name is empty if it gives only a type. */
  private findTarget({ name: verb, operands }: ParsedCommandLine): KubectlTarget | undefined {
    const words = operands.flatMap((operand) => operand.split('/'))
    if (verb === 'logs' && !operands[0]?.includes('/')) words.unshift('pods')
    const [type = '', name = ''] = words
    const resource = findResourceByAlias(this.reader.profile, type)
    if (resource === undefined) return undefined
    return { resource: resource.name, name, ...(resource.namespaced && { namespace: this.session.namespace }) }
  }

  private runsToCompletion(target: KubectlTarget | undefined): boolean {
    if (target?.resource !== 'pods') return target?.resource === 'jobs.batch'
    const pod = this.reader.find('pods', target.name, target.namespace) as Pod | undefined
    return pod !== undefined && pod.spec.restartPolicy !== 'Always'
  }

  /** Applies the objects from the index `from`, in order. Those for server-side apply need commands of their own. */
  private apply(execution: Execution, manifests: readonly ManifestObject[], from: number, onExit: () => void): void {
    if (from === manifests.length) return onExit()
    const serverSide = manifests[from]?.serverSide
    let to = from + 1
    while (to < manifests.length && manifests[to]?.serverSide === serverSide) to++
    const items = manifests.slice(from, to).map(({ object }) => object)
    const stdin = JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
    const line = createCommandLine(['apply', '-f', '-', ...(serverSide ? ['--server-side'] : [])], stdin)
    const applyRest = (): void => this.apply(execution, manifests, to, onExit)
    this.run(execution, line, applyRest, (result) => attributeFailures(result, items, from))
  }

  private run(
    execution: Execution,
    line: KubectlCommandLine,
    onExit: () => void,
    listFailures = (result: KubectlResult): readonly KubectlFailure[] => result.failures ?? [],
  ): void {
    const append = (output: Partial<KubectlOutput>): void => {
      execution.output = appendOutput(execution, output).output
    }
    execution.interrupt = this.session.start(line, {
      onLine: execution.follows && ((text) => append({ stdout: `${text}\n` })),
      onExit(result) {
        execution.interrupt = undefined
        append({ stdout: execution.follows ? '' : result.stdout, stderr: result.stderr, warnings: result.warnings })
        if (execution.isStopped) return
        append({ failures: listFailures(result) })
        execution.exitCode ||= result.exitCode
        onExit()
      },
    })
  }
}

/** kubectl prints a line such as `deployment.apps/web created` for each object that it applies, and then the errors. */
function attributeFailures({ stdout, failures = [] }: KubectlResult, objects: readonly ApiObject[], offset: number) {
  const applied = new Set(stdout.split('\n').map((line) => line.replace(/^([^./]+)[^/]*(\/\S+).*/, '$1$2')))
  const rejected = objects.filter(({ kind = '', metadata }) => !applied.has(`${kind.toLowerCase()}/${metadata.name}`))
  return failures.map((failure, index): KubectlFailure => {
    const named = rejected.find(({ metadata }) => failure.message.includes(`"${metadata.name}"`))
    const object = failures.length === rejected.length ? rejected[index] : (named ?? rejected[0])
    return { ...failure, objectIndex: offset + (object === undefined ? 0 : objects.indexOf(object)) }
  })
}
