/** The URL paths of the Kubernetes API. */
import type { ResourceReference } from '#runtime/cluster/real-connection/connection'

export const NAMESPACES_PATH = '/api/v1/namespaces'

export const toApiVersion = ({ group, version }: ResourceReference): string => (group ? `${group}/${version}` : version)

export const toGroupPath = (apiVersion: string): string => (apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`)

export const isNamespaceResource = ({ group, plural }: ResourceReference): boolean => !group && plural === 'namespaces'

export function toCollectionPath(
  resource: ResourceReference,
  namespace: string,
  apiVersion = toApiVersion(resource),
): string {
  const scope = resource.namespaced ? `/namespaces/${namespace}` : ''
  return `${toGroupPath(apiVersion)}${scope}/${resource.plural}`
}
