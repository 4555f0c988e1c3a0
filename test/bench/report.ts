/** `npm run bench -- report`: the CPU time of tracing a finished run and rendering its report, by the number of Secret values. */
import { createHash } from 'node:crypto'
import { renderReportPage } from '#cli/inspector/page'
import { traceCluster } from '#cli/inspector/report'
import { resetFilter } from '#cli/output/filter'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { median } from './median.ts'

const VALUE_COUNTS = [0, 200]
const ROUNDS = 5

function runApplication(valueCount: number): Cluster {
  const cluster = createCluster({ nodes: 3 })
  const toValue = (i: number): string => createHash('sha1').update(String(i)).digest('base64url')
  const stringData = Object.fromEntries(Array.from({ length: valueCount }, (_, i) => [`key${i}`, toValue(i)]))
  cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'values' }, stringData }))
  cluster.kubectl('create deployment web --image=nginx --replicas=20')
  cluster.run('1m')
  return cluster
}

async function measureCpuMs(cluster: Cluster): Promise<number> {
  resetFilter()
  const before = process.cpuUsage()
  await renderReportPage('bench', traceCluster(cluster))
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1_000
}

const cases = VALUE_COUNTS.map((count) => ({ count, cluster: runApplication(count), samples: [] as number[] }))
// The first round only warms up.
for (let round = 0; round <= ROUNDS; round++)
  for (const { cluster, samples } of cases) samples.push(await measureCpuMs(cluster))
for (const { count, samples } of cases)
  console.log(`${count} Secret values: ${Math.round(median(samples.slice(1)))} ms`)
