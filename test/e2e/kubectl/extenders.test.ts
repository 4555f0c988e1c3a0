/** Tests that the scheduler of a served cluster calls extenders over HTTP. */
import { createServer, type IncomingMessage, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { createCluster } from '#runtime/cluster/create'
import { KubectlSession } from '#test/support/kubectl/session'

const requests: { readonly verb: string; readonly body: Record<string, unknown> }[] = []
let server: Server
let session: KubectlSession

/** Filters out node-1 and gives node-3 the highest score. */
async function handleExtenderRequest(verb: string, request: IncomingMessage): Promise<unknown> {
  let text = ''
  for await (const chunk of request) text += String(chunk)
  requests.push({ verb, body: JSON.parse(text) })
  if (verb === 'filter') return { NodeNames: ['node-2', 'node-3'], FailedNodes: { 'node-1': 'not today' } }
  return [
    { Host: 'node-2', Score: 1 },
    { Host: 'node-3', Score: 10 },
  ]
}

beforeAll(async () => {
  server = createServer((request, response) => {
    void handleExtenderRequest((request.url ?? '').slice('/scheduler/'.length), request).then((body) =>
      response.end(JSON.stringify(body)),
    )
  })
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening))
  const { port } = server.address() as AddressInfo
  const schedulerConfiguration = {
    apiVersion: 'kubescheduler.config.k8s.io/v1',
    kind: 'KubeSchedulerConfiguration',
    extenders: [
      {
        urlPrefix: `http://127.0.0.1:${port}/scheduler`,
        filterVerb: 'filter',
        prioritizeVerb: 'prioritize',
        weight: 5,
        nodeCacheCapable: true,
      },
      { urlPrefix: 'http://127.0.0.1:1', filterVerb: 'filter', ignorable: true },
    ],
  }
  session = await KubectlSession.start('max', { nodes: 3, schedulerConfiguration })
})
afterAll(() => {
  session.end()
  server.close()
})

test('a pod is scheduled on the node that the extender allows and scores highest', async () => {
  const { cluster } = session
  const spec = { containers: [{ name: 'c', image: 'nginx' }] }
  cluster.kubectl.runner.start({
    command: 'apply',
    objects: cluster.read({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec } as never),
  })
  session.server.live.notifyActivity()
  await expect.poll(() => cluster.pod('web').object?.spec.nodeName, { timeout: 120_000 }).toBe('node-3')
  expect(requests.map(({ verb }) => verb)).toEqual(['filter', 'prioritize'])
  expect(requests[0]?.body).toMatchObject({
    Pod: { metadata: { name: 'web' } },
    NodeNames: ['node-1', 'node-2', 'node-3'],
    Nodes: null,
  })
})

test('extender responses are recorded, so a replay needs no extender', () => {
  const { cluster } = session
  session.server.live.stop()
  const replayed = createCluster({ ...cluster.options })
  replayRecording(replayed.system, cluster.recording)
  expect(replayed.pod('web')).toEqual(cluster.pod('web'))
})
