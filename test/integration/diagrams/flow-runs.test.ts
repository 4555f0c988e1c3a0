import { expect, test } from 'vitest'
import { createCluster } from '#cluster/create'
import { listChanges } from '#inspection/changes/changes'
import { findReportedSyncFailure } from '#inspection/failed-sync'
import { recordTrace } from '#inspection/recorder'
import { builtInMachines } from '#machines/catalogue'
import { FLOW_STORIES } from '#test/support/picture-oracle/flow-stories'
import { type FlowPicture, findWrongFlows, listFlowPictures } from '#test/support/picture-oracle/main-flows'
import { buildPod } from '#testing/graph/manifests'

const booted = createCluster({ nodes: 1 })

async function runPod(container: object, spec = {}) {
  const cluster = booted.fork()
  const trace = recordTrace(cluster, () => {
    cluster.apply(buildPod('web', container, spec))
    cluster.run('30s')
  })
  const pictures = await listFlowPictures(trace)
  return { trace, pictures: pictures.filter(({ address }) => address.startsWith('pod-worker/node-1/default/web')) }
}

function findEndOfLitPath({ flow, litArrows }: FlowPicture): string | undefined {
  const last = litArrows.find(({ target }) => !litArrows.some(({ source }) => source === target))
  return flow.nodes.find(({ id }) => id === last?.target)?.title
}

test('every main flow is taken by a story, and agrees with it', { timeout: 240_000 }, async () => {
  const untaken = new Set(builtInMachines.filter(({ root }) => root.meta?.slide?.states).map(({ id }) => id))
  expect(untaken.size).toBeGreaterThan(60)
  for (const { options, run } of FLOW_STORIES) {
    const cluster = createCluster(options)
    const trace = recordTrace(cluster, () => run(cluster))
    const pictures = await listFlowPictures(trace)
    expect.soft(findWrongFlows(trace, pictures), run.name).toEqual([])
    for (const { statechart, litArrows } of pictures) if (litArrows.length > 0) untaken.delete(statechart.id)
  }
  expect([...untaken]).toEqual([])
})

test.each([
  ['ErrImagePull', 'Pull image', { image: 'registry.invalid/web' }],
  ['InvalidImageName', 'Pull image', { image: 'Web:$TAG' }],
  ['ErrImageNeverPull', 'Pull image', { imagePullPolicy: 'Never' }],
  ['CreateContainerConfigError', 'Start container', { envFrom: [{ secretRef: { name: 'missing' } }] }],
  ['CrashLoopBackOff', 'Start container', { image: 'busybox', command: ['false'] }],
])('the lit path of a pod with %s ends at "%s"', async (reason, title, container) => {
  const { trace, pictures } = await runPod(container, {
    initContainers: [{ name: 'init', image: 'busybox', command: ['true'] }],
  })
  const failed = pictures.filter(({ path }) => path === 'backingOff')
  expect([...new Set(failed.map(findEndOfLitPath))]).toEqual([title])

  const reports = listChanges(trace).filter((change) => findReportedSyncFailure(trace, change) !== undefined)
  const labels = reports.map(({ label }) => label)
  expect(labels).toContain(reason)
  expect(labels).not.toContain('Error')
  for (const report of reports) {
    const onMap = pictures.find(({ step }) => step === findReportedSyncFailure(trace, report))
    expect(onMap && findEndOfLitPath(onMap)).toBe(title)
  }
})

test('the oracle notices a wrong picture', async () => {
  const { trace, pictures } = await runPod({ image: 'registry.invalid/web' })
  const judge = (spoil: (picture: FlowPicture) => Partial<FlowPicture>) =>
    findWrongFlows(
      trace,
      pictures.map((picture) => ({ ...picture, ...spoil(picture) })),
    ).join('\n')
  expect(judge(() => ({}))).toBe('')
  expect(judge(() => ({ litBoxes: [] }))).toContain('inspectingImage lights []')
  expect(judge(() => ({ remark: '' }))).toContain('nothing shows backingOff')
  expect(judge(() => ({ litArrows: [] }))).toContain('the arrows of creatingSandbox > pulling are not lit')
  expect(judge(({ litArrows }) => ({ litArrows: litArrows.slice(0, 1) }))).toContain('ends at state:syncing.mounting')
  expect(judge(({ flow }) => ({ flow: { ...flow, edges: [] } }))).toContain('no arrows show idle > mounting')
})
