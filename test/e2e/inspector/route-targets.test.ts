import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, expect, test } from 'vitest'
import { writeReport } from '#cli/public-api/node'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { createTempDirectory } from '#test/support/cli'
import { deploy } from '#test/support/rollout'
import { closeBrowser, expectText, getRegion, listMapDefects, openPage } from './pages.ts'

const report = join(createTempDirectory(), 'report.html')
afterAll(closeBrowser)

test("a click on the cloud's load balancer shows the state of each target", async (context) => {
  const cluster = deploy({ className: 'alb', replicas: 2 })
  const trace = recordTrace(cluster, () => {
    cluster.kubectl.rolloutRestart('deployment/orders')
    cluster.run('6.5s')
  })
  await writeReport(trace, report)
  const page = await openPage(context, `${pathToFileURL(report).href}#view=map&step=${trace.steps.length - 1}`)
  await page.locator('[data-place="application-load-balancer/network"]').click()
  const text = expectText(getRegion(page, 'Targets at this time'))
  await text.toMatch(/Ingress\/default\/orders, taken for an AWS ALB/)
  for (const state of [/-A\d being removed until/, /-A\d in use/, /-B1 being added until/]) await text.toMatch(state)
  expect(await listMapDefects(page)).toEqual([])
})
