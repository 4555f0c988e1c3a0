/** Finds the credentials for an image in a pod's pull secrets (pkg/credentialprovider/keyring.go). */

import { tryCall } from '#actor-model/base/try-call'
import { parseImageName } from '#api/meta/image-name'
import { matchesWildcard } from '#base/wildcard'
import type { Pod, Secret } from '#protocol/objects'
import { type ConfigMapsAndSecrets, getConfigMapOrSecretData, getImagePullSecretKeys } from './references.ts'

export function hasPullCredentials(pod: Pod, objects: ConfigMapsAndSecrets, image: string): boolean {
  return getImagePullSecretKeys(pod).some((key) => {
    const secret = objects[key] as Secret | undefined
    if (secret === undefined) return false
    // The content of a generated or encrypted Secret is unknown, which is reported as an assumption.
    if (secret.metadata.annotations?.['orrery.dev/placeholder'] !== undefined) return true
    return listRegistryUrls(secret).some((url) => matchesRegistryUrl(url, image))
  })
}

/** The kubelet ignores Secrets of other types, whatever their keys. */
function listRegistryUrls(secret: Secret): readonly string[] {
  const data = getConfigMapOrSecretData(secret)
  if (secret.type === 'kubernetes.io/dockercfg') return Object.keys(parseConfig(data['.dockercfg']))
  if (secret.type !== 'kubernetes.io/dockerconfigjson') return []
  return Object.keys(parseConfig(data['.dockerconfigjson']).auths ?? {})
}

function parseConfig(text = '{}'): { readonly auths?: object } {
  // The objects of a dump are not validated.
  return tryCall(() => JSON.parse(text)) ?? {}
}

/** Models `URLsMatch`: the ports are equal, each label of the host matches as a glob, and the path is a prefix. */
function matchesRegistryUrl(url: string, image: string): boolean {
  const { registry, path } = parseImageName(image)
  const [address = '', ...segments] = url.replace(/^https?:\/\//, '').split('/')
  const pathPrefix = segments.join('/').replace(/^v[12]\//, '')
  if (registry === 'docker.io' && address === 'index.docker.io' && pathPrefix === '') return true
  const [hostPattern = '', wantedPort] = address.split(':')
  const [host = '', port] = registry.split(':')
  // With equally many labels, no `*` can match a dot.
  const matchesHost = hostPattern.split('.').length === host.split('.').length && matchesWildcard(hostPattern, host)
  return matchesHost && port === wantedPort && path.startsWith(pathPrefix)
}
