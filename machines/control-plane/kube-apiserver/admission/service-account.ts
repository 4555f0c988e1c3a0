/** Assigns a ServiceAccount to each new Pod and mounts its token (plugin/pkg/admission/serviceaccount). */

import { deriveRandom } from '#actor-model/contract'
import { generateNameSuffix } from '#api/meta/names'
import { deepFreeze } from '#base/collections/deep-freeze'
import type { core, Pod, ServiceAccount } from '#protocol/objects'
import { type RegistryWriteAttempt, rejectWrite } from '../registry/attempt.ts'
import { newForbidden } from '../statuses.ts'
import { getResourceCache } from '../watch-cache/watch-cache.ts'
import { isCreateRequestFor, type MutatingAdmissionPlugin } from './plugin.ts'

const TOKEN_MOUNT_PATH = '/var/run/secrets/kubernetes.io/serviceaccount'

export const serviceAccountPlugin: MutatingAdmissionPlugin = (attempt, object) => {
  if (!isCreateRequestFor(attempt, 'pods')) return object
  const pod = object as Pod
  if (pod.spec === undefined) return object
  if (pod.metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined) return object
  const name = pod.spec.serviceAccountName || 'default'
  const key = [attempt.request.namespace, name].join('/')
  const account =
    attempt.lookupResults.serviceAccount ?? getResourceCache(attempt.cache, 'serviceaccounts').objects.get(key)
  if (account === undefined && attempt.lookupResults.serviceAccount === undefined)
    return { actionType: 'lookUp', resultKey: 'serviceAccount', resource: 'serviceaccounts', key }
  if (account === undefined || account === null) {
    const reason = `error looking up service account ${key}: serviceaccount "${name}" not found`
    // As in `admission.NewForbidden`, an unnamed Pod is identified by its `generateName`.
    const { name: podName, generateName } = pod.metadata
    return rejectWrite(newForbidden('pods', podName || generateName, reason))
  }
  const identity = buildIdentityFields(pod, name, account as ServiceAccount)
  const token = mountServiceAccountToken(attempt, pod, account as ServiceAccount)
  return { ...pod, spec: { ...pod.spec, ...identity, ...token } }
}

function buildIdentityFields({ spec }: Pod, name: string, account: ServiceAccount): Partial<core.PodSpec> {
  const secrets = spec.imagePullSecrets ?? []
  const imagePullSecrets = secrets.length === 0 ? (account.imagePullSecrets ?? []) : secrets
  const accountFields = { serviceAccountName: name, serviceAccount: name }
  return imagePullSecrets.length === 0 ? accountFields : { ...accountFields, imagePullSecrets }
}

/**
 * Mounts a projected volume with the token, CA certificate and namespace into each container that has no mount at that
 * path.
 */
function mountServiceAccountToken(
  attempt: RegistryWriteAttempt,
  pod: Pod,
  account: ServiceAccount,
): Partial<core.PodSpec> {
  const shouldAutomount = pod.spec.automountServiceAccountToken ?? account.automountServiceAccountToken ?? true
  if (!shouldAutomount) return {}
  const existingVolume = pod.spec.volumes?.find(({ name }) => name.startsWith(VOLUME_PREFIX))
  const name =
    existingVolume?.name ??
    `${VOLUME_PREFIX}${generateNameSuffix(deriveRandom(attempt.seed, 'kube-api-access', ...getRandomLabels(attempt, pod)))}`
  const [containers, mounted] = addTokenMounts(pod.spec.containers ?? [], name)
  const [initContainers, mountedInInit] = addTokenMounts(pod.spec.initContainers ?? [], name)
  if (!mounted && !mountedInInit) return {}
  const volumes = pod.spec.volumes ?? []
  return {
    containers,
    ...(initContainers.length === 0 ? {} : { initContainers }),
    volumes: existingVolume === undefined ? [...volumes, createTokenVolume(name)] : volumes,
  }
}
const VOLUME_PREFIX = 'kube-api-access-'
const getRandomLabels = (
  { request, ordinal }: RegistryWriteAttempt,
  { metadata }: Pod,
): readonly (string | number)[] => [request.namespace ?? '', metadata.name ?? metadata.generateName ?? '', ordinal]

function addTokenMounts(containers: readonly core.Container[], name: string): readonly [core.Container[], boolean] {
  let mounted = false
  const updatedContainers = containers.map((container) => {
    const mounts = container.volumeMounts ?? []
    if (mounts.find(({ mountPath }) => mountPath === TOKEN_MOUNT_PATH) !== undefined) return container
    mounted = true
    return {
      ...container,
      volumeMounts: [...mounts, { name, readOnly: true, mountPath: TOKEN_MOUNT_PATH }],
    }
  })
  return [updatedContainers, mounted]
}

/**
 * Models `serviceaccount.TokenVolumeSource`. The 3607 s expiration distinguishes this token from user-requested ones.
 */
const createTokenVolume = (name: string): core.Volume => ({ name, projected: TOKEN_VOLUME_SOURCE })

/** The token volume source is identical for all Pods, so they share one object. */
const TOKEN_VOLUME_SOURCE: core.ProjectedVolumeSource = deepFreeze({
  sources: [
    { serviceAccountToken: { expirationSeconds: 3607, path: 'token' } },
    { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
    {
      downwardAPI: {
        items: [{ path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } }],
      },
    },
  ],
  defaultMode: 420,
})
