/** Computes a pod's QoS class from its pod-level CPU and memory, or else those of all its containers (`qos.ComputePodQOS`). */

import type { core, Pod } from '#protocol/objects'
import { parseQuantityOrZero } from '../quota/resource-list.ts'

export type QosClass = 'Guaranteed' | 'Burstable' | 'BestEffort'

export function computePodQosClass({ spec }: Pod): QosClass {
  const containers =
    spec?.resources === undefined ? [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])] : [spec]
  const hasRequestsOrLimits = containers.some(({ resources }) =>
    QOS_RESOURCES.some((name) => hasNonZero(resources?.requests, name) || hasNonZero(resources?.limits, name)),
  )
  if (!hasRequestsOrLimits) return 'BestEffort'
  return containers.every(isGuaranteed) ? 'Guaranteed' : 'Burstable'
}
const QOS_RESOURCES = ['cpu', 'memory']

/** A zero quantity counts as unset. */
const hasNonZero = (quantities: Quantities, name: string): boolean =>
  !/^0+([.]0*)?[A-Za-z]*$/.test(String(quantities?.[name] ?? '0'))
type Quantities = Readonly<Record<string, unknown>> | undefined

const isGuaranteed = ({ resources }: Pick<core.Container, 'resources'>): boolean =>
  QOS_RESOURCES.every((name) => {
    const limits = resources?.limits as Quantities
    const requests = (resources?.requests ?? limits) as Quantities
    return hasNonZero(limits, name) && parseAmount(requests?.[name] ?? limits?.[name]) === parseAmount(limits?.[name])
  })
const parseAmount = (quantity: unknown): bigint => parseQuantityOrZero(String(quantity)).nano
