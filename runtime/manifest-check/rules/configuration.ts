/** Rules for configuration that does not reach running pods, and for data that is lost with a pod. */

import { groupBy } from '#actor-model/base/collections'
import { parseImageName } from '#api/meta/image-name'
import { deepEqual } from '#base/collections/equality'
import { findDatabaseImage } from '#machines/container/images/databases'
import { findReloadAnnotation } from '#manifests/reloaders'
import { listConfiguration } from '#runtime/cluster-state/queries/configuration'
import { listDroppedCalls } from '#runtime/cluster-state/queries/dropped-calls'
import { getId, getTemplatePod } from '#runtime/cluster-state/queries/pod-templates'
import { isUsedBy } from '#runtime/cluster-state/queries/usage'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { type FactOf, listFacts } from '../observation/facts.ts'
import { isInitialDeployment, type Observation } from '../observation/observation.ts'
import { type ClusterView, findStored } from '../queries/objects.ts'
import { type Detection, defineRule } from './rule.ts'

/** Lists the workloads with a pod that the apply did not replace. Such a pod keeps its old environment and token. */
const listWorkloadsWithOldPods = (observation: Observation): Workload[] =>
  (listFacts(observation, 'apply').length > 0 ? observation.histories : [])
    .filter(({ workload, pods }) => workload.pods.some(({ metadata }) => pods.has(metadata.uid)))
    .map(({ workload }) => workload)

const UNAPPLIED_VARIABLE = {
  detail: 'env',
  assumption:
    'Nothing else restarts the pods. If a Helm chart generates the value, the chart does not reuse the old value through lookup.',
  fix: 'Keep the old value if it is generated, or if a database has stored it. Otherwise put a hash of the values in the pod annotation checksum/config.',
}
const UNAPPLIED_FILE = {
  detail: 'files',
  assumption: 'The application does not reload the file while it runs, and nothing else restarts the pods.',
  fix: 'Put a hash of the files in the pod annotation checksum/config, or use a configMapGenerator of kustomize.',
}

/** Finds the variables and files that the apply changes without replacing the pods. A changed comment does not count. */
function findUnappliedSettings({ before, after, description }: Observation, workload: Workload): Detection[] {
  const pod = getTemplatePod(workload.object)
  const changed = [...after.get('configmaps'), ...after.get('secrets')].filter(
    (each) => isUsedBy(each, pod) && !deepEqual(each, findStored(before.cluster, each)),
  )
  if (changed.length === 0 || changed.some((each) => findReloadAnnotation(workload.object, each))) return []
  const [old = [], current = []] = [before.cluster, after].map((cluster) => listConfiguration(cluster, workload))
  const alike = groupBy([...old, ...current], ({ origin, text }) => `${origin} ${text.split(/\s+/).join(' ').trim()}`)
  const differing = alike.filter((all) => ![old, current].every((one) => all.some((each) => one.includes(each)))).flat()
  return groupBy(differing, ({ kind }) => kind === 'file').map((group) => ({
    property: 'config-follows',
    object: workload.id,
    evidence: [`Changed: ${[...new Set(group.map(({ origin }) => origin))].join(', ')}`],
    message: `no pod restarts for the change to ${changed.map(getId).join(', ')} in ${description}, so only later pods get it`,
    ...(group[0].kind === 'file' ? UNAPPLIED_FILE : UNAPPLIED_VARIABLE),
  }))
}

function describeStaleFile({ description }: Observation, file: FactOf<'unchanged-file'>): Detection {
  const { workload, source, container, path, usesSubPath } = file
  const message = `${path} still has its old content 120s after ${description}`
  const annotations = Object.keys(workload.pods[0]?.metadata.annotations ?? {})
  const trigger =
    findReloadAnnotation(workload.object, source) ?? annotations.find((key) => key.split('/')[0] === 'checksum')
  const reason = usesSubPath ? 'mounts it with subPath, which the kubelet never updates' : 'still reads the old content'
  return {
    property: 'config-follows',
    object: workload.id,
    message,
    evidence: [`Container ${container} ${reason}`],
    ...(trigger && {
      severity: 'info',
      message: `${message}; the annotation ${trigger} is assumed to cause a rollout`,
    }),
  }
}

export const staleConfiguration = defineRule({
  id: 'stale-configuration',
  summary:
    'A ConfigMap or Secret changes, but the running pods keep the old environment variable or file, because nothing restarts them.',
  severity: 'warning',
  detect: (observation) => [
    ...listWorkloadsWithOldPods(observation).flatMap((workload) => findUnappliedSettings(observation, workload)),
    ...listFacts(observation, 'unchanged-file').map((file) => describeStaleFile(observation, file)),
  ],
  fix: 'Mount the directory without subPath, or put a hash of the configuration in the pod annotation checksum/config.',
})

/** A token names the UID of its ServiceAccount, and the kubelet renews it only after 48 minutes. */
export const revokedToken = defineRule({
  id: 'revoked-token',
  summary: 'Applying the manifests deletes a ServiceAccount, which invalidates the tokens of its running pods.',
  severity: 'warning',
  detect: (observation) =>
    listWorkloadsWithOldPods(observation).flatMap((workload) => {
      const { serviceAccountName: name = 'default', volumes = [] } = workload.pods[0]?.spec ?? {}
      const find = (cluster: ClusterView) =>
        cluster.get('serviceaccounts', name, { namespace: workload.object.metadata.namespace })
      const [before, after] = [find(observation.before.cluster), find(observation.after)]
      const hasToken = volumes.some(({ projected }) => projected?.sources?.some((each) => each.serviceAccountToken))
      if (!hasToken || before === undefined || before.metadata.uid === after?.metadata.uid) return []
      return {
        property: 'config-follows' as const,
        object: getId(before),
        workload: workload.id,
        message: `${observation.description} deletes the ServiceAccount, so the API rejects the tokens of the running pods of ${workload.id}`,
        evidence: [
          after === undefined
            ? 'The ServiceAccount no longer exists'
            : 'The ServiceAccount was created again, with another UID',
        ],
        assumption: 'The application calls the Kubernetes API.',
      }
    }),
  fix: 'Keep the ServiceAccount as an ordinary object. Helm deletes and recreates a hook in each upgrade.',
})

/** Lists the calls that were first dropped in this experiment, as those of a CronJob or of a new version are. */
function listNewDroppedCalls(observation: Observation) {
  const list = (cluster: ClusterView) => listDroppedCalls(cluster, () => cluster.get('pods'))
  const known = isInitialDeployment(observation) ? [] : list(observation.before.cluster).map(({ message }) => message)
  return list(observation.after).filter(({ message }) => !known.includes(message))
}

export const skippedDependency = defineRule({
  id: 'skipped-dependency',
  summary:
    'The simulator cannot work out an address that `dependsOn` lists, as when it comes from a Secret without a value. The container never makes that call, so no experiment shows what an outage of that server does to it.',
  severity: 'warning',
  detect: (observation) =>
    listNewDroppedCalls(observation).map(({ object, container, message, fix }) => ({
      property: 'reachable' as const,
      object,
      detail: container,
      message,
      evidence: ['The container keeps working even if that server is down'],
      fix: fix.replace(/^./, (first) => first.toUpperCase()),
    })),
  fix: 'Give the key a stand-in value under `provided`, or write the host and the port in `dependsOn`.',
})

function suggestPersistence({ container, directory, claimPaths, imageVolume, emptyDir }: FactOf<'lost-file'>): string {
  if (emptyDir) return 'Replace the emptyDir with a PersistentVolumeClaim'
  const [variable] = findDatabaseImage(container.image ?? '', () => [])?.directoryVariables ?? []
  // A subdirectory keeps the server from taking the volume's lost+found for its own data.
  if (variable !== undefined && directory.startsWith('/tmp/')) return `Set ${variable} to ${claimPaths[0]}/logs`
  return `Mount the claim at ${imageVolume ?? directory}`
}

export const dataNotPersisted = defineRule({
  id: 'data-not-persisted',
  summary:
    'A well-known database image has its PersistentVolumeClaim mounted somewhere other than its data directory, or has an emptyDir there, so the data is lost when the pod is replaced.',
  severity: 'warning',
  detect: (observation) =>
    listFacts(observation, 'lost-file').map((file) => {
      const { container, directory, claimPaths, imageVolume, emptyDir } = file
      return {
        property: 'recovers' as const,
        object: observation.job.target ?? '',
        message: `a file in its data directory ${directory} is gone after ${observation.description}; ${emptyDir ? `its volume ${emptyDir} is an emptyDir` : `its claim is mounted at ${claimPaths.join(', ')}`}`,
        evidence: [
          imageVolume === undefined
            ? `Container ${container.name} has no claim mounted at or above ${directory}`
            : `The image declares the volume ${imageVolume}, so the runtime mounts an empty directory over that part of the claim`,
        ],
        assumption: `${parseImageName(container.image ?? '').path} keeps its data in ${directory}.`,
        fix: `${suggestPersistence(file)}, after copying the data of the running pods.`,
      }
    }),
  fix: 'Mount the claim at the data directory, after copying the data of the running pods.',
})
