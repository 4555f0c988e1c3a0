/**
 * A Gateway, GatewayClass or ListenerSet that the cluster has never had is taken to belong to the platform. To tell it from one that
 * was deleted, an annotation on the ingress controller's namespace lists all those that have existed.
 */
import type { InformerCaches } from '#protocol/cache'
import { type ApiObject, objectKey } from '#protocol/objects'
import { INGRESS_NAMESPACE } from '../manifests.ts'
import { findGateway, GATEWAY_CLASSES, GATEWAYS, LISTENER_SETS } from './gateway-api.ts'

export const KNOWN_GATEWAYS_ANNOTATION = 'orrery.dev/known-gateways'

const toGatewayId = (key: string): string => `Gateway/${key}`
const toListenerSetId = (key: string): string => `ListenerSet/${key}`
const toClassId = (name: string | undefined): string => `GatewayClass/${name}`

export const findIngressNamespace = (caches: InformerCaches): ApiObject | undefined =>
  caches.namespaces?.objects.get(INGRESS_NAMESPACE)

export const listExistingIds = (caches: InformerCaches): string[] => [
  ...(caches[GATEWAYS]?.objects.values() ?? []).map((gateway) => toGatewayId(objectKey(gateway))),
  ...(caches[GATEWAY_CLASSES]?.objects.values() ?? []).map(({ metadata }) => toClassId(metadata.name)),
  ...(caches[LISTENER_SETS]?.objects.values() ?? []).map((set) => toListenerSetId(objectKey(set))),
]

export const listRecordedIds = (caches: InformerCaches): string[] =>
  findIngressNamespace(caches)?.metadata.annotations?.[KNOWN_GATEWAYS_ANNOTATION]?.split(',') ?? []

export const hasListenerSetExisted = (caches: InformerCaches, key: string): boolean =>
  listRecordedIds(caches).includes(toListenerSetId(key))

/** Whether the Gateway with the key `namespace/name`, or its GatewayClass, has existed and no longer does. */
export function isGatewayOrClassDeleted(caches: InformerCaches, key: string): boolean {
  const gateway = findGateway(caches, key)
  const id = gateway === undefined ? toGatewayId(key) : toClassId(gateway.spec?.gatewayClassName)
  return listRecordedIds(caches).includes(id) && !listExistingIds(caches).includes(id)
}
