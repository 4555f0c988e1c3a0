/** Finds the missing configuration and the peers that a workload's pod spec refers to. */
import { findNearestName } from '#base/collections/nearest'
import { getKeys, listPodReferences } from '#manifests/placeholders'
import type { Pod, Service } from '#protocol/objects'
import { selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { ROOT_CA_CONFIG_MAP } from '#runtime/cluster-state/queries/settings'
import type { ClusterView } from './objects.ts'

/**
 * Lists the ConfigMaps and Secrets that the pod requires and that do not exist, such as `Secret db`, and the missing
 * keys of those that do, such as `key password of Secret db`.
 */
export function listMissingConfiguration(
  pod: Pod,
  { reader }: ClusterView,
): { readonly detail: string; readonly nearest: string | undefined }[] {
  const { namespace } = pod.metadata
  return listPodReferences(pod).flatMap(({ kind, name, keys, areSubPaths }) => {
    if (kind !== 'ConfigMap' && kind !== 'Secret') return []
    const resource = `${kind.toLowerCase()}s`
    const source = reader.find(resource, name, namespace)
    const names = reader.list(resource, namespace).map(({ metadata }) => metadata.name)
    const candidates = names.filter((each) => each !== ROOT_CA_CONFIG_MAP)
    if (source === undefined) return { detail: `${kind} ${name}`, nearest: findNearestName(name, candidates) }
    const lacking = areSubPaths ? [] : keys.filter((key) => !getKeys(source).includes(key))
    return lacking.map((key) => ({
      detail: `key ${key} of ${kind} ${name}`,
      nearest: findNearestName(key, getKeys(source)),
    }))
  })
}

/** Finds a headless Service without `publishNotReadyAddresses` that `texts` use to address the pod's peers. */
export function findUnpublishedPeerService(
  cluster: ClusterView,
  pod: Pod,
  texts: readonly string[],
): Service | undefined {
  return cluster.get('services', { namespace: pod.metadata.namespace }).find((service) => {
    const { name, namespace } = service.metadata
    const { clusterIP, publishNotReadyAddresses } = service.spec
    if (clusterIP !== 'None' || publishNotReadyAddresses || !selectsPod(service, pod)) return false
    // `db-0.db` and `db-$i.db` name a peer, and `db.default.svc` names all. `$(POD).db` is the pod's own address.
    const onePeer = String.raw`-(?:\d+|\$[({]?\w+[)}]?)\.${name}(?![\w-])`
    // Ordinary clients also use `db:5432`, so that form indicates peer discovery only in pods with a subdomain.
    const withPort = pod.spec.subdomain === undefined ? '' : String.raw`|:\d`
    const allPeers = String.raw`(?<![\w.-])${name}(?:\.${namespace}\b|\.\$${withPort})`
    const isOnlyService = name !== pod.metadata.name && !Object.values(pod.metadata.labels ?? {}).includes(name)
    return texts.some((text) => new RegExp(`${onePeer}|${allPeers}`).test(text) || (isOnlyService && text === name))
  })
}
