/** The kubectl API, `cluster.kubectl`. Each command runs as an actor on the `workstation` host. */

import { findResourceByAlias } from '#api/schema/schema'
import { formatDuration } from '#base/time/duration'
import { isConflict, isNotFound } from '#client/errors'
import type { ObjectReader } from '#cluster-core/queries/object-reader'
import { getControlPlaneEndpoint } from '#cluster-core/topology/topology'
import { getKubectlMachineId } from '#machines/kubectl/commands'
import { toApiFailure, toConnectionFailure } from '#machines/kubectl/output'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import {
  ADMIN_USER,
  type KubectlCommand,
  type KubectlFailure,
  type KubectlFinished,
  type KubectlInput,
  type KubectlTarget,
  kubectlActor,
  type ManifestObject,
} from '#protocol/kubectl'
import type { Pod } from '#protocol/objects'
import { type Address, type CallLostEvent, describeActor } from '#runtime/contract'
import { UsageError } from '#runtime/options/usage-error'
import { type AdminRequest, planCommandRepeat, planRequestRepeat, type RepeatPlan } from './command-effects.ts'
import { CommandRetrier } from './command-retry.ts'
import { explainCommandTimeout } from './command-timeout.ts'
import { KubectlError, type KubectlResult, toFailedResult, toResult } from './kubectl-result.ts'
import type { ObservedCluster } from './readiness.ts'
import { IN_FLIGHT_MS, type LimitOptions, type ResolvedLimit, resolveLimit } from './waiting.ts'

const SHELL_ADDRESS: Address = 'shell/workstation'
const CLIENT_ADDRESS: Address = 'client/workstation'

const toTimeoutFailure = (awaited: string, withinMs: number): KubectlFailure => ({
  reason: 'WaitTimeout',
  message: `error: timed out after ${formatDuration(Math.round(withinMs))} waiting for ${awaited}; set the option "within" to wait longer`,
})

/**
 * Runs simulated kubectl commands. A command advances virtual time until it exits and throws `KubectlError` if it
 * fails. Objects are written `type/name`, such as `deployment/web`; the namespace defaults to `default`.
 *
 * Every command takes `within`, by default `'10m'`, after which it fails with the reason `WaitTimeout`. Until then, one
 * that fails only because of a random fault is retried every five seconds.
 */
export class Kubectl {
  /** @internal */
  readonly retrier: CommandRetrier
  private readonly cluster: ObservedCluster
  private readonly results = new Map<number, KubectlResult>()
  private count: number

  /** @internal */
  constructor(cluster: ObservedCluster, count = 0) {
    this.cluster = cluster
    this.retrier = new CommandRetrier(cluster)
    this.count = count
    cluster.system.bindExternal(SHELL_ADDRESS, ({ from, event }) => {
      this.results.set(Number(from.slice(from.lastIndexOf('/') + 1)), toResult(event as KubectlFinished))
    })
  }

  /**
   * The number of commands started. A fork continues from it, so that actor addresses stay unique.
   *
   * @internal
   */
  get commandCount(): number {
    return this.count
  }

  /** Runs a client-side `kubectl apply` in the given order. `Cluster.apply` also handles CRDs, hooks and large objects. */
  apply(objects: readonly ManifestObject[], limit?: LimitOptions): KubectlResult {
    return this.run({ command: 'apply', objects: requireManifestObjects(objects) }, limit)
  }
  /** Runs `kubectl create` on objects returned by `Cluster.read`. */
  create(objects: readonly ManifestObject[], limit?: LimitOptions): KubectlResult {
    return this.run({ command: 'create', objects: requireManifestObjects(objects) }, limit)
  }
  /** Runs `kubectl delete`. Unless `wait` is false, it waits until the object is gone or replaced by one of its name. */
  delete(object: string, { namespace, wait = true, gracePeriodSeconds, ...limit }: DeleteOptions = {}): KubectlResult {
    const grace = gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }
    return this.run({ command: 'delete', ...this.parseObjectReference(object, namespace), wait, ...grace }, limit)
  }
  /** Runs `kubectl scale`. It does not wait for the pods. */
  scale(object: string, replicas: number, { namespace, ...limit }: CommandOptions = {}): KubectlResult {
    return this.run({ command: 'scale', ...this.parseObjectReference(object, namespace), replicas }, limit)
  }
  /**
   * Runs `kubectl set image`.
   *
   * @param images Images by container name, such as `{ web: 'nginx:1.27' }`.
   */
  setImage(
    object: string,
    images: Readonly<Record<string, string>>,
    { namespace, ...limit }: CommandOptions = {},
  ): KubectlResult {
    return this.run({ command: 'set image', ...this.parseObjectReference(object, namespace), images }, limit)
  }
  /** Runs `kubectl annotate --overwrite`. A `null` value removes the annotation. */
  annotate(
    object: string,
    annotations: Readonly<Record<string, string | null>>,
    { namespace, ...limit }: CommandOptions = {},
  ): KubectlResult {
    return this.run({ command: 'annotate', ...this.parseObjectReference(object, namespace), annotations }, limit)
  }
  /** Runs `kubectl rollout status`, which waits for the rollout to finish. */
  rolloutStatus(object: string, { namespace, ...limit }: CommandOptions = {}): KubectlResult {
    this.cluster.clock.checkedWaits++
    return this.run({ command: 'rollout status', ...this.parseObjectReference(object, namespace) }, limit)
  }
  /** Runs `kubectl rollout undo`, by default to the previous revision. */
  rolloutUndo(
    object: string,
    { namespace, toRevision, ...limit }: CommandOptions & { toRevision?: number } = {},
  ): KubectlResult {
    const revision = toRevision === undefined ? {} : { toRevision }
    return this.run({ command: 'rollout undo', ...this.parseObjectReference(object, namespace), ...revision }, limit)
  }
  /** Runs `kubectl rollout restart`. */
  rolloutRestart(object: string, { namespace, ...limit }: CommandOptions = {}): KubectlResult {
    return this.run({ command: 'rollout restart', ...this.parseObjectReference(object, namespace) }, limit)
  }
  /**
   * Runs `kubectl patch`. The default type is a strategic merge patch; custom resources need `merge` or `json`.
   *
   * @example
   * kubectl.patch('deployment/web', { spec: { paused: true } })
   */
  patch(
    object: string,
    patch: object,
    { namespace, type = 'strategic', subresource, ...limit }: PatchOptions = {},
  ): KubectlResult {
    const target = { ...this.parseObjectReference(object, namespace), ...(subresource && { subresource }) }
    this.request({ ...target, verb: 'patch', patchType: type, body: patch }, limit)
    return { code: 0, lines: [`${object} patched`] }
  }
  /** Runs `kubectl label --overwrite`. A `null` value removes the label. */
  label(object: string, labels: Readonly<Record<string, string | null>>, options: CommandOptions = {}): KubectlResult {
    return this.patch(object, { metadata: { labels } }, { ...options, type: 'merge' })
  }
  /**
   * Sends one API request and waits for its response.
   *
   * @throws {KubectlError} When the response is an error, or none arrives in time.
   */
  request(request: Omit<ApiRequest, 'type' | 'user'>, limit?: LimitOptions): ApiResponse {
    return this.sendWithRetries(
      request,
      planRequestRepeat,
      this.requestOnce.bind(this),
      resolveLimit(`kubectl ${request.verb}`, limit),
    )
  }
  /**
   * Like `request`, but never retries.
   *
   * @internal
   */
  requestOnce(request: AdminRequest, withinMs: number): ApiResponse {
    const { system, clock, options } = this.cluster
    const replies = new Map<number, ApiResponse | CallLostEvent>()
    system.bindExternal(CLIENT_ADDRESS, ({ number, event }) => replies.set(number, event as ApiResponse))
    const event = { type: 'api.request', user: ADMIN_USER, ...JSON.parse(JSON.stringify(request)) }
    const id = system.call(getControlPlaneEndpoint(options), event, CLIENT_ADDRESS)
    clock.advance(() => replies.has(id), { withinMs, every: 'step' })
    const reply = replies.get(id)
    if (reply?.type === 'api.response' && reply.code < 300) return reply
    if (reply === undefined) system.operate({ op: 'closeChannel', number: id, from: CLIENT_ADDRESS })
    const failure =
      reply === undefined
        ? toTimeoutFailure(request.subresource === 'exec' ? 'the command to exit' : 'a response', withinMs)
        : reply.type === 'call.lost'
          ? toConnectionFailure(reply)
          : toApiFailure(reply)
    throw new KubectlError({ command: request.subresource ?? request.verb }, toFailedResult(failure))
  }
  /** Marks a node as unschedulable. */
  cordon(node: string, limit?: LimitOptions): KubectlResult {
    return this.run({ command: 'cordon', node }, limit)
  }
  /** Marks a node as schedulable. */
  uncordon(node: string, limit?: LimitOptions): KubectlResult {
    return this.run({ command: 'uncordon', node }, limit)
  }
  /** Runs `kubectl drain`: cordons the node, evicts its pods and waits until they are gone. */
  drain(node: string, limit?: LimitOptions): KubectlResult {
    const result = this.run({ command: 'drain', node }, limit)
    // The wait checks the command's own effect, so it counts as coming after it.
    this.cluster.clock.checkedWaits++
    return result
  }

  /**
   * Runs a command until it exits.
   *
   * @throws {KubectlError} When the exit code is not 0.
   */
  run(command: KubectlCommand, limit?: LimitOptions): KubectlResult {
    return this.sendWithRetries(
      command,
      planCommandRepeat,
      this.runOnce.bind(this),
      resolveLimit(`kubectl ${command.command}`, limit),
    )
  }

  /** Runs a command and returns its result, whatever the exit code. */
  attempt(command: KubectlCommand, limit?: LimitOptions): KubectlResult {
    try {
      return this.run(command, limit)
    } catch (error) {
      if (error instanceof KubectlError) return error.result
      throw error
    }
  }

  /** Repeats a write only if it has not taken effect. */
  private sendWithRetries<C, R>(
    command: C,
    createPlan: (reader: ObjectReader, command: C) => RepeatPlan<C, R>,
    send: (command: C, withinMs: number) => R,
    limit: ResolvedLimit,
  ): R {
    const { reader, clock } = this.cluster
    let plan: RepeatPlan<C, R> | undefined
    const attempt = (withinMs: number, isRepeat: boolean): R => {
      if (!isRepeat || plan?.hasTakenEffect === undefined) return send(command, withinMs)
      // A write that timed out can still be committed when etcd returns, so a read must succeed first.
      this.requestOnce({ verb: 'get', resource: 'namespaces', name: 'default' }, withinMs)
      clock.run(IN_FLIGHT_MS)
      if (plan.hasTakenEffect()) return plan.toRecovered()
      try {
        return send(plan.toRepeat?.() ?? command, withinMs)
      } catch (error) {
        // A terminating object can disappear, or be replaced, just before the repeat arrives.
        if ((isNotFound(error) || isConflict(error)) && plan.hasTakenEffect()) return plan.toRecovered()
        throw error
      }
    }
    return this.retrier.run(attempt, limit, () => {
      plan = createPlan(reader, command)
    })
  }

  private runOnce(command: KubectlCommand, withinMs: number): KubectlResult {
    const commandId = this.start(command)
    this.cluster.clock.advance(() => this.results.has(commandId), { withinMs, every: 'step' })
    const result = this.getResult(commandId) ?? this.interrupt(commandId, command, withinMs)
    if (result.code !== 0) throw new KubectlError(command, result)
    return result
  }

  /**
   * Starts a command without waiting for it. Returns an id for `getResult`.
   *
   * @internal
   */
  start(command: KubectlCommand): number {
    const commandId = ++this.count
    const input: KubectlInput = {
      apiserver: getControlPlaneEndpoint(this.cluster.options),
      user: ADMIN_USER,
      command,
      notify: SHELL_ADDRESS,
    }
    this.cluster.system.operate({
      op: 'spawn',
      ...describeActor(kubectlActor.at('workstation', commandId), getKubectlMachineId(command), input),
    })
    return commandId
  }
  /**
   * Returns the result of a command started with `start`, or undefined while it is running.
   *
   * @internal
   */
  getResult(commandId: number): KubectlResult | undefined {
    return this.results.get(commandId)
  }

  /**
   * Ends a command that has reached its limit, so that it acts no more. The result says what it was waiting for.
   *
   * @internal
   */
  interrupt(commandId: number, command: KubectlCommand, withinMs: number): KubectlResult {
    const { cluster } = this
    const process = kubectlActor.at('workstation', commandId)
    const { lines = [], remainingPods } = (cluster.system.snapshot(process)?.context ?? {}) as CommandProgress
    cluster.system.operate({ op: 'stop', process })
    const failure = toTimeoutFailure(describeGoal(command), withinMs)
    return {
      // A drain repeats its lines every five seconds.
      ...toResult({ code: 1, lines: [...new Set(lines), failure.message], failures: [failure] }),
      details: explainCommandTimeout(cluster, command, remainingPods),
    }
  }

  private parseObjectReference(object: string, namespace = 'default'): KubectlTarget {
    const [resourceType = '', name = ''] = object.split('/')
    const resourceInfo = findResourceByAlias(this.cluster.reader.profile, resourceType)
    if (resourceInfo === undefined || name === '')
      throw new UsageError(`invalid object reference "${object}"; use for example deployment/web`)
    return { resource: resourceInfo.name, name, ...(resourceInfo.namespaced ? { namespace } : {}) }
  }
}

function requireManifestObjects(objects: readonly ManifestObject[]): readonly ManifestObject[] {
  if (Array.isArray(objects) && objects.every((each) => each?.resource && each.object)) return objects
  throw new UsageError('kubectl.apply and kubectl.create take the result of cluster.read(manifests)')
}

function describeGoal(command: KubectlCommand): string {
  if (command.command === 'delete') return `the deletion of ${command.resource}/${command.name}`
  if (command.command === 'rollout status') return `the rollout of ${command.resource}/${command.name}`
  return command.command === 'drain' ? `the pods to leave ${command.node}` : 'a response'
}

/** The part of a command's context that explains a timeout. */
interface CommandProgress {
  readonly lines?: readonly string[]
  readonly remainingPods?: readonly Pod[]
}
interface CommandOptions extends LimitOptions {
  readonly namespace?: string
}
interface DeleteOptions extends CommandOptions {
  readonly wait?: boolean
  readonly gracePeriodSeconds?: number
}
interface PatchOptions extends CommandOptions {
  readonly type?: 'strategic' | 'merge' | 'json'
  readonly subresource?: 'status' | 'scale' | 'resize'
}
