/** `helm uninstall`. */
import type { ManifestObject } from '#protocol/kubectl'
import { isKeptByHelm, RESOURCE_POLICY_ANNOTATION } from '../install/prune.ts'
import { ReleaseError, runAll } from './client.ts'
import type { HelmSession } from './session.ts'
import { type Revision, transition } from './storage.ts'

/** Other kinds follow in alphabetical order. Helm 3 does not know the first two. */
const UNINSTALL_ORDER =
  `ValidatingWebhookConfiguration MutatingWebhookConfiguration APIService Ingress IngressClass Service CronJob Job
  StatefulSet HorizontalPodAutoscaler Deployment ReplicaSet ReplicationController Pod DaemonSet RoleBinding Role
  ClusterRoleBinding ClusterRole CustomResourceDefinition PersistentVolumeClaim PersistentVolume StorageClass ConfigMap
  Secret ServiceAccount PodDisruptionBudget LimitRange ResourceQuota NetworkPolicy Namespace PriorityClass`.split(/\s+/)

export function uninstall(session: HelmSession, history: readonly Revision[]): string {
  const { command, storage, client, major } = session
  const last = history.at(-1)
  if (last === undefined)
    throw new ReleaseError(`uninstall: Release not loaded: ${command.release}: release: not found`)
  const purge = (): void => runAll(history.map((revision) => () => storage.delete(revision)))
  const confirmation = `release "${command.release}" uninstalled\n`
  if (last.status === 'uninstalled') {
    if (command.keepHistory) throw new ReleaseError(`the release named "${command.release}" is already deleted`)
    purge()
    return confirmation
  }
  const release = transition(last.read(), 'uninstall', 'Deletion in progress (or silently failed)')
  release.info = { ...release.info, deleted: session.timestamp }
  session.runHooks(release, 'pre-delete', major === 4)
  storage.tryUpdate(release)
  const objects = sortForUninstall(session.listObjects(release), major)
  session.hasObjects = objects.length > 0
  // Unlike an upgrade, this spares an object with any resource policy, although only `keep` is reported.
  const deleted = objects.filter(
    ({ object }) => object.metadata.annotations?.[RESOURCE_POLICY_ANNOTATION] === undefined,
  )
  runAll(deleted.map((each) => () => client.delete(each)))
  // Helm 3 does not wait when it removes an installation that has failed.
  const waits = command.wait !== undefined && (major === 4 || command.verb === 'uninstall')
  runAll([
    () => session.awaitDeletion(waits ? deleted : []),
    () => session.runHooks(release, 'post-delete', major === 4),
    () => {
      if (!command.keepHistory) return purge()
      storage.tryUpdate(transition(release, 'succeed', command.description || 'Uninstallation complete'))
      if (major === 4) storage.supersedeDeployed()
    },
  ])
  const kept = objects
    .filter(({ object }) => isKeptByHelm(object))
    .map(({ object }) => `[${object.kind}] ${object.metadata.name}\n`)
  if (kept.length === 0) return confirmation
  return `These resources were kept due to the resource policy:\n${kept.join('')}\n${confirmation}`
}

function sortForUninstall(manifests: readonly ManifestObject[], major: 3 | 4): ManifestObject[] {
  const order = major === 3 ? UNINSTALL_ORDER.slice(2) : UNINSTALL_ORDER
  const others = manifests.map(({ object }) => object.kind).sort()
  const kinds = [...order, ...others]
  return [...manifests].sort((a, b) => kinds.indexOf(a.object.kind) - kinds.indexOf(b.object.kind))
}
