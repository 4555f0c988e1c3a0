/** Computes a pod's QoS class from the CPU and memory of all its containers (`qos.ComputePodQOS`). */
import { shallowMerge } from '#base/collections/shallow-merge'
import type { core, Pod } from '#protocol/objects'
import type { RegistryStrategy } from './registry-strategy.ts'

export type QosClass = 'Guaranteed' | 'Burstable' | 'BestEffort'

export function computePodQosClass({ spec }: Pod): QosClass {
  const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])]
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

const isGuaranteed = ({ resources }: core.Container): boolean =>
  QOS_RESOURCES.every((name) => {
    const limits = resources?.limits as Quantities
    const requests = (resources?.requests ?? limits) as Quantities
    return hasNonZero(limits, name) && String(requests?.[name] ?? limits?.[name]) === String(limits?.[name])
  })

/** A status update that omits the QoS class keeps it. */
export const withPreservedQosClass = ({ prepareForStatus }: RegistryStrategy): Partial<RegistryStrategy> => ({
  prepareForStatus(next, previous, at) {
    const prepared = prepareForStatus(next, previous, at)
    const { status } = prepared as Pod
    const qosClass = (previous as Pod).status?.qosClass
    return status?.qosClass || !qosClass
      ? prepared
      : (shallowMerge(prepared, { status: { ...status, qosClass } }) as Pod)
  },
})
