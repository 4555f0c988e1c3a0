/** The script of a convergence test. It sends the user actions and the reactors' requests whenever its cluster runs. */

import type { Address } from '#actor-model/contract'
import { UsageError } from '#actor-model/options/usage-error'
import { findResourceByKind } from '#api/schema/schema'
import { buildCreateRequest, buildPatchRequest, keyToObjectRequestTarget } from '#client/requests'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import { type ApiObject, objectKey } from '#protocol/objects'
import type { EventQueueItem } from '#runtime/actor-system/actor-system'
import type { Cluster } from '#runtime/cluster/cluster'
import { normalizeClusterState } from '#runtime/testing/search/normalized-state'
import {
  bootTestCluster,
  type ReflectorApiServerChoice,
  SECONDARY_APISERVER,
  startControllerManager,
} from './test-cluster.ts'
import type { ConvergenceTest } from './types.ts'

const TEST_CLIENT_ADDRESS: Address = 'examiner/outside'
/** The interval at which user actions and reactors are polled. */
const POLL_INTERVAL_MS = 50
const PAUSE_MS = 1_000
/** Long enough for the work queue's maximum backoff of 1000 s. */
export const CONVERGENCE_TIMEOUT = '30m'
export const TEST_ADMIN_USER = { name: 'kubernetes-admin', groups: ['system:masters', 'system:authenticated'] }

/** Pods are not admitted without the default ServiceAccount, and its controller may not be running. */
const DEFAULT_SERVICE_ACCOUNT: ApiObject = {
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  metadata: { name: 'default', namespace: 'default' },
}

/** The progress through the test's user actions. */
interface ActionProgress {
  readonly done: number
  readonly readyAt: number
  /** The number of the call in flight, or 0 if there is none. */
  readonly pendingCall: number
  /** True if the last attempt had an unknown result, so the action may already have been applied. */
  readonly isRetry: boolean
}

const getNextPollMs = (nowMs: number): number => (Math.floor(nowMs / POLL_INTERVAL_MS) + 1) * POLL_INTERVAL_MS

export class ConvergenceScript {
  readonly cluster: Cluster
  readonly convergenceTest: ConvergenceTest
  private progress: ActionProgress = { done: 0, readyAt: 0, pendingCall: 0, isRetry: false }
  private lastSentAt = new Map<string, number>()
  private lastRevision = -1
  private lastPolledAt = 0
  private nextPollMs = 0
  private onResponse = (item: EventQueueItem): void => this.handleResponse(item)

  private constructor(cluster: Cluster, convergenceTest: ConvergenceTest) {
    this.cluster = cluster
    this.convergenceTest = convergenceTest
    cluster.system.bindExternal(TEST_CLIENT_ADDRESS, (item) => this.onResponse(item))
  }

  /**
   * Boots the test cluster and creates the initial objects.
   *
   * @throws {UsageError} When an object is rejected.
   */
  static create(convergenceTest: ConvergenceTest, seed?: number): ConvergenceScript {
    const script = new ConvergenceScript(bootTestCluster(convergenceTest, seed), convergenceTest)
    for (const object of [DEFAULT_SERVICE_ACCOUNT, ...(convergenceTest.initialObjects ?? [])])
      script.createInitialObject(object)
    return script.fork()
  }

  fork(): ConvergenceScript {
    const { progress, lastRevision, lastPolledAt, nextPollMs } = this
    const other = new ConvergenceScript(this.cluster.fork(), this.convergenceTest)
    Object.assign(other, { progress, lastRevision, lastPolledAt, lastSentAt: new Map(this.lastSentAt) })
    if (nextPollMs > 0) other.startPolling(nextPollMs)
    return other
  }

  /** Starts the controller, the user actions and the reactors. The cluster's recording begins here. */
  startController(reads: ReflectorApiServerChoice = 'primary'): this {
    const { cluster } = this
    startControllerManager(cluster, this.convergenceTest, reads)
    cluster.history.start()
    this.progress = { ...this.progress, readyAt: cluster.now + PAUSE_MS }
    this.startPolling(getNextPollMs(cluster.now))
    return this
  }

  /** Whether all user actions are done and the expected state is reached. */
  get isConverged(): boolean {
    return (
      this.progress.done === (this.convergenceTest.userActions?.length ?? 0) &&
      this.convergenceTest.isConverged(this.cluster)
    )
  }
  get normalizedState(): readonly string[] {
    return normalizeClusterState(this.cluster, this.convergenceTest.ignoredFields)
  }

  private startPolling(firstMs: number): void {
    const { cluster } = this
    const schedule = (atMs: number): void => {
      this.nextPollMs = atMs
      if (atMs < Infinity) cluster.clock.scheduleObservation(atMs)
    }
    schedule(firstMs)
    cluster.clock.addObserver(() => {
      if (cluster.now >= this.nextPollMs) {
        this.nextPollMs = Infinity
        this.poll()
      }
      const dueMs = this.getPollDueMs()
      if (dueMs < this.nextPollMs) schedule(dueMs)
    })
  }

  /** Skips the polls at which nothing can be sent. */
  private getPollDueMs(): number {
    const { userActions = [], reactors = [] } = this.convergenceTest
    const { now, revision } = this.cluster
    if (this.progress.done < userActions.length) return getNextPollMs(now)
    if (reactors.length === 0) return Infinity
    return revision === this.lastRevision ? this.lastPolledAt + PAUSE_MS : getNextPollMs(now)
  }

  private poll(): void {
    const { cluster } = this
    const { now, revision } = cluster
    this.sendNextAction()
    if (revision === this.lastRevision && now - this.lastPolledAt < PAUSE_MS) return
    this.lastRevision = revision
    this.lastPolledAt = now
    for (const reactor of this.convergenceTest.reactors ?? [])
      for (const request of reactor(cluster)) this.sendReactorRequest(request)
  }

  private sendReactorRequest(request: ApiRequest): void {
    const key = JSON.stringify(request)
    if ((this.lastSentAt.get(key) ?? Number.NEGATIVE_INFINITY) > this.cluster.now - PAUSE_MS) return
    this.lastSentAt.set(key, this.cluster.now)
    this.sendRequest(request)
  }

  private sendNextAction(): void {
    const { done, readyAt, pendingCall } = this.progress
    const action = this.convergenceTest.userActions?.[done]
    if (action === undefined || pendingCall !== 0 || this.cluster.now < readyAt) return
    if (action.when?.(this.cluster) === false) return
    this.progress = { ...this.progress, pendingCall: this.sendRequest(action.request(this.cluster)) }
  }

  private sendRequest(event: ApiRequest): number {
    return this.cluster.system.call(SECONDARY_APISERVER, event, TEST_CLIENT_ADDRESS)
  }

  private handleResponse({ number, event }: EventQueueItem): void {
    const { pendingCall, done, isRetry } = this.progress
    if (number !== pendingCall) return
    const readyAt = this.cluster.now + PAUSE_MS
    const { code = 503, status } = event as Partial<ApiResponse>
    const isDone = code < 300 || (isRetry && (code === 404 || code === 409))
    if (!isDone && code < 500 && code !== 429)
      throw new UsageError(
        `"${this.convergenceTest.userActions?.[done]?.description}" was rejected: ${status?.message}`,
      )
    this.progress = { done: isDone ? done + 1 : done, readyAt, pendingCall: 0, isRetry: !isDone }
  }

  /** Creates an initial object and sets its status. Its owners must already exist. */
  private createInitialObject(manifest: ApiObject): void {
    const { profile } = this.cluster.reader
    const resourceInfo = findResourceByKind(profile, manifest.apiVersion, manifest.kind)
    if (resourceInfo === undefined)
      throw new UsageError(`the API server does not serve kind ${manifest.kind} in ${manifest.apiVersion}`)
    const object = this.withUids(manifest)
    const location = keyToObjectRequestTarget(resourceInfo.name, objectKey(object))
    this.requestOrThrow(buildCreateRequest(TEST_ADMIN_USER, location, object))
    const { status } = object as { readonly status?: unknown }
    if (status !== undefined && resourceInfo.subresources.includes('status'))
      this.requestOrThrow(
        buildPatchRequest(TEST_ADMIN_USER, { ...location, subresource: 'status' }, 'merge', { status }),
      )
  }

  private requestOrThrow(request: ApiRequest): void {
    const responses: ApiResponse[] = []
    this.onResponse = ({ event }) => void responses.push(event as ApiResponse)
    this.sendRequest(request)
    this.cluster.clock.advance(() => responses.length > 0, { every: 'step' })
    const [response] = responses
    if (response === undefined || response.code >= 300)
      throw new UsageError(
        `${request.verb} ${request.resource} ${request.name} was rejected: ${response?.status?.message}`,
      )
    this.cluster.run(100)
  }

  /** Replaces placeholders such as `uid of ReplicaSet web` with the actual UIDs. */
  private withUids(object: ApiObject): ApiObject {
    const text = JSON.stringify(object).replace(
      /uid of ([A-Za-z]+) ([a-z0-9-.]+)/g,
      (_, kind: string, name: string) => {
        const resourceInfo = this.cluster.reader.profile.resources.find((resource) => resource.kind === kind)
        const owner = this.cluster.get(resourceInfo?.name ?? kind).find(({ metadata }) => metadata.name === name)
        if (owner?.metadata.uid === undefined)
          throw new UsageError(`${kind} ${name} must be listed in initialObjects before the objects that reference it`)
        return owner.metadata.uid
      },
    )
    return JSON.parse(text) as ApiObject
  }
}
