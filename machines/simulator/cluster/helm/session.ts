/** What the verbs of Helm share: the client, the stored revisions, hooks and waits. */
import { formatDuration } from '#base/time/duration'
import { formatRfc3339 } from '#base/time/time'
import { notifyStorageWriteListeners } from '#control-plane/kube-apiserver/storage/write-listeners'
import type { HookEvent } from '#manifests/hooks'
import { readUnvalidatedManifests } from '#manifests/manifests'
import { listGeneratedSecrets } from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { type Duration, toMilliseconds } from '#runtime/options/duration'
import type { WaitTarget } from '../checked-waits.ts'
import { hasRecentRandomFault, RETRY_INTERVAL_MS } from '../command-retry.ts'
import { Deadline } from '../default-limits.ts'
import {
  findLive,
  findStandInStatus,
  HELM_TIMEOUT,
  HookFailedError,
  type HookRunner,
  type InstallStep,
  type InstallTarget,
  planHooks,
  reconcilePlaceholder,
} from '../install.ts'
import { describeBlockers } from '../readiness.ts'
import { catchReleaseError, HelmClient, ReleaseError } from './client.ts'
import type { HelmCommand, WaitStrategy } from './command-line.ts'
import type { HelmCluster, HelmProgram } from './program.ts'
import { computeStatus, type ObjectStatus } from './readiness.ts'
import { type Release, type ReleaseHook, ReleaseStorage } from './storage.ts'

/** The part of `Cluster` that Helm needs. */
export type HelmTarget = WaitTarget & InstallTarget & HelmCluster

/** Helm 3 polls, and Helm 4 watches. */
const WAIT_INTERVALS = { legacy: 2_000, watcher: 'observation' } as const

/** A fault without an end would otherwise make a hook repeat forever. */
const MAX_REPEAT_DELAY_MS = 320_000

export class HelmSession {
  readonly cluster: HelmTarget
  readonly program: HelmProgram
  readonly command: HelmCommand
  readonly major: 3 | 4
  readonly client: HelmClient
  readonly storage: ReleaseStorage
  /** The Secrets of the manifests so far, whose values an error must not show. */
  readonly secrets: ApiObject[] = []
  private readonly timeout: Duration

  /** @param title The redacted command line. */
  constructor(cluster: HelmTarget, program: HelmProgram, command: HelmCommand, title: string) {
    this.cluster = cluster
    this.program = program
    this.command = command
    this.major = program.getMajorVersion()
    this.client = new HelmClient(cluster, title, this.major)
    this.storage = new ReleaseStorage(this.client, program, command.release, command.namespace)
    this.timeout = HELM_TIMEOUT
    if (command.timeoutMs !== undefined) this.timeout = formatDuration(command.timeoutMs) as Duration
  }

  /** The virtual time, in the format of a release. */
  get timestamp(): string {
    return formatRfc3339(this.cluster.options.epochMs + this.cluster.clock.now)
  }

  isServerSide(release: Release): boolean {
    return this.major === 4 && release.apply_method === 'ssa'
  }

  parse(text: string): ManifestObject[] {
    const manifests = readUnvalidatedManifests(text, this.cluster.profile, this.command.namespace)
    for (const { object } of manifests.filter(({ resource }) => resource === 'secrets')) {
      this.secrets.push(object)
      notifyStorageWriteListeners(object)
    }
    return manifests
  }

  /**
   * Returns the objects of a revision, without its hooks, in the order in which Helm installs them.
   *
   * @throws {ReleaseError} When the cluster does not serve one of their kinds.
   */
  listObjects(release: Release): ManifestObject[] {
    const manifests = this.parse(release.manifest ?? '')
    for (const { object } of manifests) this.client.resolve(object)
    return manifests
  }

  runSteps(steps: Iterable<InstallStep>): void {
    for (const { until, withinMs } of steps) this.createDeadline(withinMs).advance(until, { every: 'step' })
  }

  /** Runs the hooks of an event, and notes in `release` how each has ended. */
  runHooks(release: Release, event: HookEvent, isServerSide = this.isServerSide(release)): void {
    if (this.command.noHooks) return
    const records = new Map<LocatedManifest['source'], ReleaseHook>()
    const hooks = (release.hooks ?? [])
      .filter(({ events }) => events?.includes(event))
      .flatMap((record) => {
        const source = { file: record.path, line: 1, column: 1 }
        records.set(source, record)
        return this.parse(record.manifest).map((manifest) => ({ ...manifest, source }))
      })
    const runner = new ReleaseHookRunner(this, release, records, isServerSide)
    try {
      this.runSteps(planHooks(this.cluster, hooks, event, this.timeout, runner))
    } catch (error) {
      if (!(error instanceof HookFailedError)) throw error
      throw new ReleaseError(`${error.object}: ${error.summary}`, { reason: error.reason, details: runner.blockers })
    }
  }

  /** Stands in for the operators of ExternalSecrets and the like, as `apply` does. */
  supplyGeneratedSecrets(manifests: readonly ManifestObject[]): void {
    const { cluster, client } = this
    for (const secret of listGeneratedSecrets(manifests).flatMap((each) => reconcilePlaceholder(cluster, each)))
      client.create(secret, { isServerSide: true, forceConflicts: true })
    for (const manifest of manifests) {
      const patch = findStandInStatus(cluster, manifest)
      if (patch !== undefined) client.patchStatus(manifest, patch)
    }
  }

  /** Waits for the objects if the command has `--wait`. */
  awaitReady(manifests: readonly ManifestObject[]): void {
    const { wait } = this.command
    if (wait === undefined) return
    let unready: readonly { readonly manifest: ManifestObject; readonly status: ObjectStatus }[] = []
    let revision: number | undefined
    const isDecided = (): boolean => {
      if (revision !== this.cluster.reader.revision) {
        revision = this.cluster.reader.revision
        const statuses = manifests.map((manifest) => ({ manifest, status: this.getStatus(wait, manifest) }))
        unready = statuses.filter(({ status }) => status !== 'Current')
      }
      return unready.every(({ status }) => status === 'Failed')
    }
    const isInTime = this.createDeadline().advance(isDecided, { every: WAIT_INTERVALS[wait] })
    if (unready.length === 0) return
    const objects = unready.map(({ manifest }) => manifest)
    const names = objects.map(getManifestId).join(', ')
    const details = this.describeBlockers(objects)
    if (isInTime) throw new ReleaseError(`${names} failed to become ready`, { details })
    throw new ReleaseError(`${names} did not become ready within ${this.timeout}`, { reason: 'WaitTimeout', details })
  }

  awaitDeletion(manifests: readonly ManifestObject[]): void {
    const listRemaining = () => manifests.filter((manifest) => findLive(this.cluster, manifest))
    if (this.createDeadline().advance(() => listRemaining().length === 0)) return
    const remaining = listRemaining()
    const message = `${remaining.map(getManifestId).join(', ')} did not disappear within ${this.timeout}`
    throw new ReleaseError(message, { reason: 'WaitTimeout', details: this.describeBlockers(remaining) })
  }

  describeBlockers(manifests: readonly ManifestObject[]): string[] {
    const objects = manifests.flatMap((manifest) => findLive(this.cluster, manifest) ?? [])
    return describeBlockers(this.cluster, objects)
  }

  private getStatus(strategy: WaitStrategy, manifest: ManifestObject): ObjectStatus {
    const { reader, options, clock } = this.cluster
    const live = findLive(this.cluster, manifest)
    const context = { reader, waitForJobs: this.command.waitForJobs, nowMs: options.epochMs + clock.now }
    if (live !== undefined) return computeStatus(strategy, manifest.resource, live, context)
    // Helm 3 does not look at a Job without `--wait-for-jobs`, so its time to live may remove it.
    const isIgnoredJob = strategy === 'legacy' && manifest.resource === 'jobs.batch' && !context.waitForJobs
    const hasGeneratedName = !manifest.object.metadata.name
    return isIgnoredJob || hasGeneratedName ? 'Current' : 'InProgress'
  }

  private createDeadline(withinMs = toMilliseconds(this.timeout)): Deadline {
    return new Deadline(this.cluster, { withinMs, isDefault: this.command.timeoutMs === undefined })
  }
}

class ReleaseHookRunner implements HookRunner {
  readonly cleansUpAfterFailure = true
  /** What held up the hook that has failed. A delete policy may have removed it since. */
  blockers: readonly string[] = []
  private readonly session: HelmSession
  private readonly release: Release
  private readonly records: ReadonlyMap<LocatedManifest['source'], ReleaseHook>
  private readonly isServerSide: boolean
  private startMs = 0
  private repeatDelayMs = RETRY_INTERVAL_MS

  constructor(session: HelmSession, release: Release, records: ReleaseHookRunner['records'], isServerSide: boolean) {
    this.session = session
    this.release = release
    this.records = records
    this.isServerSide = isServerSide
  }

  create(hook: LocatedManifest): InstallStep[] {
    const { session } = this
    const record = this.records.get(hook.source) as ReleaseHook
    this.startMs = session.cluster.clock.now
    record.last_run = { started_at: session.timestamp, phase: 'Running' }
    session.storage.tryUpdate(this.release)
    const error = catchReleaseError(() =>
      session.client.create(withNamespace(hook, session), { isServerSide: this.isServerSide }),
    )
    if (error === undefined) return []
    this.recordEnd(hook, 'Failed')
    throw new ReleaseError(`cannot create the hook ${getManifestId(hook)}: ${error.message}`, error)
  }

  delete(hook: LocatedManifest): InstallStep[] {
    const { session } = this
    session.client.delete(withNamespace(hook, session))
    const { wait, verb } = session.command
    if (session.major === 3 || wait !== undefined || verb === 'test') session.awaitDeletion([hook])
    return []
  }

  /** A hook that fails during or soon after a generated fault runs again, at growing intervals. */
  onEnd(hook: LocatedManifest, failure: { readonly reason: string } | undefined): boolean {
    const { session } = this
    const mayBeDisrupted = failure?.reason === 'HookFailed' && hasRecentRandomFault(session.cluster, this.startMs)
    if (mayBeDisrupted && this.repeatDelayMs <= MAX_REPEAT_DELAY_MS) {
      session.client.delete(hook)
      session.awaitDeletion([hook])
      session.cluster.clock.run(this.repeatDelayMs)
      this.repeatDelayMs *= 2
      return true
    }
    this.repeatDelayMs = RETRY_INTERVAL_MS
    this.recordEnd(hook, failure === undefined ? 'Succeeded' : 'Failed')
    if (failure !== undefined) this.blockers = session.describeBlockers([hook])
    return false
  }

  private recordEnd(hook: LocatedManifest, phase: 'Succeeded' | 'Failed'): void {
    const record = this.records.get(hook.source) as ReleaseHook
    record.last_run = { ...record.last_run, completed_at: this.session.timestamp, phase }
  }
}

/** The kind of a hook may have been unknown when it was parsed, because an earlier hook defines it. */
function withNamespace(hook: ManifestObject, { client, command }: HelmSession): ManifestObject {
  const { object } = hook
  if (object.metadata.namespace || !client.resolve(object).namespaced) return hook
  return { ...hook, object: { ...object, metadata: { ...object.metadata, namespace: command.namespace } } }
}
