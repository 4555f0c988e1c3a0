/** Table rows for APIServices, FlowSchemas and PriorityLevelConfigurations. */

import { compareStrings } from '#base/collections/compare'
import type { ApiObject, flowcontrol, ResourceName } from '#protocol/objects'
import type { RegisteredApiService } from '../meta/api-service.ts'
import { formatAge } from './age.ts'
import type { TableCell } from './table.ts'

export function printApiService({ metadata, spec, status }: RegisteredApiService, now: number): readonly TableCell[] {
  const { service } = spec ?? {}
  const available = status?.conditions?.find(({ type }) => type === 'Available')
  const { status: availability = 'Unknown', reason = '' } = available ?? {}
  return [
    metadata.name,
    service === undefined ? 'Local' : `${service.namespace}/${service.name}`,
    availability === 'True' || reason === '' ? availability : `${availability} (${reason})`,
    formatAge(metadata.creationTimestamp, now),
  ]
}

export function printFlowSchema({ metadata, spec, status }: flowcontrol.FlowSchema, now: number): readonly TableCell[] {
  const dangling = status?.conditions?.find(({ type }) => type === 'Dangling')
  return [
    metadata?.name ?? '',
    spec?.priorityLevelConfiguration.name ?? '',
    spec?.matchingPrecedence ?? 0,
    spec?.distinguisherMethod?.type ?? '<none>',
    formatAge(metadata?.creationTimestamp, now),
    dangling?.status ?? '?',
  ]
}

type PriorityLevel = flowcontrol.PriorityLevelConfiguration
export function printPriorityLevelConfiguration({ metadata, spec }: PriorityLevel, now: number): readonly TableCell[] {
  const { nominalConcurrencyShares: shares = '<none>', limitResponse } = spec?.limited ?? {}
  const { queues = '<none>', handSize = '<none>', queueLengthLimit = '<none>' } = limitResponse?.queuing ?? {}
  const ageText = formatAge(metadata?.creationTimestamp, now)
  return [metadata?.name ?? '', spec?.type ?? '', shares, queues, handSize, queueLengthLimit, ageText]
}

/** Sorts FlowSchemas by `matchingPrecedence`, then by name. Other resources keep their order. */
export function sortObjectsForTable<O extends ApiObject>(resource: ResourceName, objects: readonly O[]): readonly O[] {
  if (resource !== 'flowschemas.flowcontrol.apiserver.k8s.io') return objects
  const precedence = (object: O): number => (object as flowcontrol.FlowSchema).spec?.matchingPrecedence ?? 0
  return [...objects].sort((a, b) => precedence(a) - precedence(b) || compareStrings(a.metadata.name, b.metadata.name))
}
