/** Creates and watches hooks, for `apply`, `helm` and the manifest check. Helm runs them one by one; for Argo CD, see waves.ts. */

import { type Duration, toMilliseconds } from '#actor-model/options/duration'
import {
  findArgoPhase,
  type HookEvent,
  hasDeletePolicy,
  isArgoHook,
  listHooks,
  runsToCompletion,
} from '#manifests/hooks'
import type { LocatedManifest } from '#manifests/problems'
import { formatObjectProblem, getManifestId } from '#manifests/source-position'
import type { KubectlFailure } from '#protocol/kubectl'
import type { Pod } from '#protocol/objects'
import { getObjectCondition, hasTrueCondition } from '#runtime/cluster-state/queries/views'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import { toDeleteCommand } from '../commands/kubectl-line.ts'
import { KubectlError, toFailedResult } from '../commands/kubectl-result.ts'
import { applyObjects, ManifestRejectedError } from './apply-objects.ts'
import { describeLateObjects } from './late-objects.ts'
import { awaitUsable, findLive, type InstallTarget, runCommand, type WaitUntil, waitUntil } from './target.ts'

export interface HookFailure extends KubectlFailure {
  /** A line for each object that the hook needs, and that is created only later. */
  readonly lateObjects?: readonly string[]
}

/** Thrown when a Helm hook fails or takes too long. The hook is kept, and nothing after it is applied. */
export class HookFailedError extends KubectlError {
  override name = 'HookFailedError'
  /** The hook, as `Kind/namespace/name`. */
  readonly object: string
  /** The message without the hook's name and position. */
  readonly summary: string
  readonly lateObjects: readonly string[]

  /** @param failure Its reason is `HookFailed`, `HookTimeout`, or that of the failure to delete the hook. */
  constructor(cluster: InstallTarget, hook: LocatedManifest, { lateObjects = [], ...failure }: HookFailure) {
    super('kubectl apply', toFailedResult(failure), getRedactor(cluster).redactText)
    this.object = getManifestId(hook)
    this.lateObjects = lateObjects
    this.summary = failure.message
    this.message = getRedactor(cluster).redactText(
      [formatObjectProblem(hook, failure.message), ...lateObjects].join('\n  '),
    )
  }
}

/** The default of Helm's `--timeout`. */
export const HELM_TIMEOUT: Duration = '5m'

/** How hooks reach the cluster: through kubectl for `apply` and the check, or through Helm's own requests. */
export interface HookRunner {
  /** Whether the delete policies also apply after a hook has failed. Otherwise the hooks are kept for diagnosis. */
  readonly cleansUpAfterFailure: boolean
  readonly waitUntil: WaitUntil
  create(hook: LocatedManifest): void
  /** Does nothing if the hook does not exist. */
  delete(hook: LocatedManifest): void
  describeLateObjects(hook: LocatedManifest): string[]
  /** Is called when a hook has ended, before it is deleted. Returns whether to run it again. */
  onEnd?(hook: LocatedManifest, failure: HookFailure | undefined): boolean
  /** Is called after the last hook that runs, before the policies for success and failure delete any. */
  readonly beforeCleanup?: (() => void) | undefined
}

export const createKubectlHookRunner = (
  cluster: InstallTarget,
  manifests: readonly LocatedManifest[],
  event: HookEvent,
  within: Duration,
): HookRunner => ({
  cleansUpAfterFailure: false,
  waitUntil: (condition, withinMs) => waitUntil(cluster, condition, withinMs),
  create(hook) {
    try {
      applyObjects(cluster, [hook], manifests, within)
    } catch (error) {
      // Admission rejects a Pod whose ServiceAccount is missing.
      if (error instanceof ManifestRejectedError && error.reason === 'Forbidden')
        error.message = [error.message, ...this.describeLateObjects(hook)].join('\n  ')
      throw error
    }
  },
  delete: (hook) => deleteHook(cluster, hook, within),
  describeLateObjects: (hook) => describeLateObjects(cluster, hook, event, manifests),
})

const listNamedHooks = (cluster: InstallTarget, manifests: readonly LocatedManifest[], event: HookEvent) =>
  listHooks(manifests, event).map((hook, i): LocatedManifest => {
    const { generateName, name = `${generateName}${Math.floor(cluster.now + i).toString(36)}` } = hook.object.metadata
    return { ...hook, object: { ...hook.object, metadata: { ...hook.object.metadata, name } } }
  })

/**
 * Runs the hooks of one event, each to its end, as Helm's `execHook` does.
 *
 * @throws {HookFailedError} When a hook fails or takes longer than `within`.
 */
export function executeHooks(
  cluster: InstallTarget,
  manifests: readonly LocatedManifest[],
  event: HookEvent,
  within = HELM_TIMEOUT,
  runner = createKubectlHookRunner(cluster, manifests, event, within),
): void {
  const hooks = listNamedHooks(cluster, manifests, event)
  function deleteSucceeded(succeeded: readonly LocatedManifest[]): void {
    for (const hook of succeeded) if (hasDeletePolicy(hook, 'hook-succeeded')) runner.delete(hook)
  }
  for (const [index, hook] of hooks.entries()) {
    if (hasDeletePolicy(hook, 'before-hook-creation')) runner.delete(hook)
    const failure = runHook(cluster, hook, event, within, runner)
    if (failure === undefined) continue
    runner.beforeCleanup?.()
    if (runner.cleansUpAfterFailure) {
      if (hasDeletePolicy(hook, 'hook-failed')) runner.delete(hook)
      deleteSucceeded(hooks.slice(0, index))
    }
    throw new HookFailedError(cluster, hook, failure)
  }
  runner.beforeCleanup?.()
  deleteSucceeded([...hooks].reverse())
}

/**
 * Creates the hooks of one sync wave together, as Argo CD does. Returns them with their generated names, and a watch for
 * each that runs to completion.
 */
export function startHooks(
  cluster: InstallTarget,
  wave: readonly LocatedManifest[],
  input: readonly LocatedManifest[],
  event: HookEvent,
  within: Duration,
): { readonly hooks: readonly LocatedManifest[]; readonly watches: readonly HookWatch[] } {
  const runner = createKubectlHookRunner(cluster, input, event, within)
  // A chart may have a hook of one name for the installation and for the upgrade. Argo CD takes the last.
  const named = new Map(listNamedHooks(cluster, wave, event).map((hook) => [getManifestId(hook), hook]))
  const hooks = [...named.values()].sort((a, b) => Number(runsToCompletion(a)) - Number(runsToCompletion(b)))
  for (const hook of hooks) if (hasDeletePolicy(hook, 'before-hook-creation')) runner.delete(hook)
  for (const hook of hooks) {
    runner.create(hook)
    awaitUsable(cluster, [hook])
  }
  // To Argo CD, a Pod that is restarted is healthy as soon as it is ready.
  const isLastingPod = ({ resource, object }: LocatedManifest): boolean =>
    resource === 'pods' && ((object as Pod).spec?.restartPolicy ?? 'Always') === 'Always'
  const finite = hooks.filter((hook) => runsToCompletion(hook) && !isLastingPod(hook))
  return { hooks, watches: finite.map((hook) => watchHook(cluster, hook, event, within, runner)) }
}

function runHook(
  cluster: InstallTarget,
  hook: LocatedManifest,
  event: HookEvent,
  within: Duration,
  runner: HookRunner,
): HookFailure | undefined {
  for (;;) {
    runner.create(hook)
    awaitUsable(cluster, [hook], runner.waitUntil)
    const watch = runsToCompletion(hook) ? watchHook(cluster, hook, event, within, runner) : undefined
    if (watch !== undefined) runner.waitUntil(() => watch.poll() !== 'running', toMilliseconds(within))
    const failure = watch?.findFailure()
    if (!runner.onEnd?.(hook, failure)) return failure
  }
}

type HookState = 'running' | 'succeeded' | 'failed'

/** Follows a Job or a Pod to its end. */
export interface HookWatch {
  readonly hook: LocatedManifest
  /** Must be called after each write, because a hook that has ended may be deleted at once. */
  poll(): HookState
  /** Is called once, when the wait is over, so a hook that still runs has timed out. */
  findFailure(): HookFailure | undefined
}

function watchHook(
  cluster: InstallTarget,
  hook: LocatedManifest,
  event: HookEvent,
  within: Duration,
  runner: HookRunner,
): HookWatch {
  let state: HookState = 'running'
  // The mirror of a real cluster may not have the hook yet.
  let hasExisted = false
  let lateObjects: readonly string[] | undefined
  function poll(): HookState {
    if (state !== 'running') return state
    const live = findLive(cluster, hook)
    hasExisted ||= live !== undefined
    const phase = (live as Pod | undefined)?.status?.phase
    // A Job that gives up deletes its active pods, and has failed only when those are gone.
    if (hasTrueCondition(live, 'FailureTarget')) lateObjects ??= runner.describeLateObjects(hook)
    const wasDeleted = hasExisted && live === undefined
    if (hasTrueCondition(live, 'Failed') || phase === 'Failed' || wasDeleted) state = 'failed'
    if (hasTrueCondition(live, 'Complete') || phase === 'Succeeded') state = 'succeeded'
    return state
  }
  function findFailure(): HookFailure | undefined {
    if (poll() === 'succeeded') {
      cluster.assumedWrites.noteHookSuccess(hook)
      return undefined
    }
    lateObjects ??= runner.describeLateObjects(hook)
    const phase = (isArgoHook(hook) && findArgoPhase(hook, event)) || event
    if (state === 'running')
      return { reason: 'HookTimeout', message: `the ${phase} hook did not finish within ${within}`, lateObjects }
    const live = findLive(cluster, hook)
    if (live === undefined) return { reason: 'HookFailed', message: `the ${phase} hook was deleted before it finished` }
    const explanation = getObjectCondition(live, 'Failed')?.reason ?? 'a container failed'
    return { reason: 'HookFailed', message: `the ${phase} hook failed: ${explanation}`, lateObjects }
  }
  return { hook, poll, findFailure }
}

export function deleteHook(cluster: InstallTarget, hook: LocatedManifest, within = HELM_TIMEOUT): void {
  if (findLive(cluster, hook) === undefined) return
  const { failures } = runCommand(cluster, toDeleteCommand(hook.resource, hook.object), within)
  if (findLive(cluster, hook) === undefined) return
  // A hook that is still terminating is held by a finalizer or its node, which a retry does not change.
  const isTerminating = findLive(cluster, hook)?.metadata.deletionTimestamp !== undefined
  const failure = (isTerminating ? undefined : failures?.[0]) ?? { reason: 'HookTimeout' }
  throw new HookFailedError(cluster, hook, { ...failure, message: 'the hook could not be deleted' })
}
