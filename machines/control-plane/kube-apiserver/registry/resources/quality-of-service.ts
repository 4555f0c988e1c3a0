import type { Pod } from '#protocol/objects'
import type { RegistryStrategy } from './registry-strategy.ts'

/** A status update that omits the QoS class keeps it. */
export const withPreservedQosClass = ({ prepareForStatus }: RegistryStrategy): Partial<RegistryStrategy> => ({
  prepareForStatus(next, previous, at) {
    const prepared = prepareForStatus(next, previous, at)
    const { status } = prepared as Pod
    const qosClass = (previous as Pod).status?.qosClass
    return status?.qosClass || !qosClass ? prepared : ({ ...prepared, status: { ...status, qosClass } } as Pod)
  },
})
