/** What the verbs of Helm share: the client, the stored revisions, hooks and waits. */
import { formatDuration } from '#base/time/duration'
import { formatRfc3339 } from '#base/time/time'
import { describeLastLogs } from '#cluster-core/queries/last-logs'
import { noteReleaseWorkloads } from '#cluster-core/queries/release-view'
import { listUnrunWorkloads } from '#cluster-core/queries/unrun-workloads'
import { notifyStorageWriteListeners } from '#control-plane/kube-apiserver/storage/write-listeners'
import { SecretRedactor } from '#inspection/redact'
import type { HookEvent } from '#manifests/hooks'
import { readUnvalidatedManifests } from '#manifests/manifests'
import { listGeneratedSecrets } from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { KubectlFailure, ManifestObject } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { type Duration, formatVirtualTime, toMilliseconds } from '#runtime/options/duration'
import { UsageError } from '#runtime/options/usage-error'
import { rejectUnrunWorkloads, type WaitTarget } from '../checked-waits.ts'
import { hasRecentRandomFault, RETRY_INTERVAL_MS } from '../command-retry.ts'
import { Deadline } from '../default-limits.ts'
import {
  awaitUsable,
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
import { MIN_WINDOW_MS } from '../waiting.ts'
import { catchReleaseError, HelmClient, ReleaseError } from './client.ts'
import type { HelmCommand } from './command-line.ts'
import type { HelmCluster, HelmProgram } from './program.ts'
import { createStatusReader, type ObjectStatus } from './readiness.ts'
import { type Release, type ReleaseHook, ReleaseStorage } from './storage.ts'

/** The part of `Cluster` that Helm needs. */
export type HelmTarget = WaitTarget & InstallTarget & HelmCluster

/** Helm 3 polls, and Helm 4 watches. */
const WAIT_INTERVALS = { legacy: 2_000, watcher: 'observation' } as const

/** A fault without an end would otherwise make a hook repeat forever. */
const MAX_HOOK_REPEATS = 7
/** The topic of the notes on hooks that have succeeded only when they ran again. Each has the hook's ID, and a `message`. */
export const REPEATED_HOOK_TOPIC = 'repeated-hook'

/** What a hook was before `toHookAnnotations` replaced its annotations. */
interface HookOrigin {
  readonly record: ReleaseHook
  readonly annotations: ApiObject['metadata']['annotations']
}

export class HelmSession {
  readonly cluster: HelmTarget
  readonly program: HelmProgram
  readonly command: HelmCommand
  readonly major: 3 | 4
  readonly client: HelmClient
  readonly storage: ReleaseStorage
  /** The Secrets of the manifests and values so far, whose values an error must not show. */
  readonly secrets: ApiObject[] = []
  private readonly timeout: Duration
  /** The objects that `--wait` has waited for. */
  private awaited: readonly ManifestObject[] = []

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

  /** @throws {UsageError} When the text is not valid YAML. */
  parse(text: string): ManifestObject[] {
    let manifests: ManifestObject[]
    try {
      manifests = readUnvalidatedManifests(text, this.cluster.profile, this.command.namespace)
    } catch (error) {
      if (error instanceof SyntaxError) throw new UsageError(`helm: ${error.message}`)
      throw error
    }
    for (const { object } of manifests.filter(({ resource }) => resource === 'secrets')) this.addSecret(object)
    return manifests
  }

  /** Keeps the values of a Secret out of errors and reports. */
  addSecret(secret: ApiObject): void {
    this.secrets.push(secret)
    notifyStorageWriteListeners(secret)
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
    const origins = new Map<LocatedManifest['source'], HookOrigin>()
    const hooks = (release.hooks ?? [])
      .filter(({ events }) => events?.includes(event))
      .flatMap((record) =>
        this.parseHook(record).map((manifest) => {
          const source = { file: record.path, line: 1, column: 1 }
          origins.set(source, { record, annotations: manifest.object.metadata.annotations })
          return { ...withAnnotations(manifest, toHookAnnotations(record)), source }
        }),
      )
    const runner = new ReleaseHookRunner(this, release, origins, isServerSide)
    try {
      this.runSteps(planHooks(this.cluster, hooks, event, this.timeout, runner))
    } catch (error) {
      if (!(error instanceof HookFailedError)) throw error
      throw new ReleaseError(`${error.object}: ${error.summary}`, {
        reason: error.reason,
        details: runner.details,
        awaited: error.object,
      })
    }
  }

  private parseHook({ path, manifest }: ReleaseHook): ManifestObject[] {
    return this.parse(`# Source: ${path}\n${manifest}`)
  }

  /** Stands in for the operators of ExternalSecrets and the like, as `apply` does. */
  supplyGeneratedSecrets(release: Release, manifests: readonly ManifestObject[]): void {
    const { cluster, client } = this
    const ids = listGeneratedSecrets(manifests.map(withoutAnnotations)).map(getManifestId)
    if (ids.length === 0) return
    // Any object or hook of the release may refer to further keys.
    const all = [
      ...this.parse(release.manifest ?? ''),
      ...(release.hooks ?? []).flatMap((each) => this.parseHook(each)),
    ]
    const secrets = listGeneratedSecrets(all.map(withoutAnnotations)).filter((each) =>
      ids.includes(getManifestId(each)),
    )
    for (const secret of secrets.flatMap((each) => reconcilePlaceholder(cluster, each)))
      client.create(secret, { isServerSide: true, forceConflicts: true })
    for (const manifest of manifests) {
      const patch = findStandInStatus(cluster, manifest)
      if (patch !== undefined) client.patchStatus(manifest, patch)
    }
  }

  /** Notes which workloads the revision needs, and waits for its objects if the command has `--wait`. */
  awaitReady(release: Release, manifests: readonly ManifestObject[]): void {
    noteReleaseWorkloads(this.cluster, release, manifests)
    const { wait } = this.command
    if (wait === undefined) return
    this.awaited = manifests
    const { reader, options, clock } = this.cluster
    const readStatus = createStatusReader(wait)
    const getStatus = (manifest: ManifestObject): ObjectStatus => {
      // An object with only a `generateName` cannot be found.
      if (!manifest.object.metadata.name) return 'Current'
      const context = { reader, waitForJobs: this.command.waitForJobs, nowMs: options.epochMs + clock.now }
      return readStatus(manifest.resource, findLive(this.cluster, manifest), context)
    }
    let unready: readonly { readonly manifest: ManifestObject; readonly status: ObjectStatus }[] = []
    let revision: number | undefined
    const isDecided = (): boolean => {
      if (revision !== reader.revision) {
        revision = reader.revision
        const statuses = manifests.map((manifest) => ({ manifest, status: getStatus(manifest) }))
        unready = statuses.filter(({ status }) => status !== 'Current')
      }
      return unready.every(({ status }) => status === 'Failed')
    }
    const isInTime = this.createDeadline().advance(isDecided, { every: WAIT_INTERVALS[wait] })
    if (unready.length === 0) return
    const objects = unready.map(({ manifest }) => manifest)
    const names = objects.map(getManifestId).join(', ')
    const details = this.describeBlockers(objects)
    const [awaited] = objects.map(getManifestId)
    if (isInTime) throw new ReleaseError(`${names} failed to become ready`, { details, awaited })
    throw new ReleaseError(`${names} did not become ready within ${this.timeout}`, {
      reason: 'WaitTimeout',
      details,
      awaited,
    })
  }

  /**
   * Helm takes a custom resource without a status for ready, so its wait says nothing about such a workload.
   *
   * @throws {WaitTimeoutError} An inconclusive one, when nothing runs a workload that the command has waited for.
   */
  requireControllers(): void {
    if (this.awaited.length === 0) return
    const ids = new Set(this.awaited.map(getManifestId))
    const listUnrun = () => listUnrunWorkloads(this.cluster).filter((object) => ids.has(getManifestId({ object })))
    if (listUnrun().length === 0) return
    // As in `waitForReady`, an operator gets one window to show itself.
    this.createDeadline(MIN_WINDOW_MS).advance(() => listUnrun().length === 0)
    rejectUnrunWorkloads(this.cluster, listUnrun())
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

  describeLogs(hook: ManifestObject): string[] {
    const object = findLive(this.cluster, hook)
    if (object === undefined) return []
    const redactor = new SecretRedactor()
    for (const secret of this.secrets) redactor.learnSecret(secret)
    return describeLastLogs(this.cluster, object, (line) => redactor.redactText(line))
  }

  private createDeadline(withinMs = toMilliseconds(this.timeout)): Deadline {
    return new Deadline(this.cluster, { withinMs, isDefault: this.command.timeoutMs === undefined })
  }
}

class ReleaseHookRunner implements HookRunner {
  readonly cleansUpAfterFailure = true
  /** What held up the hook that has failed, and its earlier runs. A delete policy may have removed it since. */
  details: readonly string[] = []
  private readonly session: HelmSession
  private readonly release: Release
  private readonly origins: ReadonlyMap<LocatedManifest['source'], HookOrigin>
  private readonly isServerSide: boolean
  private startMs = 0
  /** When and how the earlier runs of the current hook have failed. */
  private earlierFailures: string[] = []

  constructor(session: HelmSession, release: Release, origins: ReleaseHookRunner['origins'], isServerSide: boolean) {
    this.session = session
    this.release = release
    this.origins = origins
    this.isServerSide = isServerSide
  }

  create(hook: LocatedManifest): Iterable<InstallStep> {
    const { session } = this
    const { record, annotations } = this.origins.get(hook.source) as HookOrigin
    this.startMs = session.cluster.clock.now
    record.last_run = { started_at: session.timestamp, phase: 'Running' }
    session.storage.tryUpdate(this.release)
    const error = catchReleaseError(() => {
      const manifest = withAnnotations(withNamespace(hook, session), annotations)
      session.client.create(manifest, { isServerSide: this.isServerSide })
      session.supplyGeneratedSecrets(this.release, [manifest])
    })
    if (error === undefined) return awaitUsable(session.cluster, [hook])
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

  /**
   * A hook that fails during or soon after a generated fault runs again, at growing intervals. Nothing proves that the
   * fault was the cause, so the test is told of every repetition.
   */
  onEnd(hook: LocatedManifest, failure: KubectlFailure | undefined): boolean {
    const { session, earlierFailures } = this
    const { clock, system } = session.cluster
    const mayBeDisrupted = failure?.reason === 'HookFailed' && hasRecentRandomFault(session.cluster, this.startMs)
    if (mayBeDisrupted && earlierFailures.length < MAX_HOOK_REPEATS) {
      const delayMs = RETRY_INTERVAL_MS * 2 ** earlierFailures.length
      earlierFailures.push(`at ${formatVirtualTime(clock.now)}, ${failure.message}`)
      session.client.delete(hook)
      session.awaitDeletion([hook])
      clock.run(delayMs)
      return true
    }
    this.earlierFailures = []
    this.recordEnd(hook, failure === undefined ? 'Succeeded' : 'Failed')
    if (failure !== undefined) this.details = [...session.describeBlockers([hook]), ...session.describeLogs(hook)]
    if (earlierFailures.length === 0) return false
    const key = getManifestId(hook)
    const runs = earlierFailures.length + 1
    const message = `${key} ran ${runs} times, because a generated fault may have made it fail. First, ${earlierFailures[0]}.`
    if (failure !== undefined) this.details = [...this.details, message]
    else system.operate({ op: 'diagnose', note: { do: 'note', topic: REPEATED_HOOK_TOPIC, key, value: { message } } })
    return false
  }

  private recordEnd(hook: LocatedManifest, phase: 'Succeeded' | 'Failed'): void {
    const { record } = this.origins.get(hook.source) as HookOrigin
    record.last_run = { ...record.last_run, completed_at: this.session.timestamp, phase }
  }
}

/** Helm's own reading of a hook counts. It ignores the annotations of Argo CD, and those of the items of a List. */
const toHookAnnotations = ({ events = [], weight = 0, delete_policies: policies }: ReleaseHook) => ({
  'helm.sh/hook': events.join(),
  'helm.sh/hook-weight': String(weight),
  ...(policies && { 'helm.sh/hook-delete-policy': policies.join() }),
})

function withAnnotations({ resource, object }: ManifestObject, annotations: HookOrigin['annotations']): ManifestObject {
  const { annotations: _, ...metadata } = object.metadata
  return { resource, object: { ...object, metadata: { ...metadata, ...(annotations && { annotations }) } } }
}

/** `listGeneratedSecrets` would skip the hooks of any event but an installation. */
const withoutAnnotations = (manifest: ManifestObject): ManifestObject => withAnnotations(manifest, undefined)

/** The kind of a hook may have been unknown when it was parsed, because an earlier hook defines it. */
function withNamespace(hook: ManifestObject, { client, command }: HelmSession): ManifestObject {
  const { object } = hook
  if (object.metadata.namespace || !client.resolve(object).namespaced) return hook
  return { ...hook, object: { ...object, metadata: { ...object.metadata, namespace: command.namespace } } }
}
