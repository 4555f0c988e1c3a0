/** The kubectl API, `cluster.kubectl`. Each command runs as an actor on the `workstation` host. */

import { type ApiProfile, findResourceByAlias } from '#api/schema/schema'
import { isUnavailable } from '#client/errors'
import { getKubectlMachineId } from '#machines/kubectl/commands'
import { REQUEST_TIMEOUT_FAILURE, toApiFailure, toConnectionFailure } from '#machines/kubectl/output'
import type { ApiRequest, ApiResponse, ApiServerAddress, Status } from '#protocol/api'
import {
  type KubectlCommand,
  type KubectlFailure,
  type KubectlFinished,
  type KubectlInput,
  type KubectlTarget,
  kubectlActor,
  type ManifestObject,
} from '#protocol/kubectl'
import type { ActorSystem } from '#runtime/actor-system'
import { type Address, type CallLostEvent, describeActor } from '#runtime/contract'
import { type Duration, toMilliseconds } from '#runtime/options/duration'
import { UsageError } from '#runtime/options/usage-error'
import type { ClusterClock } from './clock.ts'

/** The exit code and output of a kubectl command. The other fields are absent on success. */
export interface KubectlResult {
  readonly code: number
  readonly lines: readonly string[]
  /** Every error, in order. `apply` and `create` continue after a rejected object, so they can have several. */
  readonly failures?: readonly KubectlFailure[]
  /** The reason of the first error that a retry cannot resolve, or else of the first error. */
  readonly reason?: KubectlFailure['reason']
  /** The API Status of that error, if the server responded. */
  readonly status?: Status
}

const selectMainFailure = (failures: readonly KubectlFailure[] = []): KubectlFailure | undefined =>
  failures.find((failure) => !isUnavailable(failure)) ?? failures[0]

function toResult({ code, lines, failures }: Omit<KubectlFinished, 'type'>): KubectlResult {
  if (code === 0) return { code, lines }
  const all = failures ?? [{ reason: 'CommandFailed', message: lines.at(-1) ?? '' }]
  const { reason = 'CommandFailed', status } = selectMainFailure(all) ?? {}
  return { code, lines, failures: all, reason, ...(status && { status }) }
}

/** The result of a command that ended with one error. */
export const toFailedResult = (failure: KubectlFailure): KubectlResult =>
  toResult({ code: 1, lines: [failure.message], failures: [failure] })

/**
 * Thrown when a kubectl command exits with a non-zero code. Use `Kubectl.attempt` when a failure is expected.
 * Classify it with `isNotFound`, `isConflict`, `isUnavailable` and the like, not by its message.
 */
export class KubectlError extends Error {
  override name = 'KubectlError'
  readonly result: KubectlResult
  /** The reason of `status`, such as `NotFound`, or why there is none, such as `ConnectionRefused`. */
  readonly reason: KubectlFailure['reason']
  /** The API server's Status, with `code`, `reason` and `details.causes`, if it responded with an error. */
  readonly status: Status | undefined
  /** The entry of `result.failures` that `reason` and `status` come from. */
  declare readonly cause: KubectlFailure | undefined

  constructor(command: { readonly command: string }, result: KubectlResult) {
    const message = `kubectl ${command.command} ended with ${result.code}: ${result.lines.join('\n')}`
    super(message, { cause: selectMainFailure(result.failures) })
    this.result = result
    this.reason = result.reason ?? 'CommandFailed'
    this.status = result.status
  }
}

export const ADMIN_USER = { name: 'kubernetes-admin', groups: ['system:masters', 'system:authenticated'] }
const SHELL_ADDRESS: Address = 'shell/workstation'
const CLIENT_ADDRESS: Address = 'client/workstation'
/** Long enough for a slow `exec`, which has no timeout of its own. */
const REQUEST_LIMIT_MS = 3_600_000

/**
 * Runs simulated kubectl commands. A command advances virtual time until it exits and throws `KubectlError` if it
 * fails. Objects are written `type/name`, such as `deployment/web`; the namespace defaults to `default`.
 */
export class Kubectl {
  private readonly system: ActorSystem
  private readonly apiserver: ApiServerAddress
  private readonly profile: () => ApiProfile
  private readonly results = new Map<number, KubectlResult>()
  private readonly clock: ClusterClock
  private count: number

  /**
   * @param apiserver The control plane endpoint.
   * @param profile Returns the resources that the API currently serves.
   * @internal
   */
  constructor(
    system: ActorSystem,
    apiserver: ApiServerAddress,
    profile: () => ApiProfile,
    clock: ClusterClock,
    count = 0,
  ) {
    this.system = system
    this.apiserver = apiserver
    this.profile = profile
    this.clock = clock
    this.count = count
    system.bindExternal(SHELL_ADDRESS, ({ from, event }) => {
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
  apply(objects: readonly ManifestObject[]): KubectlResult {
    return this.run({ command: 'apply', objects })
  }
  /** Runs `kubectl create` on objects returned by `Cluster.read`. */
  create(objects: readonly ManifestObject[]): KubectlResult {
    return this.run({ command: 'create', objects })
  }
  /** Runs `kubectl delete`. Waits until the object is gone, unless `wait` is false. */
  delete(
    object: string,
    { namespace = 'default', wait = true, gracePeriodSeconds }: DeleteOptions = {},
  ): KubectlResult {
    const grace = gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }
    return this.run({ command: 'delete', ...this.parseObjectReference(object, namespace), wait, ...grace })
  }
  /** Runs `kubectl scale`. It does not wait for the pods. */
  scale(object: string, replicas: number, { namespace = 'default' }: NamespaceOption = {}): KubectlResult {
    return this.run({ command: 'scale', ...this.parseObjectReference(object, namespace), replicas })
  }
  /**
   * Runs `kubectl set image`.
   *
   * @param images Images by container name, such as `{ web: 'nginx:1.27' }`.
   */
  setImage(
    object: string,
    images: Readonly<Record<string, string>>,
    { namespace = 'default' }: NamespaceOption = {},
  ): KubectlResult {
    return this.run({ command: 'set image', ...this.parseObjectReference(object, namespace), images })
  }
  /** Runs `kubectl annotate --overwrite`. A `null` value removes the annotation. */
  annotate(
    object: string,
    annotations: Readonly<Record<string, string | null>>,
    { namespace = 'default' }: NamespaceOption = {},
  ): KubectlResult {
    return this.run({ command: 'annotate', ...this.parseObjectReference(object, namespace), annotations })
  }
  /** Runs `kubectl rollout status`, which waits for the rollout to finish. `timeout` is a Go duration. */
  rolloutStatus(
    object: string,
    { namespace = 'default', timeout }: NamespaceOption & { timeout?: Duration } = {},
  ): KubectlResult {
    const timeoutMs = timeout === undefined ? {} : { timeoutMs: toMilliseconds(timeout) }
    this.clock.checkedWaits++
    return this.run({ command: 'rollout status', ...this.parseObjectReference(object, namespace), ...timeoutMs })
  }
  /** Runs `kubectl rollout undo`, by default to the previous revision. */
  rolloutUndo(
    object: string,
    { namespace = 'default', toRevision }: NamespaceOption & { toRevision?: number } = {},
  ): KubectlResult {
    const revision = toRevision === undefined ? {} : { toRevision }
    return this.run({ command: 'rollout undo', ...this.parseObjectReference(object, namespace), ...revision })
  }
  /** Runs `kubectl rollout restart`. */
  rolloutRestart(object: string, { namespace = 'default' }: NamespaceOption = {}): KubectlResult {
    return this.run({ command: 'rollout restart', ...this.parseObjectReference(object, namespace) })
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
    {
      namespace = 'default',
      type = 'strategic',
      ...rest
    }: NamespaceOption & { type?: 'strategic' | 'merge' | 'json'; subresource?: 'status' | 'scale' | 'resize' } = {},
  ): KubectlResult {
    this.request({
      ...this.parseObjectReference(object, namespace),
      ...rest,
      verb: 'patch',
      patchType: type,
      body: patch,
    })
    return { code: 0, lines: [`${object} patched`] }
  }
  /** Runs `kubectl label --overwrite`. A `null` value removes the label. */
  label(object: string, labels: Readonly<Record<string, string | null>>, options: NamespaceOption = {}): KubectlResult {
    return this.patch(object, { metadata: { labels } }, { ...options, type: 'merge' })
  }
  /**
   * Sends one API request and waits for its response.
   *
   * @throws {KubectlError} When the response is an error, or none arrives within an hour of virtual time.
   */
  request(request: Omit<ApiRequest, 'type' | 'user'>): ApiResponse {
    const { system } = this
    const replies = new Map<number, ApiResponse | CallLostEvent>()
    system.bindExternal(CLIENT_ADDRESS, ({ number, event }) => replies.set(number, event as ApiResponse))
    const event = { type: 'api.request', user: ADMIN_USER, ...JSON.parse(JSON.stringify(request)) }
    const id = system.call(this.apiserver, event, CLIENT_ADDRESS)
    this.clock.advance(() => replies.has(id), { withinMs: REQUEST_LIMIT_MS, every: 'step' })
    const reply = replies.get(id)
    if (reply?.type === 'api.response' && reply.code < 300) return reply
    const failure =
      reply === undefined
        ? REQUEST_TIMEOUT_FAILURE
        : reply.type === 'call.lost'
          ? toConnectionFailure(reply)
          : toApiFailure(reply)
    throw new KubectlError({ command: request.subresource ?? request.verb }, toFailedResult(failure))
  }
  /** Marks a node as unschedulable. */
  cordon(node: string): KubectlResult {
    return this.run({ command: 'cordon', node })
  }
  /** Marks a node as schedulable. */
  uncordon(node: string): KubectlResult {
    return this.run({ command: 'uncordon', node })
  }
  /** Runs `kubectl drain`: cordons the node and evicts its pods. `timeout` is a Go duration. */
  drain(node: string, { timeout }: { timeout?: Duration } = {}): KubectlResult {
    const timeoutMs = timeout === undefined ? {} : { timeoutMs: toMilliseconds(timeout) }
    const result = this.run({ command: 'drain', node, ...timeoutMs })
    // The wait checks the command's own effect, so it counts as coming after it.
    this.clock.checkedWaits++
    return result
  }

  /**
   * Runs a command until it exits.
   *
   * @throws {KubectlError} When the exit code is not 0.
   */
  run(command: KubectlCommand): KubectlResult {
    const result = this.attempt(command)
    if (result.code !== 0) throw new KubectlError(command, result)
    return result
  }

  /**
   * Runs a command and returns its result, whatever the exit code.
   *
   * @throws {Error} When the event queue empties before the command exits.
   */
  attempt(command: KubectlCommand): KubectlResult {
    const commandId = this.start(command)
    this.clock.advance(() => this.results.has(commandId), { every: 'step' })
    const result = this.results.get(commandId)
    if (result === undefined) throw new Error(`kubectl ${command.command} cannot finish: the event queue is empty`)
    return result
  }

  /**
   * Starts a command without waiting for it. Returns an id for `getResult`.
   *
   * @internal
   */
  start(command: KubectlCommand): number {
    const commandId = ++this.count
    const input: KubectlInput = { apiserver: this.apiserver, user: ADMIN_USER, command, notify: SHELL_ADDRESS }
    this.system.operate({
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

  private parseObjectReference(object: string, namespace: string): KubectlTarget {
    const [resourceType = '', name = ''] = object.split('/')
    const resourceInfo = findResourceByAlias(this.profile(), resourceType)
    if (resourceInfo === undefined || name === '')
      throw new UsageError(`invalid object reference "${object}"; use for example deployment/web`)
    return { resource: resourceInfo.name, name, ...(resourceInfo.namespaced ? { namespace } : {}) }
  }
}

interface NamespaceOption {
  readonly namespace?: string
}
interface DeleteOptions extends NamespaceOption {
  readonly wait?: boolean
  readonly gracePeriodSeconds?: number
}
