import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, assert, expect, test } from 'vitest'
import { writeReport } from '#cli/public-api/node'
import { createCluster } from '#runtime/cluster/create'
import { listChanges } from '#runtime/inspection/changes/changes'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { createTempDirectory } from '#test/support/cli'
import { deploy } from '#test/support/rollout'
import { closeBrowser, expectText, getRegion, listMapDefects, openPage, poll } from './pages.ts'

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

test('after the loss of a node, the Map, the timeline and Why agree with the selection', async (context) => {
  const cluster = createCluster({ nodes: 2, cloud: 'gcp' })
  const trace = recordTrace(cluster, () => {
    cluster.kubectl('create deployment web --image=nginx --replicas=2')
    cluster.kubectl('expose deployment web --port=80 --type=LoadBalancer')
    cluster.run('60s')
    cluster.faults.powerOff('node-1')
    // The node is unreachable for so short a time that the last segment of its lane has no room for a label.
    cluster.runUntil(() => !cluster.node('node-1').ready)
    cluster.run('0.2s')
  })
  await writeReport(trace, report)
  const open = (selection: string) =>
    openPage(context, `${pathToFileURL(report).href}#view=map&${selection}`, {
      viewport: { width: 1_280, height: 720 },
    })
  const changes = listChanges(trace).filter(({ isBackground }) => !isBackground)

  const faultMs = changes.find(({ kind }) => kind === 'fault')?.atMs ?? 0
  let page = await open(`step=${trace.findStepAt(faultMs + 14_000)}`)
  await page.locator('[data-place^="cloud-load-balancer/"]').click()
  await expectText(getRegion(page, 'Targets at this time')).toMatch(/node-1 healthy, but its last .*failed/)
  expect(await page.locator('.chip[aria-current=true]').allTextContents()).toEqual([expect.stringContaining('load')])

  page = await open(`step=${trace.steps.length - 1}&actor=node-lifecycle-controller/cp-1/node-1`)
  await expectText(page.locator('[data-lane="node-lifecycle-controller/cp-1/node-1"]')).toContain('then Unreachable')
  await page.locator('[data-place="kube-controller-manager/cp-1"]').click()
  await page.locator('.why .show-all').waitFor()
  const countCutLines = `(() => {
    const { top } = document.querySelector('.why > .scroll').getBoundingClientRect()
    const boxes = [...document.querySelectorAll('.why > .scroll > .row')].map((row) => row.getBoundingClientRect())
    return boxes.filter((box) => box.top < top - 1 && box.bottom > top + 1).length
  })()`
  await poll(() => page.evaluate(countCutLines)).toBe(0)

  const first = changes.findLast(({ step, key }, i) => changes[i + 1]?.step === step && changes[i + 1]?.key !== key)
  assert(first)
  page = await open(`step=${first.step}&change=${first.id}&follow=on`)
  const lastLine = page.locator('.why > .scroll:not(.fault-facts) > .row').last()
  await expectText(lastLine).toContain(first.component)
  const answer = await lastLine.textContent()
  await page.locator('.why .row').first().click()
  await poll(() => page.url()).toContain('askedAt')
  expect(await lastLine.textContent()).toBe(answer)
})
