/**
 * Finds what manifests need and the options `apiGroups` and `gatewayClasses` do not list. The simulator would otherwise
 * make up a CRD for any kind, and serve a Gateway of any class.
 */

import { CRD_RESOURCE, type CustomResourceDefinition } from '#api/crd/crd'
import { isBuiltInGroup } from '#api/versions/other-releases'
import { GATEWAY_CLASSES, GATEWAYS, type Gateway } from '#machines/addons/ingress/gateways/gateway-api'
import { listInstalledManifests } from '#manifests/hooks'
import type { LocatedManifest } from '#manifests/problems'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'

export interface UnlistedNeed {
  readonly option: 'apiGroups' | 'gatewayClasses'
  /** The API group, or the name of the class. */
  readonly name: string
  readonly neededBy: LocatedManifest
  readonly path: string
  readonly message: string
  readonly fix: string
}

type Lists = Pick<ClusterOptions, UnlistedNeed['option'] | 'resources'>

export function listUnlistedNeeds(options: Lists, manifests: readonly LocatedManifest[]): UnlistedNeed[] {
  const installed = listInstalledManifests(manifests)
  return [...listUnlistedGroups(options, installed), ...listUnlistedGatewayClasses(options, installed)]
}

function listUnlistedGroups({ apiGroups, resources = [] }: Lists, manifests: readonly LocatedManifest[]) {
  if (apiGroups === undefined) return []
  const defined = manifests
    .filter(({ resource }) => resource === CRD_RESOURCE)
    .map(({ object }) => (object as CustomResourceDefinition).spec?.group)
  const known = new Set([...apiGroups, ...defined, ...resources.map(({ group }) => group)])
  return manifests.flatMap((neededBy): UnlistedNeed | [] => {
    const name = neededBy.object.apiVersion.split('/').at(-2) ?? ''
    if (known.has(name) || isBuiltInGroup(name)) return []
    return {
      option: 'apiGroups',
      name,
      neededBy,
      path: 'apiVersion',
      message: `the API group ${name} is missing`,
      fix: `Install its CRDs, and add the group to \`apiGroups\`: ${name}`,
    }
  })
}

function listUnlistedGatewayClasses({ gatewayClasses }: Lists, manifests: readonly LocatedManifest[]) {
  if (gatewayClasses === undefined) return []
  const defined = manifests.filter(({ resource }) => resource === GATEWAY_CLASSES).map(({ object }) => object.metadata)
  const known = [...gatewayClasses, ...defined].map(({ name }) => name)
  const choice = known.length > 0 ? `Use one of ${known.join(', ')}. ` : ''
  return manifests.flatMap((neededBy): UnlistedNeed | [] => {
    const name = neededBy.resource === GATEWAYS ? (neededBy.object as Gateway).spec?.gatewayClassName : undefined
    if (name === undefined || known.includes(name)) return []
    return {
      option: 'gatewayClasses',
      name,
      neededBy,
      path: 'spec.gatewayClassName',
      message: `GatewayClass/${name} is missing`,
      fix: `${choice}If your cluster has this class, add it to \`gatewayClasses\`: { name: '${name}' }`,
    }
  })
}
