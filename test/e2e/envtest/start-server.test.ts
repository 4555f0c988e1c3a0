import { once } from 'node:events'
import { existsSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { json, text } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { type RunningServer, startServer } from '#cli/public-api/node'

const open = async ({ url, tls }: RunningServer, path: string): Promise<IncomingMessage> =>
  (await once(get(`${url}${path}`, tls), 'response'))[0]

it('shows a fault to clients once time has advanced far enough', async () => {
  const server = await startServer({ nodes: 1, speed: 'paused' })
  onTestFinished(server.close)
  const getNode = async () => json(await open(server, '/api/v1/nodes/node-1'))
  server.faults.stop('kubelet/node-1')
  await server.time.advance('20s')
  expect(await getNode()).not.toHaveProperty('spec.taints')
  await server.time.advance('1m')
  expect(await getNode()).toHaveProperty('spec.taints.0.key', 'node.kubernetes.io/unreachable')
})

it('ends watches, stops the clock and deletes the kubeconfig on close', async () => {
  const server = await startServer({ apiOnly: true })
  const watch = text(await open(server, '/api/v1/pods?watch=true'))
  const outcomes = Promise.allSettled([watch, server.time.advance('100d')])
  expect(existsSync(server.kubeconfig)).toBe(true)
  await server.close()
  const closedAtMs = server.cluster.now
  expect(await outcomes).toMatchObject([
    { reason: { code: 'ECONNRESET' } },
    { reason: { message: expect.stringContaining('closed') } },
  ])
  await setTimeout(60)
  expect(server.cluster.now).toBe(closedAtMs)
  expect(existsSync(server.kubeconfig)).toBe(false)
  await expect(open(server, '/healthz')).rejects.toThrow('ECONNREFUSED')
})
