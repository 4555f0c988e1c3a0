/**
 * Resource arithmetic for the scheduler (`framework.Resource`) and the effective requests of a pod
 * (`resourcehelper.PodRequests`).
 */

import { parseMilliValue, parseQuantityValue } from '#api/meta/quantity'
import { withEffectiveResources } from '#api/scheduling/pod-resize'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { getOwnProperty } from '#base/collections/own-property'
import type { core, Pod } from '#protocol/objects'

export interface ResourceAmounts {
  readonly milliCpu: number
  readonly memoryBytes: number
  readonly ephemeralStorageBytes: number
  /** Extended resources, huge pages and attachable volumes, by name. */
  readonly scalar: Readonly<Record<string, number>>
}
/** The requests used for scoring, with defaults for containers that specify no CPU or memory request. */
export interface NonZeroRequests {
  readonly milliCpu: number
  readonly memoryBytes: number
}
type Quantities = Readonly<Record<string, string>>
const NO_QUANTITIES: Quantities = {}

export const ZERO_RESOURCES: ResourceAmounts = { milliCpu: 0, memoryBytes: 0, ephemeralStorageBytes: 0, scalar: {} }
/** schedutil.DefaultMilliCPURequest and DefaultMemoryRequest: a tenth of a core and 200 MB. */
const DEFAULT_NON_ZERO_REQUESTS: NonZeroRequests = { milliCpu: 100, memoryBytes: 200 * 1024 * 1024 }

/** Parses a ResourceList (`framework.Resource.Add`), ignoring native resources that the scheduler does not track. */
export const parseResourceAmounts = (quantities: Quantities = NO_QUANTITIES): ResourceAmounts =>
  parseQuantities(quantities)

/** Memoized because all pods of a template share their quantities. */
const parseQuantities = memoizeByIdentity((quantities: Quantities): ResourceAmounts => {
  let { milliCpu, memoryBytes, ephemeralStorageBytes } = ZERO_RESOURCES
  const scalar: Record<string, number> = {}
  for (const [name, text] of Object.entries(quantities)) {
    if (name === 'cpu') milliCpu = parseMilliValue(text)
    else if (name === 'memory') memoryBytes = parseQuantityValue(text)
    else if (name === 'ephemeral-storage') ephemeralStorageBytes = parseQuantityValue(text)
    else if (isScalarResourceName(name)) scalar[name] = parseQuantityValue(text)
  }
  return { milliCpu, memoryBytes, ephemeralStorageBytes, scalar }
})

/** schedutil.IsScalarResourceName: `example.com/gpu`, `hugepages-2Mi`, `attachable-volumes-…`. */
export const isScalarResourceName = (name: string): boolean =>
  name.includes('/') || name.startsWith('hugepages-') || name.startsWith('attachable-volumes-')

export const addResourceAmounts = (a: ResourceAmounts, b: ResourceAmounts): ResourceAmounts =>
  combine(a, b, (x, y) => x + y)
export const subtractResourceAmounts = (a: ResourceAmounts, b: ResourceAmounts): ResourceAmounts =>
  combine(a, b, (x, y) => x - y)
const maxResourceAmounts = (a: ResourceAmounts, b: ResourceAmounts): ResourceAmounts => combine(a, b, Math.max)

function combine(a: ResourceAmounts, b: ResourceAmounts, operation: (x: number, y: number) => number): ResourceAmounts {
  return {
    milliCpu: operation(a.milliCpu, b.milliCpu),
    memoryBytes: operation(a.memoryBytes, b.memoryBytes),
    ephemeralStorageBytes: operation(a.ephemeralStorageBytes, b.ephemeralStorageBytes),
    scalar: combineScalars(a.scalar, b.scalar, operation),
  }
}

function combineScalars(
  a: Readonly<Record<string, number>>,
  b: Readonly<Record<string, number>>,
  operation: (x: number, y: number) => number,
): Readonly<Record<string, number>> {
  const names = Object.keys(b)
  if (names.length === 0) return a
  const scalar: Record<string, number> = { ...a }
  for (const name of names) scalar[name] = operation(getOwnProperty(a, name) ?? 0, getOwnProperty(b, name) ?? 0)
  return scalar
}

/** Computes a pod's effective requests, including init containers and overhead (`resourcehelper.PodRequests`). */
export const computePodRequests = (pod: Pod): ResourceAmounts =>
  aggregateRequests(pod, (container) => parseResourceAmounts(getContainerRequests(container)))

/** Lists the resources that the pod requests, including those with a quantity of zero. */
export const listRequestedResourceNames = ({ spec }: Pod): readonly string[] =>
  [...spec.containers, ...(spec.initContainers ?? [])].reduce(
    (names, container) => [...names, ...Object.keys(getContainerRequests(container) ?? NO_QUANTITIES)],
    Object.keys({ ...spec.overhead, ...spec.resources?.requests }),
  )

/** Computes a pod's requests with defaults for missing CPU and memory (`NonMissingContainerRequests`). */
export function computeNonZeroPodRequests(pod: Pod): NonZeroRequests {
  return aggregateRequests(pod, (container) => parseNonZeroRequests(getContainerRequests(container) ?? NO_QUANTITIES))
}

const parseNonZeroRequests = memoizeByIdentity(({ cpu, memory }: Quantities): ResourceAmounts => {
  const milliCpu = cpu === undefined ? DEFAULT_NON_ZERO_REQUESTS.milliCpu : parseMilliValue(cpu)
  const memoryBytes = memory === undefined ? DEFAULT_NON_ZERO_REQUESTS.memoryBytes : parseQuantityValue(memory)
  return { ...ZERO_RESOURCES, milliCpu, memoryBytes }
})

const getContainerRequests = ({ resources }: core.Container): Quantities | undefined =>
  resources?.requests as Quantities

/**
 * Returns the pod's peak requests plus its overhead. Init containers run one at a time, each alongside the sidecars
 * started before it; regular containers run together with all sidecars.
 */
function aggregateRequests(pod: Pod, getRequests: (container: core.Container) => ResourceAmounts): ResourceAmounts {
  const { spec } = withEffectiveResources(pod)
  const only = spec.containers.length === 1 ? spec.containers[0] : undefined
  const hasOnlyContainers = (spec.initContainers ?? spec.overhead ?? spec.resources) === undefined
  if (only !== undefined && hasOnlyContainers) return getRequests(only)
  let running = ZERO_RESOURCES
  for (const container of spec.containers) running = addResourceAmounts(running, getRequests(container))
  let sidecars = ZERO_RESOURCES
  let initPeak = ZERO_RESOURCES
  for (const container of spec.initContainers ?? []) {
    const requests = getRequests(container)
    if (isSidecar(container)) {
      running = addResourceAmounts(running, requests)
      sidecars = addResourceAmounts(sidecars, requests)
      initPeak = maxResourceAmounts(initPeak, sidecars)
    } else initPeak = maxResourceAmounts(initPeak, addResourceAmounts(sidecars, requests))
  }
  return addResourceAmounts(
    withPodLevelRequests(maxResourceAmounts(running, initPeak), spec.resources?.requests),
    parseResourceAmounts(spec.overhead as Quantities | undefined),
  )
}

function withPodLevelRequests(amounts: ResourceAmounts, requests: Quantities | undefined): ResourceAmounts {
  if (requests === undefined) return amounts
  const { milliCpu, memoryBytes, scalar } = parseQuantities(requests)
  return {
    ...amounts,
    ...('cpu' in requests && { milliCpu }),
    ...('memory' in requests && { memoryBytes }),
    scalar: { ...amounts.scalar, ...scalar },
  }
}

/** A sidecar is an init container with `restartPolicy: Always`. */
const isSidecar = (container: core.Container): boolean =>
  (container as { restartPolicy?: string }).restartPolicy === 'Always'
