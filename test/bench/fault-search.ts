/** The `faults-500` row: single-fault runs of the Website controller from docs/guides/your-own-controller.md. */
import { type CustomObject, defineController, scenario } from '#runtime/public-api/index'
import { runTaskSync } from '#runtime/testing/engine/task'
import { runSearchJob, type SearchJob } from '#runtime/testing/search/search'
import { createSystematicStrategy } from '#runtime/testing/search/systematic/explore-faults'

type Website = CustomObject<{ image: string; replicas: number }, { ready: boolean }>

const controller = defineController<Website>({
  for: { group: 'example.com', kind: 'Website' },
  owns: ['deployments'],
  reconcile(website, { client, setControllerReference }) {
    const { name } = website.metadata
    const { image, replicas } = website.spec
    const labels = { website: name }
    const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image }] } }
    const spec = { replicas, selector: { matchLabels: labels }, template }
    client.apply(setControllerReference({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name }, spec }))
    const ready = (client.get('deployments', name)?.status?.availableReplicas ?? 0) >= replicas
    if (ready !== website.status?.ready) client.updateStatus({ ...website, status: { ready } })
  },
})

const websiteStarts = scenario('a Website starts', { nodes: 1, controllers: [controller] }, ({ apply, eventually }) => {
  apply({
    apiVersion: 'example.com/v1',
    kind: 'Website',
    metadata: { name: 'blog' },
    spec: { image: 'nginx', replicas: 1 },
  })
  eventually('it is ready', (c) => c.get<Website>('websites', 'blog')?.status?.ready)
})

/** Cycles through the single faults. Returns milliseconds of CPU time over all threads, which is the time on one core. */
export function measureFaultRuns(runs: number): number {
  const strategy = createSystematicStrategy(websiteStarts, { depth: 1 })
  const jobs = strategy.planJobs(strategy.planJobs([]).map((job) => runTaskSync(runSearchJob(strategy, job))))
  const start = process.cpuUsage()
  for (let i = 0; i < runs; i++) {
    const { faults, failures } = runTaskSync(strategy.run(jobs[i % jobs.length] as SearchJob)).result
    if (faults.length === 0) throw new Error(`run ${i} injected nothing`)
    if (failures[0] !== undefined) throw new Error(`run ${i} failed: ${failures[0].message}`)
  }
  const { user, system } = process.cpuUsage(start)
  return (user + system) / 1_000
}
