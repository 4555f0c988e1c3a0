/** Explains a failed hook by the objects that it needs, and that its own chart creates only later. */
import type { DiagnosisReader } from '#cluster-core/diagnosis/blocker'
import { diagnose } from '#cluster-core/diagnosis/diagnose'
import { findServiceByHost } from '#cluster-core/queries/dependencies'
import { type HookEvent, isHook, listHookEvents, listHooks } from '#manifests/hooks'
import { getKeys, listPodReferences } from '#manifests/placeholders'
import { getManifestId } from '#manifests/source-position'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'

/**
 * Returns a line for each such object.
 *
 * @param manifests The objects and hooks of the chart.
 */
export function describeLateObjects(
  reader: DiagnosisReader,
  hook: ManifestObject,
  event: HookEvent,
  manifests: readonly ManifestObject[],
): string[] {
  const findLive = ({ resource, object: { metadata } }: ManifestObject) =>
    reader.get(resource, metadata.name, metadata.namespace)
  const liveHook = findLive(hook)
  const blockers = liveHook === undefined ? [] : diagnose(reader, liveHook)
  const failedHosts = blockers.flatMap(({ destination }) => destination?.replace(/:\d+$/, '') ?? [])
  return manifests.flatMap((manifest) => {
    const order = describeLaterOrder(hook, event, manifest)
    const need = order && describeUnmetNeed(hook.object, failedHosts, manifest.object, () => findLive(manifest))
    return need ? `The hook needs ${need}, which its own chart creates only ${order}` : []
  })
}

/** Says when the command would create `other`, and what to do, if that is after the hook. */
export function describeLaterOrder(hook: ManifestObject, event: HookEvent, other: ManifestObject): string | undefined {
  const events = listHookEvents(other)
  if (events.includes(event)) {
    const isLater = listHooks([other, hook], event)[0] === hook
    return isLater ? `as a later ${event} hook. Give that a lower weight than this hook` : undefined
  }
  if (!event.startsWith('pre-')) return undefined
  const postEvent = event.replace('pre-', 'post-')
  const advice = `Make that a ${event} hook with a lower weight`
  if (events.includes(postEvent)) return `as a ${postEvent} hook. ${advice}`
  if (isHook(other) || event === 'pre-delete') return undefined
  // A Service alone would have no pods.
  if (other.resource === 'services') return `after the ${event} hooks. Run this hook ${postEvent}`
  return `after the ${event} hooks. ${advice}, or run this hook ${postEvent}`
}

/**
 * Names `object`, or a key of it, if the hook needs it and the cluster lacks it.
 *
 * @param failedHosts The hosts that the hook has failed to connect to.
 * @param findLive Returns the cluster's version of `object`.
 */
export function describeUnmetNeed(
  hook: ApiObject,
  failedHosts: readonly string[],
  object: ApiObject,
  findLive: () => ApiObject | undefined,
): string | undefined {
  const { kind, metadata } = object
  const { namespace } = hook.metadata
  const isInScope = !metadata.namespace || metadata.namespace === namespace
  const references = listPodReferences(hook).filter(
    (each) => isInScope && each.kind === kind && each.name === metadata.name,
  )
  const isCalled = kind === 'Service' && failedHosts.some((host) => findServiceByHost(host, namespace, [object]))
  if (references.length === 0 && !isCalled) return undefined
  const id = getManifestId({ object })
  const live = findLive()
  if (live === undefined) return id
  const requiredKeys = references.flatMap(({ keys, areSubPaths }) => (areSubPaths ? [] : keys))
  const newKey = requiredKeys.find((key) => getKeys(object).includes(key) && !getKeys(live).includes(key))
  return newKey && `the key ${newKey} of ${id}`
}
