/**
 * The order and the waits of Argo CD and Flux, in an installation and in an upgrade. Argo CD applies the objects and hooks
 * of one sync wave together, and goes on when all are healthy. Both tools wait for the objects before the post hooks.
 *
 * A real controller goes no further if an object does not become healthy. Here the object may merely need an application
 * of a later stage, which a real cluster installs meanwhile. So the installation goes on, and records an assumption. It
 * stops only if the object needs one that its own application creates later, or if it is a hook that runs to completion.
 */

import { groupBy } from '#actor-model/base/collections'
import { type Duration, toMilliseconds } from '#actor-model/options/duration'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import {
  getWave,
  type HookEvent,
  isArgoHook,
  isDeletedAfterSync,
  isHook,
  isSyncedByArgo,
  isSyncHook,
  listHooks,
} from '#manifests/hooks'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import { hasHealth, listUnhealthy } from './health.ts'
import {
  createKubectlHookRunner,
  deleteHook,
  executeHooks,
  HELM_TIMEOUT,
  HookFailedError,
  type HookWatch,
  startHooks,
} from './hooks.ts'
import { describeLaterWaves } from './late-objects.ts'
import { type InstallTarget, waitUntil } from './target.ts'

type Wave = readonly LocatedManifest[]

/** A wave that has been applied. */
interface RunningWave {
  /** The objects and hooks that must become healthy. */
  readonly awaited: readonly LocatedManifest[]
  /** The hooks that must run to completion. */
  readonly watches: readonly HookWatch[]
}

/** Thrown when Argo CD would wait forever for an object. As after a failed hook, nothing further is applied. */
class SyncBlockedError extends HookFailedError {
  override name = 'SyncBlockedError'
}

/** Returns the waves of one application in order. A wave with nothing to wait for is joined to the next. */
function listWaves(manifests: readonly LocatedManifest[]): Wave[] {
  const waves = groupBy(manifests, (each) => String(getWave(each)))
  const joined: Wave[] = []
  let pending: Wave = []
  for (const wave of [...waves].sort(([a], [b]) => getWave(a) - getWave(b))) {
    pending = [...pending, ...wave]
    // The hooks of a wave are created after its objects, so they cannot be joined to later objects.
    if (!wave.some((each) => hasHealth(each) || isHook(each))) continue
    joined.push(pending)
    pending = []
  }
  return pending.length > 0 ? [...joined, pending] : joined
}

/**
 * One installation or upgrade of a stage: its pre hooks, its waves and its post hooks. Each of these steps throws a
 * `HookFailedError` when a hook fails or takes too long, or when an object needs one of a later wave.
 */
export class Sync {
  private readonly cluster: InstallTarget
  private readonly input: readonly LocatedManifest[]
  private readonly operation: 'install' | 'upgrade'
  private readonly within: Duration
  /** The hooks that Argo CD has created, with their generated names. */
  private readonly created: LocatedManifest[] = []

  /**
   * @param input All manifests, among which a failure looks for the objects that come too late.
   * @param within The timeout for each wave, and for each of Helm's hooks.
   */
  constructor(
    cluster: InstallTarget,
    input: readonly LocatedManifest[],
    operation: 'install' | 'upgrade',
    within = HELM_TIMEOUT,
  ) {
    this.cluster = cluster
    this.input = input
    this.operation = operation
    this.within = within
  }

  runPreHooks(manifests: readonly LocatedManifest[]): void {
    this.runHooks(manifests, `pre-${this.operation}`)
  }

  /**
   * Passes the objects to `apply`, one wave after another, and runs the `Sync` hooks with their waves. Applications do not
   * wait for each other, and whatever Argo CD does not install is in the first call.
   *
   * @param apply Returns false to stop.
   * @returns Whether all waves were applied.
   */
  applyWaves(manifests: readonly LocatedManifest[], apply: (objects: Wave) => boolean): boolean {
    const synced = manifests.filter((each) => !isHook(each) || isSyncHook(each))
    return this.runWaves(synced, `post-${this.operation}`, apply)
  }

  runPostHooks(manifests: readonly LocatedManifest[]): void {
    const event = `post-${this.operation}` as const
    const hooks = listHooks(manifests, event).filter((each) => !isSyncHook(each))
    if (hooks.some((hook) => isSyncedByArgo(hook) || hook.source?.waitsForWorkloads))
      this.awaitAnyWave([{ awaited: manifests.filter((each) => !isHook(each)), watches: [] }])
    this.runHooks(hooks, event)
  }

  /** Deletes the hooks with the policy `HookSucceeded`, which Argo CD keeps until the whole sync has succeeded. */
  deleteSucceededHooks(): void {
    for (const hook of this.created.filter(isDeletedAfterSync)) deleteHook(this.cluster, hook, this.within)
  }

  private runHooks(manifests: readonly LocatedManifest[], event: HookEvent): void {
    const { cluster, input, within } = this
    const hooks = listHooks(manifests, event)
    const ofArgo = hooks.filter(isArgoHook)
    if (ofArgo.length > 0) this.runWaves(ofArgo, event, () => true)
    const ofHelm = hooks.filter((each) => !isArgoHook(each))
    executeHooks(cluster, ofHelm, event, within, createKubectlHookRunner(cluster, input, event, within))
  }

  private runWaves(manifests: Wave, event: HookEvent, apply: (objects: Wave) => boolean): boolean {
    const applications = groupBy(manifests, (each) => (isSyncedByArgo(each) && each.source?.application) || '')
    /** For each wave that has been applied and is still awaited, the later waves of its application. */
    const running = new Map<RunningWave, readonly Wave[]>()
    let due: readonly (readonly Wave[])[] = applications.map(listWaves)
    for (;;) {
      const next = new Set(due.flatMap(([first = []]) => first))
      if (!apply(manifests.filter((each) => next.has(each) && !isHook(each)))) return false
      for (const [wave = [], ...later] of due) {
        // After the last wave, Argo CD waits only for the hooks.
        const awaited = later.length > 0 ? wave : wave.filter(isHook)
        if (awaited.length > 0) running.set(this.startHooks(awaited, event), later)
      }
      do {
        if (running.size === 0) return true
        const ended = this.awaitAnyWave([...running.keys()])
        due = ended.map((wave) => running.get(wave) ?? []).filter((waves) => waves.length > 0)
        for (const wave of ended) running.delete(wave)
      } while (due.length === 0)
    }
  }

  private startHooks(wave: Wave, event: HookEvent): RunningWave {
    const { hooks, watches } = startHooks(this.cluster, wave, this.input, event, this.within)
    this.created.push(...hooks)
    const lasting = hooks.filter((hook) => !watches.some((watch) => watch.hook === hook))
    return { awaited: [...wave.filter((each) => !isHook(each)), ...lasting], watches }
  }

  /** Advances time until some of the waves have ended, and returns those. After a timeout, it returns all. */
  private awaitAnyWave(waves: readonly RunningWave[]): readonly RunningWave[] {
    const { cluster, input } = this
    const awaited = waves.flatMap((wave) => wave.awaited).filter(hasHealth)
    let unhealthy: readonly LocatedManifest[] = []
    let ended: readonly RunningWave[] = []
    let revision: number | undefined
    const hasEnded = (wave: RunningWave): boolean => {
      const states = wave.watches.map((watch) => watch.poll())
      if (states.includes('failed')) return true
      return !states.includes('running') && !wave.awaited.some((each) => unhealthy.includes(each))
    }
    const hasAnyEnded = (): boolean => {
      if (revision === cluster.reader.revision) return false
      revision = cluster.reader.revision
      unhealthy = listUnhealthy(cluster, awaited, input)
      ended = waves.filter(hasEnded)
      return ended.length > 0
    }
    if (!hasAnyEnded()) waitUntil(cluster, hasAnyEnded, toMilliseconds(this.within))
    const hasTimedOut = ended.length === 0
    const watches = (hasTimedOut ? waves : ended).flatMap((wave) => wave.watches)
    for (const watch of [...watches.filter((each) => each.poll() === 'failed'), ...watches]) {
      const failure = watch.findFailure()
      if (failure !== undefined) throw new HookFailedError(cluster, watch.hook, failure)
    }
    if (!hasTimedOut) return ended
    for (const manifest of unhealthy) this.reportUnhealthy(manifest)
    return waves
  }

  private reportUnhealthy(manifest: LocatedManifest): void {
    const { cluster } = this
    const wave = getWave(manifest)
    const lateObjects = describeLaterWaves(cluster, manifest, this.input)
    if (lateObjects.length > 0) {
      const message = `the sync stops in wave ${wave}, because Argo CD waits for this ${manifest.object.kind} to become healthy`
      throw new SyncBlockedError(cluster, manifest, { reason: 'SyncBlocked', message, lateObjects })
    }
    const detail = isSyncedByArgo(manifest) && { detail: `sync wave ${wave}` }
    const object = getManifestId(manifest)
    const note = recordSimulatorAssumption({ feature: 'gitops-wait', object, field: 'status', ...detail })
    cluster.system.operate({ op: 'diagnose', note })
  }
}
