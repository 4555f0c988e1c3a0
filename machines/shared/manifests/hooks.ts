/** Helm's hook annotations (helm.sh/docs/topics/charts_hooks), and their counterparts in Argo CD. */
import type { ManifestObject } from '#protocol/kubectl'
import type { LocatedManifest } from './problems.ts'

export type HookEvent = `${'pre' | 'post'}-${'install' | 'upgrade' | 'rollback' | 'delete'}` | 'test'
type DeletePolicy = 'before-hook-creation' | 'hook-succeeded' | 'hook-failed'

const readList = ({ object }: ManifestObject, annotation: string): readonly string[] | undefined =>
  object.metadata.annotations?.[annotation]
    ?.toString()
    .split(',')
    .map((value) => value.trim().toLowerCase())

const ARGO_EVENTS: ReadonlyMap<string, readonly HookEvent[]> = new Map([
  ['presync', ['pre-install', 'pre-upgrade']],
  ['sync', ['post-install', 'post-upgrade']],
  ['postsync', ['post-install', 'post-upgrade']],
  ['predelete', ['pre-delete']],
])

/** Argo CD cannot tell an installation from an upgrade, so it runs Helm's hooks for either at every sync. */
const HELM_EVENT_PHASES: ReadonlyMap<string, string> = new Map([
  ['pre-install', 'presync'],
  ['pre-upgrade', 'presync'],
  ['post-install', 'postsync'],
  ['post-upgrade', 'postsync'],
])

export const isSyncedByArgo = ({ source }: LocatedManifest): boolean =>
  source?.application?.startsWith('Application/') ?? false

/** Empty for an object that is not a hook. If an object has both annotations, the tool that installs it prefers its own. */
export function listHookEvents(manifest: LocatedManifest): readonly string[] {
  const helmEvents = readList(manifest, 'helm.sh/hook')?.map((event) => event.replace(/^test-success$/, 'test'))
  if (helmEvents !== undefined && !isSyncedByArgo(manifest)) return helmEvents
  const phases =
    readList(manifest, 'argocd.argoproj.io/hook') ?? helmEvents?.map((event) => HELM_EVENT_PHASES.get(event) ?? event)
  return phases === undefined ? [] : [...new Set(phases.flatMap((phase) => ARGO_EVENTS.get(phase) ?? phase))]
}

/** Whether annotations, which may be null, give Argo CD an option such as `Prune=false`. */
export const hasSyncOption = (annotations: Readonly<Record<string, string>> | undefined, option: string): boolean =>
  String(annotations?.['argocd.argoproj.io/sync-options']).split(/, */).includes(option)

/** Whether Argo CD runs the hook together with the objects of its sync wave. */
export const isSyncHook = (manifest: LocatedManifest): boolean =>
  isSyncedByArgo(manifest) && (readList(manifest, 'argocd.argoproj.io/hook')?.includes('sync') ?? false)

/** It is 0 for an object that Argo CD does not install. */
export function getSyncWave(manifest: LocatedManifest): number {
  if (!isSyncedByArgo(manifest)) return 0
  const written = readList(manifest, 'argocd.argoproj.io/sync-wave') ?? readList(manifest, 'helm.sh/hook-weight')
  return Number(written?.[0]) || 0
}

export const isHook = (manifest: ManifestObject): boolean => listHookEvents(manifest).length > 0

/** Helm takes an object with only Argo CD's annotation for an ordinary one. */
export const isHelmHook = (manifest: ManifestObject): boolean => readList(manifest, 'helm.sh/hook') !== undefined

/** Whether a hook is written for Argo CD, or run by it. */
export const isArgoHook = (hook: LocatedManifest): boolean => isSyncedByArgo(hook) || !isHelmHook(hook)

/** Returns Argo CD's name for the phase in which a hook runs at `event`, if it has one. */
export function findArgoPhase(hook: ManifestObject, event: HookEvent): string | undefined {
  if (/^pre-(install|upgrade)$/.test(event)) return 'PreSync'
  if (!/^post-(install|upgrade)$/.test(event)) return event === 'pre-delete' ? 'PreDelete' : undefined
  return readList(hook, 'argocd.argoproj.io/hook')?.includes('sync') ? 'Sync' : 'PostSync'
}

/** Reads a hook's weight and delete policies as Helm does, which ignores the annotations of Argo CD. */
export const getHelmHookSettings = (hook: ManifestObject) => ({
  weight: Number(readList(hook, 'helm.sh/hook-weight')?.[0]) || 0,
  deletePolicies: readList(hook, 'helm.sh/hook-delete-policy'),
})

export const hasDeletePolicy = (hook: ManifestObject, policy: DeletePolicy): boolean =>
  hook.object.kind !== 'CustomResourceDefinition' &&
  (readList(hook, 'helm.sh/hook-delete-policy') ?? ['before-hook-creation']).includes(policy)

/** Whether Argo CD deletes the hook when the whole sync has succeeded. It reads Helm's policy too. */
export const isDeletedAfterSync = (hook: LocatedManifest): boolean =>
  hasDeletePolicy(hook, 'hook-succeeded') ||
  (readList(hook, 'argocd.argoproj.io/hook-delete-policy')?.includes('hooksucceeded') ?? false)

/** Whether the object of a hook that has succeeded is still there when the hook is due again. Argo CD reads both policies. */
export function isLeftOverAfterSuccess(hook: LocatedManifest): boolean {
  const ofArgo = isArgoHook(hook) ? readList(hook, 'argocd.argoproj.io/hook-delete-policy') : undefined
  const policies = [...(readList(hook, 'helm.sh/hook-delete-policy') ?? []), ...(ofArgo ?? [])]
  const has = (policy: DeletePolicy): boolean =>
    policies.includes(policy) || policies.includes(policy.replaceAll('-', ''))
  if (hook.object.kind === 'CustomResourceDefinition') return false
  return has('hook-failed') && !has('hook-succeeded') && !has('before-hook-creation')
}

export function getWeight(hook: ManifestObject): number {
  if (isSyncedByArgo(hook)) return getSyncWave(hook)
  return Number((readList(hook, 'helm.sh/hook-weight') ?? readList(hook, 'argocd.argoproj.io/sync-wave'))?.[0]) || 0
}

/** Unlike `getSyncWave`, it also orders the hooks that are written for Argo CD, and loaded without their Application. */
export const getWave = (manifest: LocatedManifest): number =>
  isHook(manifest) ? getWeight(manifest) : getSyncWave(manifest)

export const runsToCompletion = ({ resource }: ManifestObject): boolean => ['pods', 'jobs.batch'].includes(resource)

/** Lists the hooks of an event by weight, then name. Among equals, Jobs and Pods follow what they may need. */
export const listHooks = <T extends ManifestObject>(manifests: readonly T[], event: HookEvent): T[] =>
  manifests
    .filter((manifest) => listHookEvents(manifest).includes(event))
    .sort((a, b) => {
      const [nameA = '', nameB = ''] = [a.object.metadata.name, b.object.metadata.name]
      return (
        getWeight(a) - getWeight(b) ||
        Number(nameA > nameB) - Number(nameA < nameB) ||
        Number(runsToCompletion(a)) - Number(runsToCompletion(b))
      )
    })

/** The objects that an installation creates, without the hooks of tests, upgrades, rollbacks and deletions. */
export const listInstalledManifests = <T extends ManifestObject>(manifests: readonly T[]): T[] =>
  manifests.filter(
    (manifest) => !isHook(manifest) || listHookEvents(manifest).some((event) => /^(pre|post)-install$/.test(event)),
  )

/** Whether an upgrade creates the object, and an installation does not. */
export const isUpgradeOnlyHook = (manifest: ManifestObject): boolean =>
  listInstalledManifests([manifest]).length === 0 &&
  listHookEvents(manifest).some((event) => /^(pre|post)-upgrade$/.test(event))

/** Returns a hook without its annotations, so that it counts as an object of an installation. */
export const toOrdinaryManifest = ({ resource, object }: ManifestObject): ManifestObject => ({
  resource,
  object: { ...object, metadata: { ...object.metadata, annotations: {} } },
})
