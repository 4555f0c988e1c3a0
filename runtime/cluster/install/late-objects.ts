/** Explains a failed hook, or a blocked sync wave, by the objects that it needs, and that are created only later. */

import type { RegisteredApiService } from '#api/meta/api-service'
import { getStorageClassName } from '#api/storage/binding'
import { ruleAllows } from '#machines/control-plane/kube-apiserver/rbac/rules'
import { findGeneratedSecretId } from '#manifests/generated-secrets'
import {
  findArgoPhase,
  getWave,
  getWeight,
  type HookEvent,
  isArgoHook,
  isHook,
  isSyncedByArgo,
  isSyncHook,
  listHookEvents,
  listHooks,
} from '#manifests/hooks'
import { findPodSpec, getKeys, listEntries, listGeneratedSecrets, listPodReferences } from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject, HorizontalPodAutoscaler, PersistentVolumeClaim, rbac, StorageClass } from '#protocol/objects'
import { describeApiDenials } from '#runtime/cluster-state/diagnosis/api-denials'
import { diagnose } from '#runtime/cluster-state/diagnosis/diagnose'
import { createLiveReader, type DiagnosedCluster } from '#runtime/cluster-state/diagnosis/live-reader'
import { findServiceByHost } from '#runtime/cluster-state/queries/dependencies'
import { dropNulls } from '#runtime/cluster-state/queries/pod-templates'
import { WORKLOAD_RESOURCES } from '#runtime/cluster-state/queries/workloads'
import { findOwner, listStages } from './stages.ts'

/** Returns a function that names what `needy` lacks of one of the manifests: the object, a key, or the Secret made of it. */
function createNeedFinder(
  cluster: DiagnosedCluster,
  needy: LocatedManifest,
  manifests: readonly LocatedManifest[],
): (manifest: LocatedManifest) => string | undefined {
  const reader = createLiveReader(cluster)
  const findLive = ({ resource, object: { metadata } }: ManifestObject) =>
    reader.get(resource, metadata.name, metadata.namespace)
  const live = findLive(needy)
  const blockers = live === undefined ? [] : diagnose(reader, live)
  const failedHosts = blockers.flatMap(({ destination }) => (destination ? toRequestedHost(destination) : []))
  const grants = describeApiDenials(cluster.system, blockers).flatMap((denial) => {
    const clusterRoles = cluster.reader.mirror ? [] : reader.list('clusterroles.rbac.authorization.k8s.io')
    return findGrant(denial, [...manifests.map(({ object }) => object), ...clusterRoles])
  })
  const secrets = listGeneratedSecrets(manifests)
  const describeNeed = (manifest: ManifestObject) =>
    describeUnmetNeed(needy.object, failedHosts, manifest.object, () => findLive(manifest))
  return (manifest) => {
    if (grants.includes(manifest.object) && findLive(manifest) === undefined) return getManifestId(manifest)
    const secretId = findGeneratedSecretId(manifest.object)
    const secret = secrets.find((each) => getManifestId(each) === secretId)
    if (secret === undefined) return describeNeed(manifest)
    const need = describeNeed(secret)
    return need && `${need} from ${getManifestId(manifest)}`
  }
}

/**
 * Returns a line for each object that a hook needs, and that is created only later.
 *
 * @param manifests The objects and hooks that are installed together with the hook.
 */
export function describeLateObjects(
  cluster: DiagnosedCluster,
  hook: LocatedManifest,
  event: HookEvent,
  manifests: readonly LocatedManifest[],
): string[] {
  const findNeed = createNeedFinder(cluster, hook, manifests)
  const laterObjects = listLaterObjects(hook, event, manifests)
  return manifests.flatMap((manifest) => {
    const order = describeCreation(hook, event, manifest, laterObjects)
    if (order === undefined) return []
    const need = findNeed(manifest)
    return need ? `The hook needs ${need}, which ${order}` : []
  })
}

/** Returns the index in `SYNC_PHASES` of the first phase that creates an object, or -1 if no sync does. */
function findPhaseIndex(manifest: LocatedManifest): number {
  const events = listHookEvents(manifest)
  if (events.includes('pre-install')) return 0
  if (!isHook(manifest) || isSyncHook(manifest)) return 1
  return events.includes('post-install') ? 2 : -1
}

/** Says what `other` is needed for, if a claim, an autoscaler or an APIService cannot become healthy without it. */
function describeDependency(cluster: DiagnosedCluster, needy: ApiObject, other: ApiObject): string | undefined {
  const { name, namespace } = needy.metadata
  const id = getManifestId({ object: other })
  if (needy.kind === 'HorizontalPodAutoscaler') {
    const target = (needy as HorizontalPodAutoscaler).spec.scaleTargetRef
    return id === `${target.kind}/${namespace}/${target.name}` ? `its target ${id}` : undefined
  }
  if (needy.kind === 'APIService') {
    const { service } = (needy as RegisteredApiService).spec ?? {}
    return id === `Service/${service?.namespace}/${service?.name}` ? id : undefined
  }
  if (needy.kind !== 'PersistentVolumeClaim') return undefined
  const claim = cluster.reader.find('persistentvolumeclaims', name, namespace) as PersistentVolumeClaim
  const className = getStorageClassName(claim)
  if ([`StorageClass/${className}`, `PersistentVolume/${claim.spec?.volumeName}`].includes(id)) return id
  const storageClass = cluster.reader.find('storageclasses.storage.k8s.io', className) as StorageClass | undefined
  const mountsClaim = (user: ApiObject): boolean =>
    user.metadata.namespace === namespace &&
    listPodReferences(user).some((each) => each.kind === needy.kind && each.name === name)
  const awaitsPod = storageClass?.volumeBindingMode === 'WaitForFirstConsumer'
  if (!awaitsPod || !mountsClaim(other) || cluster.reader.list('pods', namespace).some(mountsClaim)) return undefined
  return `a pod of ${id} (the StorageClass ${className} has WaitForFirstConsumer)`
}

/** Returns a line for each object that an unhealthy one needs, and that Argo CD creates only once the latter is healthy. */
export function describeLaterWaves(
  cluster: DiagnosedCluster,
  needy: LocatedManifest,
  manifests: readonly LocatedManifest[],
): string[] {
  if (!isSyncedByArgo(needy) && !isHook(needy)) return []
  const own = manifests.filter((each) => findOwner(each) === findOwner(needy))
  const findNeed = WORKLOAD_RESOURCES.includes(needy.resource)
    ? createNeedFinder(cluster, needy, own)
    : ({ object }: LocatedManifest) => describeDependency(cluster, needy.object, object)
  const phase = findPhaseIndex(needy)
  const wave = getWave(needy)
  const { kind } = needy.object
  function describeOrder(other: LocatedManifest): string | undefined {
    const otherPhase = findPhaseIndex(other)
    const otherWave = getWave(other)
    if (otherPhase < phase || (otherPhase === phase && otherWave <= wave)) return undefined
    // A Service that came earlier by itself would have no pods, and a workload may be late for a reason.
    const staysInPlace = other.resource === 'services' || findPodSpec(other.object) !== undefined
    if (otherPhase === phase) {
      const advice = staysInPlace
        ? `this ${kind} an ${SYNC_WAVE} of at least ${otherWave}`
        : `that an ${SYNC_WAVE} of at most ${wave}`
      return `in sync wave ${otherWave}. Give ${advice}`
    }
    const advice = staysInPlace
      ? `this ${kind} ${PHASE_MEMBERS[otherPhase]}, with an ${SYNC_WAVE} of at least ${otherWave}`
      : `that ${PHASE_MEMBERS[phase]}, with an ${SYNC_WAVE} of at most ${wave}`
    return `in the ${SYNC_PHASES[otherPhase]} phase. Make ${advice}`
  }
  return own.flatMap((other) => {
    const order = describeOrder(other)
    const need = order && findNeed(other)
    return need ? `The ${kind} needs ${need}, which Argo CD creates only ${order}` : []
  })
}

/** Lists the objects, apart from hooks, that are applied after a hook has run. */
function listLaterObjects(
  hook: LocatedManifest,
  event: HookEvent,
  manifests: readonly LocatedManifest[],
): ReadonlySet<LocatedManifest> {
  const stages = listStages(manifests).map((stage) => stage.manifests)
  const own = stages.findIndex((stage) => stage.some(({ source }) => source === hook.source))
  const later = stages.slice(event.startsWith('pre-') ? own : own + 1)
  return new Set(later.flat().filter((each) => !isHook(each)))
}

/** Says what creates `other`, and what to do, if that happens after the hook. */
function describeCreation(
  hook: LocatedManifest,
  event: HookEvent,
  other: LocatedManifest,
  laterObjects: ReadonlySet<LocatedManifest>,
): string | undefined {
  // A copy of a loaded object has no source, and may well be from the same chart.
  if (findOwner(hook) === findOwner(other) || hook.source === undefined || other.source === undefined) {
    if (isArgoHook(hook)) return describeLaterSync(hook, event, other)
    const order = describeLaterOrder(hook, event, other)
    return order && `its own chart creates only ${order}`
  }
  if (!laterObjects.has(other)) return undefined
  const { chart, application } = hook.source
  const origin = other.source.application ?? other.source.chart ?? other.source.file
  const creation = `${origin} creates only after this hook`
  // The order of the paths decides only for the hooks of a chart.
  const canReorder = chart !== undefined && application === undefined && other.source.application === undefined
  return canReorder ? `${creation}. List ${origin} before ${chart}` : creation
}

const SYNC_WAVE = 'argocd.argoproj.io/sync-wave'
const SYNC_PHASES = ['PreSync', 'Sync', 'PostSync']
const PHASE_MEMBERS = ['a PreSync hook', 'an ordinary object', 'a PostSync hook']

/** Says in which phase or wave Argo CD creates `other`, and what to do, if that is after the hook. */
function describeLaterSync(hook: LocatedManifest, event: HookEvent, other: LocatedManifest): string | undefined {
  const phase = findArgoPhase(hook, event)
  const otherEvent = [event.replace('post-', 'pre-'), event.replace('pre-', 'post-')].find((each) =>
    listHookEvents(other).includes(each),
  )
  const otherPhase = isHook(other) ? otherEvent && findArgoPhase(other, otherEvent as HookEvent) : 'Sync'
  if (!phase || !otherPhase) return undefined
  // A Service that came earlier by itself would have no pods.
  const isService = other.resource === 'services'
  if (phase === otherPhase) {
    const [wave, otherWave] = [getWeight(hook), getWeight(other)]
    const advice = isService ? `this hook an ${SYNC_WAVE} above ${otherWave}` : `that an ${SYNC_WAVE} below ${wave}`
    return otherWave > wave
      ? `Argo CD creates only in sync wave ${otherWave}, after this hook's wave ${wave}. Give ${advice}`
      : undefined
  }
  if (!SYNC_PHASES.includes(phase) || SYNC_PHASES.indexOf(otherPhase) < SYNC_PHASES.indexOf(phase)) return undefined
  const postpone = `this a ${otherPhase} hook in a later wave than that`
  const advice = isService ? postpone : `that a ${phase} hook with a lower ${SYNC_WAVE}, or make ${postpone}`
  return `Argo CD creates only in the ${otherPhase} phase. Make ${advice}`
}

/** Drops the port, and a search domain without a namespace, which the nslookup of BusyBox appends to a short name. */
export const toRequestedHost = (destination: string): string =>
  destination.replace(/:\d+$/, '').replace(/^([^.]+)(?:\.svc)?\.cluster\.local\.?$/, '$1')

const DENIAL =
  /User "system:serviceaccount:(.+?)" cannot (\w+) resource "([^"/]+)\/?(.*?)" in API group "(.*?)"(?: in the namespace "(.+?)")?/

/** Returns a binding and its role that would allow the request of the API server's message, or nothing. */
export function findGrant(denial: string, objects: readonly ApiObject[]): ApiObject[] {
  const [, account, verb = '', resource = '', subresource = '', group = '', namespace] = DENIAL.exec(denial) ?? []
  const request = { verb, resource, group, ...(subresource && { subresource }) }
  return findGrantOf(account, request, namespace, objects)
}

/**
 * Returns a binding and its role that would allow a request, or nothing.
 *
 * @param account A ServiceAccount, as `namespace:name`.
 */
export function findGrantOf(
  account: string | undefined,
  request: Parameters<typeof ruleAllows>[1],
  namespace: string | undefined,
  objects: readonly ApiObject[],
): ApiObject[] {
  const inScope = objects.filter(({ kind, metadata }) => kind.startsWith('Cluster') || metadata.namespace === namespace)
  for (const binding of inScope.filter(({ kind }) => /^(Cluster)?RoleBinding$/.test(kind))) {
    const { subjects, roleRef } = binding as Partial<rbac.RoleBinding>
    const isAccount = (subject: rbac.Subject): boolean =>
      subject.kind === 'ServiceAccount' && `${subject.namespace || namespace}:${subject.name}` === account
    const role = inScope.find(({ kind, metadata }) => kind === roleRef?.kind && metadata.name === roleRef.name)
    if (role === undefined || !listEntries(subjects).some(([, subject]) => isAccount(subject))) continue
    const { rules } = dropNulls(role) as rbac.Role
    const validRules = listEntries(rules).filter(([, rule]) => Object.values(rule).every(Array.isArray))
    if (validRules.some(([, rule]) => ruleAllows(rule, request))) return [binding, role]
  }
  return []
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
  return `after the ${event} hooks. ${advice}, or run this hook ${postEvent} if no pod needs its work`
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
