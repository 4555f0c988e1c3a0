/** Parses the name of a node, which needs no kind in any call. */

import { type ApiProfile, findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { isRecord } from '#base/collections/records'
import type { ReadableCluster } from '../queries/object-reader.ts'
import { type NameContext, type ObjectName, type ObjectReference, parseObjectName } from './object-name.ts'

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

/** Options in which `host` takes every form of a node's name. */
export type WithHostReference<Options> = Omit<Options, 'host'> & {
  /** A host, such as `'node-1'`, `'cp-1'` or the summary of a node. */
  readonly host?: ObjectReference
}

/** Replaces the option `host` by its bare name. Other values are left to the schema of the call. */
export function withHostName<Options>(
  options: WithHostReference<Options>,
  { reader }: Pick<ReadableCluster, 'reader'>,
  call: string,
): Options {
  const host = isRecord(options) ? options.host : undefined
  const needsParsing = typeof host === 'object' || (typeof host === 'string' && host.includes('/'))
  if (!needsParsing) return options as Options
  return { ...options, host: parseNodeName(host, { call: `${call}: host`, profile: reader.profile }) } as Options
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
