/** Prints the bytes that some workloads allocate for each computed step, as JSON. It needs a process of its own. */
import { GCProfiler, getHeapStatistics } from 'node:v8'
import { countComputedSteps } from '../support/step-count.ts'
import { measureSeeds } from './five-services.ts'
import { createLargeCluster, createProbedCluster, measureRollout, runWithAlways } from './workloads.ts'

const WORKLOADS: Readonly<Record<string, () => unknown>> = {
  'a seed with faults': () => measureSeeds(1),
  'a rollout on fake nodes': () => measureRollout(createLargeCluster({ fakeNodes: 50 }), 250),
  'heartbeats under a condition': () => runWithAlways(createProbedCluster({ skipIdle: false }), '10m'),
}

/** The growth of the heap, and all that the collections have freed meanwhile, is what was allocated. */
async function measureBytesPerStep(work: () => unknown): Promise<number> {
  const profiler = new GCProfiler()
  profiler.start()
  const bytesBefore = getHeapStatistics().used_heap_size
  const steps = await countComputedSteps(work)
  let bytes = getHeapStatistics().used_heap_size - bytesBefore
  for (const { beforeGC, afterGC } of profiler.stop().statistics)
    bytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize
  return Math.round(bytes / steps)
}

const bytesPerStep: Record<string, number> = {}
for (const [name, work] of Object.entries(WORKLOADS)) bytesPerStep[name] = await measureBytesPerStep(work)
console.log(JSON.stringify(bytesPerStep))
