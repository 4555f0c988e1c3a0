/** Parses the name of a node, which needs no kind in any call. */
import { type ApiProfile, findResourceByName, type ResourceInfo } from '#api/schema/schema'
import type { ReadableCluster } from '../queries/object-reader.ts'
import { type NameContext, type ObjectName, parseObjectName } from './object-name.ts'

const getNodeResource = (profile: ApiProfile) => findResourceByName(profile, 'nodes') as ResourceInfo

/**
 * Returns the bare name of a node or host, given as `node-1`, `node/node-1`, a summary or a Node.
 *
 * @throws {UsageError} When the name is malformed, or has another kind.
 */
export function parseNodeName(reference: unknown, { call, profile }: Pick<NameContext, 'call' | 'profile'>): string {
  const nodes = getNodeResource(profile)
  return parseObjectName(reference, { call, profile, defaultResource: nodes, allowedResources: [nodes] }).name
}

/**
 * Parses a name for a call that takes objects of several kinds, including nodes. A bare name is accepted only if the
 * cluster has such a node, because otherwise the user has probably forgotten the kind.
 *
 * @throws {UsageError} As `parseObjectName` does.
 */
export function parseObjectOrNodeName(
  reference: unknown,
  { system, reader }: Pick<ReadableCluster, 'system' | 'reader'>,
  { call, namespace }: Pick<NameContext, 'call' | 'namespace'>,
): ObjectName {
  const { profile } = reader
  const isBareName = typeof reference === 'string' && !reference.includes('/')
  const isNode = isBareName && (system.hosts.includes(reference) || reader.find('nodes', reference) !== undefined)
  const defaultResource = isNode ? getNodeResource(profile) : undefined
  return parseObjectName(reference, { call, profile, namespace, defaultResource })
}
