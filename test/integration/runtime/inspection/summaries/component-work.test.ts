import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { findComponentWork } from '#runtime/inspection/summaries/component-work'
import { listReplicas } from '#runtime/inspection/summaries/processes'
import { getStateLabel, hasMainFlow } from '#runtime/inspection/trace/state-names'
import { defineController } from '#runtime/public-api/index'
import { buildPod } from '#runtime/testing/graph/manifests'
import { findWrongFlows, listFlowPictures } from '#test/support/picture-oracle/main-flows'

const controller = defineController({
  for: { group: 'example.com', kind: 'Site' },
  reconcile(site, { client }) {
    client.update({ ...site, metadata: { ...site.metadata, labels: { seen: 'yes' } } })
  },
})

function record(options: Parameters<typeof createCluster>[0], manifest: object) {
  const cluster = createCluster(options)
  return recordTrace(cluster, () => {
    cluster.apply(manifest)
    cluster.run('40s')
  })
}

const traces = {
  cloud: record(
    { nodes: 1, cloud: 'gcp', ingress: true, metricsServer: true, controllers: [controller] },
    { apiVersion: 'example.com/v1', kind: 'Site', metadata: { name: 'blog' } },
  ),
  fake: record({ nodes: 0, fakeNodes: 1 }, buildPod('web', {}, { tolerations: [{ operator: 'Exists' }] })),
}

test.each([
  ['cloud-api', 'cloud', 'Serve calls'],
  ['coredns', 'cloud', 'Answer queries'],
  ['flanneld', 'cloud', 'Connect pods'],
  ['metrics-server', 'cloud', 'Wait'],
  ['site-controller', 'cloud', 'Idle'],
  ['kwok', 'fake', 'Watch'],
] as const)('the work of %s is an actor with a main flow, and not a heartbeat', (program, name, label) => {
  const trace = traces[name]
  const step = trace.steps.length - 1
  const { address } = findComponentWork(trace, listReplicas(trace, program)[0]?.address ?? '', step)
  const actor = trace.findActor(address, step)
  expect(hasMainFlow(trace, trace.actors[actor]?.machine ?? ''), address).toBe(true)
  expect(getStateLabel(trace, actor, step)).toBe(label)
})

test("the main flow of a user's controller agrees with its run", async () => {
  const pictures = await listFlowPictures(traces.cloud)
  const own = pictures.filter(({ address }) => address.startsWith('site-controller'))
  expect(own.flatMap(({ litBoxes }) => litBoxes.map(({ title }) => title))).toContain('Call the API server')
  expect(findWrongFlows(traces.cloud, own)).toEqual([])
})
