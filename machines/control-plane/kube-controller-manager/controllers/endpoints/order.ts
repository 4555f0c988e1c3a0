/**
 * Sorts Endpoints ports and subsets by the MD5 of their Go representation (`SortSubsets` in pkg/api/v1/endpoints). The
 * order is arbitrary but visible to users, for example `dns-tcp`, `dns`, `metrics`.
 */

import { compareKeys } from '#base/collections/compare'
import { md5 } from '#base/encoding/md5'
import type { core } from '#protocol/objects'

export const sortEndpointPorts = (ports: readonly core.EndpointPort[]): core.EndpointPort[] =>
  sortByMd5(ports, (port) => `(v1.EndpointPort)${formatPort(port)}`)

export const sortEndpointSubsets = (subsets: readonly core.EndpointSubset[]): core.EndpointSubset[] =>
  subsets.length < 2 ? [...subsets] : sortByMd5(subsets, formatSubset)

function sortByMd5<T>(items: readonly T[], format: (item: T) => string): T[] {
  if (items.length < 2) return [...items]
  return items
    .map((item) => [md5(format(item)), item] as const)
    .sort(compareKeys)
    .map(([, item]) => item)
}

const formatPort = ({ name = '', port, protocol = '', appProtocol = '<nil>' }: core.EndpointPort): string =>
  `{Name:(string)${name} Port:(int32)${port} Protocol:(v1.Protocol)${protocol} AppProtocol:(*string)${appProtocol}}`

const formatSubset = ({ addresses, notReadyAddresses, ports }: core.EndpointSubset): string =>
  `(v1.EndpointSubset){Addresses:([]v1.EndpointAddress)${formatList(addresses, formatAddress)} ` +
  `NotReadyAddresses:([]v1.EndpointAddress)${formatList(notReadyAddresses, formatAddress)} ` +
  `Ports:([]v1.EndpointPort)${formatList(ports, formatPort)}}`

const formatList = <T>(items: readonly T[] | undefined, format: (item: T) => string): string =>
  items === undefined ? '<nil>' : `[${items.map(format).join(' ')}]`

const formatAddress = ({ ip, hostname = '', nodeName = '<nil>', targetRef }: core.EndpointAddress): string =>
  `{IP:(string)${ip} Hostname:(string)${hostname} NodeName:(*string)${nodeName} TargetRef:(*v1.ObjectReference)${
    targetRef === undefined ? '<nil>' : formatReference(targetRef)
  }}`

const formatReference = (reference: core.ObjectReference): string => {
  const {
    kind = '',
    namespace = '',
    name = '',
    uid = '',
    apiVersion = '',
    resourceVersion = '',
    fieldPath = '',
  } = reference
  return (
    `{Kind:(string)${kind} Namespace:(string)${namespace} Name:(string)${name} UID:(types.UID)${uid} ` +
    `APIVersion:(string)${apiVersion} ResourceVersion:(string)${resourceVersion} FieldPath:(string)${fieldPath}}`
  )
}
