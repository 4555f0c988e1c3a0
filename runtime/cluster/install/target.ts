/** What every part of an installation needs: the cluster, its live objects, commands and waits. */

import { type Duration, toMilliseconds } from '#actor-model/options/duration'
import { CRD_RESOURCE, type CustomResourceDefinition } from '#api/crd/crd'
import { findResourceByKind, findResourceByName } from '#api/schema/schema'
import { getPlaceholderReason } from '#manifests/placeholders'
import type { KubectlCommand, ManifestObject } from '#protocol/kubectl'
import type { ReadableCluster } from '#runtime/cluster-state/queries/object-reader'
import { hasTrueCondition } from '#runtime/cluster-state/queries/views'
import type { Kubectl } from '../commands/kubectl.ts'
import type { KubectlResult } from '../commands/kubectl-result.ts'
import type { ClusterClock } from '../time/clock.ts'
import { DEFAULT_WITHIN } from '../waits/waiting.ts'

/** The part of `Cluster` that an installation needs. */
export interface InstallTarget extends ReadableCluster {
  readonly now: number
  readonly clock: ClusterClock
  readonly kubectl: Kubectl
  readonly assumedWrites: { noteHookSuccess(hook: ManifestObject): void }
}

/** Advances simulated time until a condition holds or a limit has passed. */
export type WaitUntil = (condition: () => boolean, withinMs: number) => void

export function waitUntil({ clock }: InstallTarget, condition: () => boolean, withinMs: number): void {
  clock.advance(condition, { withinMs, every: 'step' })
}

const PREREQUISITE_TIMEOUT_MS = 10_000

/** Returns the cluster's present version of an object, or undefined if it lacks the object or its resource. */
export const findLive = (cluster: InstallTarget, { resource, object: { metadata } }: ManifestObject) =>
  findResourceByName(cluster.reader.profile, resource) &&
  cluster.reader.find(resource, metadata.name, metadata.namespace)

/** Whether the simulator has made up the object: a namespace that was asked for, or something declared or assumed. */
export const isPlaceholder = ({ object }: ManifestObject) =>
  ['requested', 'provided', 'assumed'].includes(getPlaceholderReason(object) ?? '')

const servesEveryVersion = ({ reader }: InstallTarget, { spec }: CustomResourceDefinition): boolean =>
  spec.versions.every(({ name }) => findResourceByKind(reader.profile, `${spec.group}/${name}`, spec.names.kind))

/**
 * Advances time until the Namespaces among `manifests` accept pods, and the CRDs among them are served. A timeout is not
 * an error here: the objects that depend on these are then rejected with the reason.
 */
export function awaitUsable(
  cluster: InstallTarget,
  manifests: readonly ManifestObject[],
  wait: WaitUntil = (condition, withinMs) => waitUntil(cluster, condition, withinMs),
): void {
  const deadlineMs = cluster.now + PREREQUISITE_TIMEOUT_MS
  for (const manifest of manifests) {
    const { name } = manifest.object.metadata
    const withinMs = deadlineMs - cluster.now
    // Admission rejects Pods until their ServiceAccount exists.
    if (manifest.resource === 'namespaces')
      wait(() => cluster.reader.find('serviceaccounts', 'default', name) !== undefined, withinMs)
    const isServed = (): boolean =>
      findResourceByName(cluster.reader.profile, name) !== undefined &&
      (!isPlaceholder(manifest) || servesEveryVersion(cluster, manifest.object as CustomResourceDefinition)) &&
      hasTrueCondition(findLive(cluster, manifest), 'Established')
    if (manifest.resource === CRD_RESOURCE) wait(isServed, withinMs)
  }
}

/** Runs one command of an installation, without retries. A failure or a timeout is returned, and not thrown. */
export function runCommand(
  cluster: InstallTarget,
  command: KubectlCommand,
  within: Duration = DEFAULT_WITHIN,
): KubectlResult {
  const withinMs = toMilliseconds(within)
  const { runner } = cluster.kubectl
  const id = runner.start(command)
  waitUntil(cluster, () => runner.getResult(id) !== undefined, withinMs)
  return runner.getResult(id) ?? runner.interrupt(id, withinMs)
}
