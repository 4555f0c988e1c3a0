/** How many pods the Map names on a small laptop, for several shapes of cluster. */

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, expect, type TestContext, test } from 'vitest'
import { writeReport } from '#cli/public-api/node'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { createTempDirectory } from '#test/support/cli'
import { soakRows } from '#test/support/soak'
import { closeBrowser, listMapDefects, openPage, poll } from './pages.ts'
import { listBoxes, listClippedTexts, listInSight } from './screen.ts'

const directory = createTempDirectory()
afterAll(closeBrowser)

async function openAtEnd(context: TestContext, cluster: Cluster, act: () => void) {
  const trace = recordTrace(cluster, act)
  const file = join(directory, `${context.task.id}.html`)
  await writeReport(trace, file)
  return openPage(context, `${pathToFileURL(file).href}#step=${trace.steps.length - 1}`, {
    viewport: { width: 1_280, height: 720 },
    reducedMotion: 'reduce',
  })
}

function deploy(cluster: Cluster, replicas: Readonly<Record<string, number>>): void {
  for (const [name, count] of Object.entries(replicas))
    cluster.kubectl(`create deployment ${name} --image=nginx --replicas=${count}`)
  cluster.waitForReady({ stableFor: 0 })
}

test.for([
  ...soakRows({ shape: 'spread over three nodes', nodes: 3, cordoned: [], replicas: { frontend: 10, api: 8 } }),
  {
    shape: 'with long names, nearly all on one node',
    nodes: 3,
    cordoned: ['node-2', 'node-3'],
    replicas: { recommendationservice: 9, checkoutservice: 9 },
  },
  { shape: 'spread over six nodes', nodes: 6, cordoned: [], replicas: { web: 18 } },
])('twenty pods are named, with the ingress controller: $shape', async ({ nodes, cordoned, replicas }, context) => {
  const cluster = createCluster({ nodes, ingress: true })
  const page = await openAtEnd(context, cluster, () => {
    for (const node of cordoned) cluster.kubectl.cordon(node)
    deploy(cluster, replicas)
  })
  await poll(() => listInSight(page, '.pod .name')).toHaveLength(20)
  expect((await listClippedTexts(page)).filter((text) => /-A\d+$/.test(text))).toEqual([])
  await poll(() => listMapDefects(page)).toEqual([])
  const boxes = await listBoxes(page, '.host')
  await page.getByRole('slider').press('Home')
  await poll(() => page.locator('.pod').count()).toBe(2)
  expect(await listBoxes(page, '.host'), 'no row moves with the cursor').toEqual(boxes)
})

test('eight pods keep their states, although a node was lost', async (context) => {
  const cluster = createCluster({ nodes: 3, ingress: true })
  const page = await openAtEnd(context, cluster, () => {
    deploy(cluster, { frontend: 4, api: 2 })
    cluster.faults.powerOff('node-3')
    cluster.run('60s')
  })
  await poll(() => listInSight(page, '.pod')).toHaveLength(8)
  for (const text of await listInSight(page, '.pod')) expect(text).toMatch(/-A\d Running( \(not ready\))?$/)
})

test('pods get their names back when a large Deployment has shrunk', async (context) => {
  const cluster = createCluster({ nodes: 1 })
  const page = await openAtEnd(context, cluster, () => {
    deploy(cluster, { 'a-deployment-whose-name-fills-more-than-half-a-line': 34 })
    cluster.kubectl('scale deployment/a-deployment-whose-name-fills-more-than-half-a-line --replicas=3')
    cluster.run('40s')
  })
  await poll(() => listInSight(page, '.pod .name')).toHaveLength(3)
  expect(await listInSight(page, '.app-box')).toHaveLength(1)
})
