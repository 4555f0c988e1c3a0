import { assert, expect, test } from 'vitest'
import { builtInMachines } from '#machines/catalogue'
import { createCluster } from '#runtime/cluster/create'
import { findMainFlow } from '#runtime/diagrams/statechart/fit'
import { markLatestPass } from '#runtime/diagrams/statechart/latest-pass'
import { listChanges } from '#runtime/inspection/changes/changes'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { findReportedSyncFailure } from '#runtime/inspection/summaries/failed-sync'
import type { RecordedTrace } from '#runtime/inspection/trace/trace'
import { buildPod } from '#runtime/testing/graph/manifests'
import { FLOW_STORIES } from '#test/support/picture-oracle/flow-stories'
import { type FlowPicture, findWrongFlows, listFlowPictures } from '#test/support/picture-oracle/main-flows'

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

/** Returns the label of each report of a failure, and the step at which the Map ends the lit path beside it. */
function listFailedSteps(trace: RecordedTrace) {
  const statechart = trace.statecharts.get('pod-worker')
  const flow = statechart && findMainFlow(statechart, '')
  assert(flow)
  return listChanges(trace).flatMap((change) => {
    const failure = findReportedSyncFailure(trace, change)
    if (failure === undefined) return []
    const { source } = failure.transition
    const { lastStep } = markLatestPass(flow, statechart, failure.visitedStates, [source])
    const box = flow.nodes.find(({ state }) => state?.path === lastStep)
    expect(box?.ownedStates).toContain(source)
    return [[change.label, box?.title]]
  })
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

  const steps = listFailedSteps(trace)
  expect(steps).toContainEqual([reason, title])
  expect(steps.filter(([label, step]) => label === 'Error' || step !== title)).toEqual([])
})

const HEALTHY = { name: 'healthy', image: 'nginx' }
const UNPULLABLE = { name: 'unpullable', image: 'registry.invalid/web' }
const MISNAMED = { name: 'misnamed', image: 'Web:$TAG' }
const HOOKED = { name: 'hooked', image: 'redis', lifecycle: { postStart: { exec: { command: ['false'] } } } }

test.each([
  ['ErrImagePull', 'Pull image', [UNPULLABLE, HEALTHY]],
  ['ErrImagePull', 'Pull image', [HEALTHY, UNPULLABLE]],
  ['InvalidImageName', 'Pull image', [MISNAMED, HEALTHY]],
  ['PostStartHookError', 'Start container', [HOOKED, UNPULLABLE]],
])('the Map shows %s at "%s", whatever the other container does (%#)', async (reason, title, containers) => {
  const { trace } = await runPod({}, { containers })
  const steps = listFailedSteps(trace).filter(([label]) => label?.includes(reason))
  expect([...new Set(steps.map(([, step]) => step))]).toEqual([title])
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
