import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { KubeConfig } from '@kubernetes/client-node'
import { expect, onTestFinished, test } from 'vitest'
import { toJsonInteger } from '#base/encoding/int64'
import { replayRecording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { RECORDED_RELEASE } from '#test/reference/recorded-release'
import { createConfigMap, register, rule } from '#test/support/fixtures/webhooks'
import { type ClusterServerOptions, serveCluster } from '../../../../cli/serve/serve-cluster.ts'
import { runWebhookConversation } from './conversation.ts'
import { createApiClient, startWebhookServer, toBase64 } from './server.ts'

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps'
const rethrow = (error: unknown) => {
  throw error
}

async function serve(cluster: Cluster, options: Partial<ClusterServerOptions> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-webhooks-'))
  const kubeconfig = join(folder, 'kubeconfig')
  const server = await serveCluster(cluster, {
    speed: 'real',
    port: 0,
    kubeconfig,
    onFatalError: rethrow,
    logError: rethrow,
    ...options,
  })
  onTestFinished(() => server.close())
  const config = new KubeConfig()
  config.loadFromFile(kubeconfig)
  rmSync(folder, { recursive: true })
  return createApiClient(config)
}

test('answers like kube-apiserver 1.32.3', async () => {
  const results = await runWebhookConversation(await serve(createCluster({ apiOnly: true, ...RECORDED_RELEASE })), () =>
    sleep(100),
  )
  expect(results).toEqual(JSON.parse(readFileSync('test/e2e/differential/webhooks/responses.json', 'utf8')))
})

test.each(['max', 'paused', 'lockstep'] as const)(
  'at speed %s, a slow webhook can call the API, and the run replays without it',
  async (speed) => {
    const webhooks = await startWebhookServer()
    onTestFinished(webhooks.close)
    const cluster = createCluster({ apiOnly: true })
    const clientConfig = webhooks.serve('slow', async () => {
      await sleep(speed === 'paused' ? 1_100 : 100)
      return { allowed: (await send('GET', `${CONFIG_MAPS}/before`)).code === 200 }
    })
    register(cluster, 'Validating', { slow: { clientConfig } })
    createConfigMap(cluster, 'before')
    const send = await serve(cluster, { speed })
    expect(await send('POST', CONFIG_MAPS, { metadata: { name: 'after' } })).toMatchObject({ code: 201 })
    const replay = createCluster({ apiOnly: true })
    replayRecording(replay.system, JSON.parse(JSON.stringify(cluster.recording)))
    expect(replay.get('configmaps')).toEqual(cluster.get('configmaps'))
  },
  30_000,
)

// 0.0.0.0 is not a loopback address, but a connection to it stays on this machine.
test.each([
  [[], 'pass --allow-webhook-host 0.0.0.0'],
  [['0.0.0.0'], 'connection refused'],
])('with allowed hosts %j, another host fails with "%s"', async (allowedWebhookHosts, message) => {
  const cluster = createCluster({ apiOnly: true })
  register(cluster, 'Validating', { remote: { clientConfig: { url: 'https://0.0.0.0:1' } } })
  const send = await serve(cluster, { allowedWebhookHosts })
  const { body } = await send('POST', CONFIG_MAPS, { metadata: { name: 'a' } })
  expect(body).toMatchObject({ message: expect.stringContaining(message) })
})

test('a patch keeps a 64-bit integer exact', async () => {
  const webhooks = await startWebhookServer()
  onTestFinished(webhooks.close)
  const cluster = createCluster({ apiOnly: true })
  const patch = toBase64('[{"op":"add","path":"/revision","value":1700000000123456789}]')
  const clientConfig = webhooks.serve('large', () => ({ allowed: true, patchType: 'JSONPatch', patch }))
  register(cluster, 'Mutating', { large: { clientConfig, ...rule('controllerrevisions') } })
  const send = await serve(cluster)
  await send('POST', '/apis/apps/v1/namespaces/default/controllerrevisions', { metadata: { name: 'a' }, data: {} })
  expect(cluster.get('controllerrevisions', 'a')).toHaveProperty('revision', toJsonInteger(1700000000123456789n))
})
