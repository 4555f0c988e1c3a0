/**
 * The state of one Helm command, and the steps that its verbs have in common.
 *
 * Each call of `cluster.helm` that acts on a release creates a `HelmSession`, and passes it to a verb in `deploy.ts`,
 * `uninstall.ts` or `test.ts`. The user's real Helm only renders the chart. The verb then does in the simulated
 * cluster what Helm would do. For `helm install shop ./chart --wait`, that is in outline:
 *
 *     session.storage.create(release)            // Stores revision 1 in a Secret.
 *     session.runHooks(release, 'pre-install')
 *     session.client.create(object, …)           // For each object of the chart.
 *     session.awaitReady(release, objects)       // Advances simulated time, because of --wait.
 *     session.runHooks(release, 'post-install')
 *
 * A `Release` is Helm's record of one revision, with its rendered manifest and its hooks. A step that fails throws a
 * `ReleaseError`. The second class here, `ReleaseHookRunner`, creates and deletes the hooks for `runHooks`.
 */

import { type Duration, formatSimulatedTime, toMilliseconds } from '#actor-model/options/duration'
import { UsageError } from '#actor-model/options/usage-error'
import { formatDuration } from '#base/time/duration'
import { formatRfc3339 } from '#base/time/time'
import { type HookEvent, hasDeletePolicy } from '#manifests/hooks'
import { readUnvalidatedManifests } from '#manifests/manifests'
import { listGeneratedSecrets } from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { MISSING_OBJECT_HINT } from '#runtime/cluster-state/diagnosis/pods'
import { describeLastLogs } from '#runtime/cluster-state/queries/last-logs'
import { noteReleaseWorkloads } from '#runtime/cluster-state/queries/release-view'
import { listUnrunWorkloads } from '#runtime/cluster-state/queries/unrun-workloads'
import { describeFault } from '#runtime/faults/kinds'
import type { FaultState } from '#runtime/faults/schedule'
import { RETRY_INTERVAL_MS } from '../commands/command-retry.ts'
import type { Blocker, KubectlResult } from '../commands/kubectl-result.ts'
import type { AssumedWrites } from '../install/assumed-writes.ts'
import { executeHooks, HELM_TIMEOUT, HookFailedError, type HookFailure, type HookRunner } from '../install/hooks.ts'
import { describeLateObjects } from '../install/late-objects.ts'
import { findStandInStatus, reconcilePlaceholder } from '../install/placeholders.ts'
import { findLive, type InstallTarget, type WaitUntil } from '../install/target.ts'
import { noteAwaitedAddresses } from '../waits/awaited-addresses.ts'
import { rejectUnrunWorkloads, type WaitTarget } from '../waits/checked-waits.ts'
import { Deadline } from '../waits/default-limits.ts'
import { describeBlockers } from '../waits/readiness.ts'
import { MIN_WINDOW_MS } from '../waits/waiting.ts'
import { catchReleaseError, HelmClient, learnObjects, ReleaseError } from './client.ts'
import type { HelmCommand } from './command-line.ts'
import type { RedactedLine } from './credentials.ts'
import { watchHookFaults } from './hook-faults.ts'
import type { HelmOutput, HelmProgram } from './program.ts'
import { createStatusReader, type ObjectStatus } from './readiness.ts'
import { type Release, type ReleaseHook, ReleaseStorage } from './storage.ts'

/** The part of `Cluster` that Helm needs. */
export type HelmTarget = WaitTarget &
  InstallTarget & { readonly assumedWrites: AssumedWrites; readonly transports: { readonly helm: HelmTransport } }

/** Executes Helm's commands: with the simulator's own verbs in `simulatedHelm`, and with the real program in `RealHelm`. */
export interface HelmTransport {
  /** Runs the user's Helm for a command that changes nothing, such as `history` or the dry run of a plan. */
  read(cluster: HelmTarget, args: readonly string[]): HelmOutput
  /**
   * Runs a command that acts on a release, and advances time until it exits.
   *
   * @throws {ReleaseError} When the command fails before the real Helm could report that itself.
   */
  run(session: HelmSession): KubectlResult
  /** Shows the message of a `ReleaseError` in the recording, if there is one. */
  recordFailure(session: HelmSession, message: string): void
}

/** How often `--wait` looks at its objects. The `legacy` wait of Helm 3 polls, and the `watcher` of Helm 4 watches. */
const WAIT_INTERVALS = { legacy: 2_000, watcher: 'observation' } as const
/** Helm 3 takes a failed Job for an error that may pass, and so polls this many more times. */
const LEGACY_WAIT_RETRIES = 30

/** A fault without an end would otherwise make a hook repeat forever. */
const MAX_HOOK_REPEATS = 7

const ERROR_PREFIXES: Readonly<Record<string, string>> = {
  install: 'INSTALLATION FAILED: ',
  upgrade: 'UPGRADE FAILED: ',
}

/** A hook's entry in the release, and the annotations that the chart gave it before `toHookAnnotations` replaced them. */
interface HookOrigin {
  readonly record: ReleaseHook
  readonly annotations: ApiObject['metadata']['annotations']
}

interface HookListeners extends Pick<HookRunner, 'beforeCleanup'> {
  /** Is called with the current hook after each step of the simulation. */
  readonly observe?: (hook: ManifestObject) => void
}

/** One Helm command, from its start to its result. */
export class HelmSession {
  readonly cluster: HelmTarget
  /** The user's real Helm, which renders the chart. */
  readonly program: HelmProgram
  readonly command: HelmCommand
  /** The major version of the user's Helm, whose behaviour the session follows. */
  readonly major: 3 | 4
  /** Sends the command's requests to the API server. */
  readonly client: HelmClient
  /** Reads and writes the revisions of the release. */
  readonly storage: ReleaseStorage
  /** The warnings about the chart, and about what the command could not check. The client has those of the server. */
  readonly warnings = new Set<string>()
  /** What the real Helm has written to stderr while it made the plan. */
  planLog = ''
  /** What the command writes to stdout even if it fails. */
  failureOutput = ''
  /** What Helm puts before the message of an error. */
  errorPrefix: string
  /** Whether the revision that the command deploys or removes has any objects besides hooks. */
  hasObjects = false
  /** The value of `--timeout`. As in Helm, it limits each wait, and not the whole command. */
  private readonly timeout: Duration
  /** The objects that `--wait` has waited for. */
  private awaited: readonly ManifestObject[] = []

  constructor(cluster: HelmTarget, program: HelmProgram, command: HelmCommand, line: RedactedLine) {
    this.cluster = cluster
    this.program = program
    this.command = command
    this.errorPrefix = ERROR_PREFIXES[command.verb] ?? ''
    this.major = program.getMajorVersion()
    this.client = new HelmClient(cluster, line, this.major)
    this.storage = new ReleaseStorage(this.client, program, command.release, command.namespace)
    this.timeout = HELM_TIMEOUT
    if (command.timeoutMs !== undefined) this.timeout = formatDuration(command.timeoutMs) as Duration
  }

  /**
   * Runs the hooks of an event such as `pre-install`, one after another, and notes in `release` how each has ended.
   *
   * @throws {ReleaseError} When a hook cannot be created, fails or times out.
   */
  runHooks(
    release: Release,
    event: HookEvent,
    isServerSide = this.isServerSide(release),
    { observe, beforeCleanup }: HookListeners = {},
  ): void {
    if (this.command.noHooks) return
    const origins = new Map<LocatedManifest['source'], HookOrigin>()
    const hooks = (release.hooks ?? [])
      .filter(({ events }) => events?.includes(event))
      .flatMap((record) =>
        this.parseHook(record).map((manifest) => {
          // `executeHooks` keeps each `source` object, so the runner can look the hook's origin up by it.
          const source = { file: record.path, line: 1, column: 1 }
          origins.set(source, { record, annotations: manifest.object.metadata.annotations })
          return { ...withAnnotations(manifest, toHookAnnotations(record)), source }
        }),
      )
    const runner = new ReleaseHookRunner(this, release, event, origins, isServerSide)
    runner.beforeCleanup = beforeCleanup
    runner.observe = observe
    try {
      executeHooks(this.cluster, hooks, event, this.timeout, runner)
    } catch (error) {
      if (!(error instanceof HookFailedError)) throw error
      const { blocker } = runner
      const details = [...runner.leftover, ...runner.details]
      throw new ReleaseError(`${error.object}: ${error.summary}`, { reason: error.reason, details, blocker })
    }
  }

  /**
   * Notes which workloads and claims the revision needs, and waits for its objects if the command has `--wait`.
   *
   * @throws {ReleaseError} When an object has failed, or is not ready within `--timeout`.
   */
  awaitReady(release: Release, manifests: readonly ManifestObject[]): void {
    noteReleaseWorkloads(this.cluster, release, manifests)
    this.hasObjects = manifests.length > 0
    const { wait } = this.command
    if (wait === undefined) return
    this.awaited = manifests
    const { objects, isInTime } = this.waitForStatuses(manifests, wait)
    if (objects.length === 0) return
    noteAwaitedAddresses(
      this.cluster.system,
      objects.flatMap((each) => findLive(this.cluster, each) ?? []),
    )
    const names = objects.map(getManifestId).join(', ')
    const details = this.describeBlockers(objects)
    const blocker = this.toBlocker(objects[0] as ManifestObject)
    if (isInTime) throw new ReleaseError(`${names} failed to become ready`, { details, blocker })
    throw new ReleaseError(`${names} did not become ready within ${this.timeout}`, {
      reason: 'WaitTimeout',
      details,
      blocker,
    })
  }

  /**
   * Advances simulated time until Helm would stop waiting. The statuses are those of kstatus, where `Current` means ready.
   *
   * @returns The objects that are not ready then, and whether the wait has ended before its timeout.
   */
  private waitForStatuses(manifests: readonly ManifestObject[], wait: keyof typeof WAIT_INTERVALS) {
    const { reader, options, clock } = this.cluster
    const readStatus = createStatusReader(wait)
    const getStatus = (manifest: ManifestObject): ObjectStatus => {
      // An object with only a `generateName` cannot be found.
      if (!manifest.object.metadata.name) return 'Current'
      const context = { reader, waitForJobs: this.command.waitForJobs, nowMs: options.epoch + clock.now }
      return readStatus(manifest.resource, findLive(this.cluster, manifest), context)
    }
    let unready: readonly { readonly manifest: ManifestObject; readonly status: ObjectStatus }[] = []
    let revision: number | undefined
    let failedPolls = 0
    const isDecided = (): boolean => {
      if (revision !== reader.revision) {
        revision = reader.revision
        const statuses = manifests.map((manifest) => ({ manifest, status: getStatus(manifest) }))
        unready = statuses.filter(({ status }) => status !== 'Current')
      }
      // The watcher stops once each object is ready or has failed.
      if (wait === 'watcher') return unready.every(({ status }) => status === 'Failed')
      // Each poll ends at the first object that is not ready.
      if (unready[0]?.status === 'Failed') failedPolls++
      return unready.length === 0 || failedPolls > LEGACY_WAIT_RETRIES
    }
    const isInTime = this.createDeadline().advance(isDecided, { every: WAIT_INTERVALS[wait] })
    return { objects: unready.map(({ manifest }) => manifest), isInTime }
  }

  /**
   * Checks that something runs each workload that `--wait` has waited for. Helm takes a custom resource without a status
   * for ready, so its wait says nothing about a workload such as an Argo Rollout whose operator does not run.
   *
   * @throws {WaitTimeoutError} An inconclusive one, when nothing runs such a workload.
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

  /** @throws {ReleaseError} When one of the objects still exists after `--timeout`. */
  awaitDeletion(manifests: readonly ManifestObject[]): void {
    const listRemaining = () => manifests.filter((manifest) => findLive(this.cluster, manifest))
    if (this.createDeadline().advance(() => listRemaining().length === 0)) return
    const remaining = listRemaining()
    const message = `${remaining.map(getManifestId).join(', ')} did not disappear within ${this.timeout}`
    const blocker = this.toBlocker(remaining[0] as ManifestObject)
    throw new ReleaseError(message, { reason: 'WaitTimeout', details: this.describeBlockers(remaining), blocker })
  }

  readonly waitUntil: WaitUntil = (condition, withinMs) => {
    this.createDeadline(withinMs).advance(condition, { every: 'step' })
  }

  /** Counts the `--wait` of a command that has succeeded as a check, unless the revision has no objects. */
  countWait(): void {
    if (this.command.wait === undefined) return
    if (this.hasObjects) this.cluster.clock.checkedWaits++
    else
      this.warnings.add('the release has no objects, so --wait has checked nothing. Check the values that enable them')
  }

  /** Has placeholders created for the Secrets and ConfigMaps that the revision's own programs would write, as `apply` does. */
  expectWrites(release: Release, manifests: readonly ManifestObject[]): void {
    const hooks = (release.hooks ?? []).flatMap((each) => this.parseHook(each))
    this.cluster.assumedWrites.expect([...manifests, ...hooks])
  }

  /** Creates the Secrets that operators would generate from ExternalSecrets and the like, as `apply` does. */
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

  /** Returns the result of the command, with the warnings so far. `stderr` is what Helm has logged before it exits. */
  toResult(stdout: string): KubectlResult {
    const serverWarnings = [...this.client.warnings]
    const stderr = this.planLog + serverWarnings.map((warning) => `Warning: ${warning}\n`).join('')
    return { exitCode: 0, stdout, stderr, warnings: [...this.warnings, ...serverWarnings] }
  }

  /** The simulated time, in the format of a release. */
  get timestamp(): string {
    return formatRfc3339(this.cluster.options.epoch + this.cluster.clock.now)
  }

  /** Whether the objects of the revision are written with server-side apply. */
  isServerSide(release: Release): boolean {
    return this.major === 4 && release.apply_method === 'ssa'
  }

  /**
   * Parses rendered YAML into objects.
   *
   * @throws {UsageError} When the text is not valid YAML.
   */
  parse(text: string): ManifestObject[] {
    let manifests: ManifestObject[]
    try {
      manifests = readUnvalidatedManifests(text, this.cluster.reader.profile, this.command.namespace)
    } catch (error) {
      if (error instanceof SyntaxError) throw new UsageError(`helm: ${error.message}`)
      throw error
    }
    learnObjects(
      this.cluster,
      manifests.map(({ object }) => object),
    )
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

  listObjectsAndHooks(release: Release): ManifestObject[] {
    const objects = this.parse(release.manifest ?? '').map(withoutAnnotations)
    const hooks = (release.hooks ?? []).flatMap((record) =>
      this.parseHook(record).map((each) => withAnnotations(each, toHookAnnotations(record))),
    )
    return [...objects, ...hooks]
  }

  private parseHook({ path, manifest }: ReleaseHook): ManifestObject[] {
    return this.parse(`# Source: ${path}\n${manifest}`)
  }

  /** Names the object that has held the command up, for a `ReleaseError`. */
  toBlocker(manifest: ManifestObject): Blocker {
    return { object: getManifestId(manifest), objectAtMs: this.cluster.clock.now }
  }

  describeBlockers(manifests: readonly ManifestObject[]): string[] {
    const objects = manifests.flatMap((manifest) => findLive(this.cluster, manifest) ?? [])
    return describeBlockers(this.cluster, objects)
  }

  describeLogs(hook: ManifestObject): string[] {
    const object = findLive(this.cluster, hook)
    if (object === undefined) return []
    return describeLastLogs(this.cluster, object)
  }

  private createDeadline(withinMs = toMilliseconds(this.timeout)): Deadline {
    return new Deadline(this.cluster, { withinMs, isDefault: this.command.timeoutMs === undefined })
  }
}

/**
 * Acts for `executeHooks`, which decides the order of the hooks, waits for them and applies their delete policies. For
 * each hook, it calls `create`, `waitUntil` and `onEnd`, and calls `delete` whenever a policy says so.
 */
class ReleaseHookRunner implements HookRunner {
  readonly cleansUpAfterFailure = true
  beforeCleanup: HookRunner['beforeCleanup']
  observe: HookListeners['observe']
  /** What held up the hook that has failed, and its earlier runs. A delete policy may have removed it since. */
  details: readonly string[] = []
  blocker: Blocker | undefined
  /** A line about the object of the current hook, if an earlier command has left it behind. */
  leftover: readonly string[] = []
  /** The hook that was created last. */
  private current: ManifestObject | undefined
  /** Finds the generated fault that has hit the current run of the current hook. */
  private findFault: (() => FaultState | undefined) | undefined
  private readonly session: HelmSession
  private readonly release: Release
  private readonly event: HookEvent
  private readonly origins: ReadonlyMap<LocatedManifest['source'], HookOrigin>
  private readonly isServerSide: boolean
  /** A line for each earlier run of the current hook. */
  private earlierFailures: string[] = []

  constructor(
    session: HelmSession,
    release: Release,
    event: HookEvent,
    origins: ReleaseHookRunner['origins'],
    isServerSide: boolean,
  ) {
    this.session = session
    this.release = release
    this.event = event
    this.origins = origins
    this.isServerSide = isServerSide
  }

  readonly waitUntil: WaitUntil = (condition, withinMs) => {
    const isDone = (): boolean => {
      // The result is not needed yet, but the watch must see each step while the hook's pods exist.
      this.findFault?.()
      if (this.current !== undefined) this.observe?.(this.current)
      return condition()
    }
    this.session.waitUntil(isDone, withinMs)
  }

  create(hook: LocatedManifest): void {
    const { session } = this
    const { record, annotations } = this.origins.get(hook.source) as HookOrigin
    this.current = hook
    this.leftover = describeLeftoverHook(session.cluster, withNamespace(hook, session))
    this.findFault = watchHookFaults(session.cluster, hook)
    record.last_run = { started_at: session.timestamp, phase: 'Running' }
    session.storage.tryUpdate(this.release)
    const error = catchReleaseError(() => {
      const manifest = withAnnotations(withNamespace(hook, session), annotations)
      session.client.create(manifest, { isServerSide: this.isServerSide })
      session.supplyGeneratedSecrets(this.release, [manifest])
    })
    if (error === undefined) return
    this.recordEnd(hook, 'Failed')
    // Admission rejects a Pod whose ServiceAccount is missing.
    const details = error.reason === 'Forbidden' ? this.describeLateObjects(hook) : [...this.leftover, ...error.details]
    throw new ReleaseError(`cannot create the hook ${getManifestId(hook)}: ${error.message}`, { ...error, details })
  }

  delete(hook: LocatedManifest): void {
    const { session } = this
    session.client.delete(withNamespace(hook, session))
    const { wait, verb } = session.command
    if (session.major === 3 || wait !== undefined || verb === 'test') session.awaitDeletion([hook])
  }

  describeLateObjects(hook: LocatedManifest): string[] {
    const { session, event, release } = this
    return describeLateObjects(session.cluster, hook, event, session.listObjectsAndHooks(release))
  }

  /**
   * Records how a hook has ended, and returns whether to run it again. A hook that fails after a generated fault has hit
   * it runs again, at growing intervals.
   */
  onEnd(hook: LocatedManifest, failure: HookFailure | undefined): boolean {
    const { session, earlierFailures } = this
    const { clock } = session.cluster
    const hit = failure?.reason === 'HookFailed' ? this.findFault?.() : undefined
    if (hit !== undefined && earlierFailures.length < MAX_HOOK_REPEATS) {
      const delayMs = RETRY_INTERVAL_MS * 2 ** earlierFailures.length
      const time = formatSimulatedTime(clock.now)
      earlierFailures.push(
        `An earlier run of the hook failed at ${time}, after an injected fault: ${describeFault(hit.fault)}`,
      )
      session.client.delete(hook)
      session.awaitDeletion([hook])
      clock.run(delayMs)
      return true
    }
    this.earlierFailures = []
    this.recordEnd(hook, failure === undefined ? 'Succeeded' : 'Failed')
    if (failure === undefined) return false
    this.blocker = session.toBlocker(hook)
    // A late object is in the release but is installed after the hook, so the advice to add it would be wrong.
    const late = failure.lateObjects ?? []
    const blockers = session
      .describeBlockers([hook])
      .filter((line) => late.length === 0 || line !== MISSING_OBJECT_HINT)
    this.details = [...late, ...blockers, ...session.describeLogs(hook), ...earlierFailures]
    return false
  }

  private recordEnd(hook: LocatedManifest, phase: 'Succeeded' | 'Failed'): void {
    const { record } = this.origins.get(hook.source) as HookOrigin
    record.last_run = { ...record.last_run, completed_at: this.session.timestamp, phase }
  }
}

/**
 * Returns the annotations from which `executeHooks` reads a hook's events, weight and delete policies. They are built from
 * Helm's record, because Helm ignores the annotations of Argo CD, and those of the items of a List.
 */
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

/**
 * Puts a namespaced hook that has no namespace into that of the release. Parsing could not do so if the hook's kind was
 * unknown then, because an earlier hook defines it.
 */
function withNamespace(hook: ManifestObject, { client, command }: HelmSession): ManifestObject {
  const { object } = hook
  if (object.metadata.namespace || !client.resolve(object).namespaced) return hook
  return { ...hook, object: { ...object, metadata: { ...object.metadata, namespace: command.namespace } } }
}

/** Describes the object of an earlier run of a hook, if the hook's delete policy does not make Helm replace it. */
function describeLeftoverHook(cluster: InstallTarget, hook: ManifestObject): string[] {
  const policy = hook.object.metadata.annotations?.['helm.sh/hook-delete-policy']
  if (policy === undefined || hasDeletePolicy(hook, 'before-hook-creation')) return []
  const live = findLive(cluster, hook)
  if (live?.metadata.annotations?.['helm.sh/hook'] === undefined || live.metadata.deletionTimestamp) return []
  return [
    `${getManifestId(hook)} is left over from an earlier run of this hook, and its helm.sh/hook-delete-policy "${policy}" does not replace it. Add before-hook-creation to the policy, or delete the ${live.kind}.`,
  ]
}
