/** Looks for leaks in an idle cluster. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { createProbedCluster } from '../bench/workloads.ts'

/** One leaked number per Lease renewal would come to more than this. */
const MAX_GROWTH_MB = 3

/** @throws When the live heap has grown between the ends of the first and the seventh day. */
export function checkIdleHeap(): void {
  setFlagsFromString('--expose-gc')
  const collectGarbage = runInNewContext('gc') as () => void
  const cluster = createProbedCluster({})
  const sizesMb = Array.from({ length: 7 }, (_, day) => {
    cluster.run('24h')
    collectGarbage()
    const sizeMb = process.memoryUsage().heapUsed / 2 ** 20
    console.log(`day ${day + 1}: ${sizeMb.toFixed(1)} MB`)
    return sizeMb
  })
  const growthMb = (sizesMb.at(-1) ?? 0) - (sizesMb[0] ?? 0)
  if (growthMb > MAX_GROWTH_MB) throw new Error(`the heap grew by ${growthMb.toFixed(1)} MB in six days`)
}
