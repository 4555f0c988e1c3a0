/** Lists the lines of the config file's `externalHosts`: the Services of the platform that the containers' settings name. */

import { groupBy } from '#actor-model/base/collections'
import { encodeBase64 } from '#base/encoding/base64'
import { listInstalledManifests } from '#manifests/hooks'
import type { LocatedManifest } from '#manifests/problems'
import { isListedHost, isPublicName } from '#protocol/external-hosts'
import type { ApiObject } from '#protocol/objects'
import { findServiceByHost, SERVICE_SUFFIX } from '#runtime/cluster-state/queries/dependencies'
import { dropNulls } from '#runtime/cluster-state/queries/pod-templates'
import { listHosts, PRIVATE_DOMAIN } from '#runtime/lint/references/hosts'
import { redactSecrets } from '../output/filter.ts'
import type { Explained } from './cluster-settings.ts'
import { describeLack } from './real-cluster/classes.ts'
import type { RealObjects } from './real-cluster/read.ts'
import { describeObject, filterByKind, listInstalledObjects, listWorkloads } from './workloads.ts'

/** Lets the manifests be read as if the API server had stored them. */
function toReader(manifests: readonly LocatedManifest[]) {
  const list = (resource: string): ApiObject[] =>
    listInstalledManifests(manifests)
      .filter((each) => each.resource === resource)
      .map(({ object }) => {
        const { stringData, ...stored }: ApiObject & { stringData?: object; data?: object } = dropNulls(object)
        const encoded = Object.entries(stringData ?? {}).map(([key, value]) => [key, encodeBase64(String(value))])
        return stringData ? { ...stored, data: { ...stored.data, ...Object.fromEntries(encoded) } } : stored
      })
  const find = (resource: string, name: string, namespace?: string) =>
    list(resource).find(({ metadata }) => metadata.name === name && metadata.namespace === namespace)
  return { list, find }
}

/** Returns the Service that a host such as `db.data` or `db-0.db.data.svc` names in full. */
function parseServiceHost(host: string): { name: string; namespace: string } | undefined {
  const labels = host.replace(SERVICE_SUFFIX, '').split('.')
  const [name, namespace] = labels.slice(-2)
  if (name === undefined || namespace === undefined) return undefined
  if (SERVICE_SUFFIX.test(host)) return { name, namespace }
  const isShortForm = labels.length === 2 && !isPublicName(host) && !PRIVATE_DOMAIN.test(namespace)
  return isShortForm && /^[a-z]/.test(namespace) ? { name, namespace } : undefined
}

/**
 * A host in a namespace of the manifests is not listed unless the real cluster has it, because they should define it.
 *
 * @param realServices The Services of the real cluster, or an empty list if they are not known.
 * @param declared The hosts that the config file has.
 */
export function listExternalHosts(
  manifests: readonly LocatedManifest[],
  realServices: RealObjects['services'],
  declared: readonly string[],
): Explained<string>[] {
  const objects = listInstalledObjects(manifests)
  const services = filterByKind(objects, 'Service')
  const namespaces = new Set(
    objects.flatMap(({ kind, metadata }) => (kind === 'Namespace' ? metadata.name : (metadata.namespace ?? []))),
  )
  const reader = toReader(manifests)
  const uses = listWorkloads(objects).flatMap(({ object, pod }) =>
    listHosts(reader, pod).map(({ host }) => ({ host, object, from: object.metadata.namespace })),
  )
  const entries = uses.flatMap(({ host, object, from }): Explained<string> | [] => {
    // The config file is committed, and a Secret may come from a file that is not.
    if (redactSecrets(host) !== host) return []
    if (isListedHost(declared, host) || findServiceByHost(host, from, services)) return []
    const reason = `for ${describeObject(object)}`
    if (findServiceByHost(host, from, realServices as readonly ApiObject[])) return { value: host, reason }
    const wanted = parseServiceHost(host)
    if (wanted === undefined || namespaces.has(wanted.namespace)) return []
    if (realServices.length > 0) {
      // A name such as `lists.to` may be a public one.
      const isInCluster =
        SERVICE_SUFFIX.test(host) || realServices.some(({ metadata }) => metadata.namespace === wanted.namespace)
      return isInCluster ? { value: host, reason: describeLack(object), isDoubtful: true } : []
    }
    const meant = services.find(({ metadata }) => metadata.name === wanted.name)
    if (meant === undefined) return { value: host, reason }
    return {
      value: host,
      reason: `${reason}, which may mean ${wanted.name}.${meant.metadata.namespace}`,
      isDoubtful: true,
    }
  })
  return groupBy(entries, ({ value }) => value).map(([first]) => first)
}
