/** Judges the lists with which a command such as `kubectl delete -l` selects the objects that it changes. */

import { toEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import type { ApiObject } from '#protocol/objects'
import { findImpossibleField } from '#runtime/cluster-state/names/impossible-fields'
import { parseSelector } from '#runtime/cluster-state/names/selection'
import { listStoredVersions } from '#runtime/cluster-state/queries/object-history'
import type { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import type { AdminRequest } from './command-effects.ts'

export interface CommandSelection {
  readonly verb: string
  /** Whether the command line has ever selected an object. */
  readonly hasMatched: boolean
  /** Whether a correct test may give the command with nothing to select, as it may a dry run or a cleanup. */
  readonly mayBeEmpty: boolean
}

/** The resources whose objects are about to have pods. */
const WORKLOAD_RESOURCES = ['deployments', 'statefulsets', 'daemonsets', 'jobs']

/** Whether a request names an object, or is a list that has an item now. */
export function findsObject(reader: ObjectReader, request: AdminRequest): boolean {
  if (request.verb !== 'list') return true
  return selectsAny(reader, request, reader.list(request.resource, request.namespace))
}

/**
 * Whether a deletion that has found nothing with this list merely tidies up: it is after finished pods, or after objects
 * that are gone already, or the test has no objects of that kind at all.
 */
export function isCleanup(reader: ObjectReader, request: AdminRequest): boolean {
  const { resource, namespace, options } = request
  const fieldSelector = options?.fieldSelector ?? ''
  if (findImpossibleField(resource, fieldSelector) !== undefined) return false
  if (/status\.(phase(==?(Failed|Succeeded)|!=Running)|successful)/.test(fieldSelector)) return true
  const resources = resource === 'pods' ? [resource, ...WORKLOAD_RESOURCES] : [resource]
  const isUsers = ({ metadata }: ApiObject): boolean => !metadata.namespace?.startsWith('kube-')
  if (!resources.some((each) => reader.list(each).some(isUsers))) return true
  const prefix = toEtcdKey(reader.resolve(resource), namespace ? `${namespace}/` : '')
  const { store } = reader
  return store !== undefined && selectsAny(reader, request, listStoredVersions([store], prefix))
}

function selectsAny(reader: ObjectReader, { resource, options }: AdminRequest, objects: readonly ApiObject[]): boolean {
  if (findImpossibleField(resource, options?.fieldSelector ?? '') !== undefined) return false
  const selector = parseSelector('kubectl', reader.resolve(resource), options ?? {})
  return objects.some((object) => selector?.matches(object) ?? true)
}
