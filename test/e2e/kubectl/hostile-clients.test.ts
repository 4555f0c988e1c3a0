/** `orrery serve` as a process, against clients that break the protocol, stall or disconnect. */

import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { type ClientHttp2Session, connect as connectHttp2, constants } from 'node:http2'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { connect } from 'node:tls'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { readKubeconfig } from '#cli/serve/kubeconfig'
import { skipOnWindows } from '#test/support/prerequisites'

const CONFIGMAPS = '/api/v1/namespaces/default/configmaps'
const PODS = '/api/v1/namespaces/default/pods'
const folder = mkdtempSync(join(tmpdir(), 'orrery-'))
let server: ChildProcessWithoutNullStreams
let target: { host: string; port: number; ca: string; cert: string; key: string }
let http2: ClientHttp2Session
let stderr = ''

beforeAll(async () => {
  const kubeconfig = join(folder, 'kubeconfig')
  const flags = ['--port=0', '--nodes=1', '--speed=paused', `--kubeconfig=${kubeconfig}`]
  server = spawn(process.execPath, ['cli/orrery.js', 'serve', ...flags])
  server.stderr.on('data', (chunk) => (stderr += chunk))
  await once(server.stdout, 'data')
  const { server: url, authority, client } = readKubeconfig(kubeconfig)
  target = {
    host: '127.0.0.1',
    port: Number(new URL(url).port),
    ca: authority,
    cert: client.certificate,
    key: client.key,
  }
  http2 = connectHttp2(url, target).on('error', () => undefined)
  await advance(10_000)
  await send('POST', PODS, { metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'nginx' }] } })
  await advance(30_000)
})
afterEach(() => expect(stderr).not.toContain('internal error'))
afterAll(() => {
  server.kill('SIGKILL')
  rmSync(folder, { recursive: true })
})

async function send(method: string, path: string, body?: unknown, headers = {}) {
  const sent = request({ ...target, method, path, headers }).end(typeof body === 'string' ? body : JSON.stringify(body))
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  return { code: response.statusCode, headers: response.headers, body: await text(response) }
}
const advance = (advanceMs: number) => send('POST', '/orrery/time', { advance: advanceMs })
const openStream = (method: string, path: string) =>
  http2.request({ ':method': method, ':path': path }).on('error', () => undefined)

function sendRaw(line: string, ...headers: string[]) {
  const socket = connect(target)
  socket.write([`${line} HTTP/1.1`, 'Host: localhost', ...headers, '', ''].join('\r\n'))
  return socket
}

test('the server runs system pods and a log store by default', async () => {
  expect((await send('GET', '/api/v1/namespaces/kube-system/pods/etcd-cp-1')).code).toBe(200)
  expect((await send('POST', '/orrery/logs', { pod: 'p' })).code).toBe(200)
  expect((await send('POST', '/orrery/logs', { since: 'soon' })).code).toBe(400)
})

test('orrery tools rules prints the rules of a served node', async () => {
  const command = ['cli/orrery.js', 'tools', 'rules', 'node-1', `--kubeconfig=${join(folder, 'kubeconfig')}`]
  expect(await text(spawn(process.execPath, command).stdout)).toContain('KUBE-SERVICES')
  expect((await send('POST', '/orrery/rules', { node: 'missing' })).code).toBe(400)
})

test('an oversized body gets 413 before it ends', async () => {
  const stream = openStream('POST', CONFIGMAPS)
  stream.write(Buffer.alloc(3_200_000))
  expect((await once(stream, 'response'))[0][':status']).toBe(413)
  stream.destroy()
})

test('large requests can follow large responses on one HTTP/1.1 connection', async () => {
  const body = { metadata: { name: 'a' }, data: { a: 'x'.repeat(80_000) } }
  for (let i = 0; i < 20; i++) expect((await send('POST', `${CONFIGMAPS}?dryRun=All`, body)).code).toBe(201)
})

test('an aborted request has no effect', async () => {
  const socket = sendRaw(`POST ${CONFIGMAPS}`, 'Content-Length: 100')
  await text(socket.end('{"metadata":{"name":"aborted"}}'))
  for (const path of [`${PODS}?watch=1`, `${PODS}/p/log?follow=true`])
    openStream('GET', path).close(constants.NGHTTP2_CANCEL)
  await advance(1_000)
  expect((await send('GET', `${CONFIGMAPS}/aborted`)).code).toBe(404)
})

test.each([
  ['CONNECT localhost:1', 'Accept: */*', 404],
  [`GET ${PODS}/p/exec?command=ls`, 'Upgrade: websocket', 400],
  ['GET /a b', 'Accept: */*', 400],
])('%s gets a response', async (line, header, code) => {
  expect(await text(sendRaw(line, header, 'Connection: close'))).toContain(`HTTP/1.1 ${code}`)
})

test('warnings are sent as UTF-8', async () => {
  const { headers } = await send('POST', CONFIGMAPS, { metadata: { name: 'warned' }, '☃': 1 })
  expect(Buffer.from(headers.warning ?? '', 'latin1').toString()).toContain('☃')
})

test.each([
  ['exec?command=cat&stdin=true', 'v5.channel.k8s.io'],
  ['portforward', 'SPDY/3.1+portforward.k8s.io'],
])('a malformed WebSocket frame closes %s with a protocol error', async (path, protocol) => {
  const handshake = ['Version: 13', `Key: ${'A'.repeat(22)}==`, `Protocol: ${protocol}`].map(
    (field) => `Sec-WebSocket-${field}`,
  )
  const socket = sendRaw(`GET ${PODS}/p/${path}`, 'Connection: Upgrade', 'Upgrade: websocket', ...handshake)
  socket.write(Buffer.of(0xff, 0xff))
  expect((await buffer(socket)).subarray(-2).readUInt16BE()).toBe(1_002)
})

test('a watcher that stops reading is disconnected, and one that reads is not', async () => {
  const path = `${CONFIGMAPS}?watch=1`
  const [stalled, reading] = [openStream('GET', path), sendRaw(`GET ${path}`).resume()]
  const closed = new Promise((resolve) => stalled.on('close', resolve))
  for (let i = 0; i < 20; i++)
    await send('POST', CONFIGMAPS, { metadata: { name: `m${i}` }, data: { a: 'x'.repeat(1e6) } })
  await closed
  expect([stalled.rstCode, reading.closed]).toEqual([constants.NGHTTP2_INTERNAL_ERROR, false])
  reading.destroy()
})

test('objects nest up to 10,000 levels', async () => {
  const path = '/apis/apps/v1/namespaces/default/controllerrevisions'
  const nested = (depth: number) =>
    `{"metadata":{"name":"deep"},"revision":1,"data":${'{"a":'.repeat(depth - 1)}1${'}'.repeat(depth)}`
  expect((await send('POST', path, nested(10_001))).body).toContain('exceeded max depth')
  expect((await send('POST', path, nested(10_000))).code).toBe(201)
  expect((await send('GET', path, undefined, { accept: 'application/yaml' })).code).toBe(200)
})

test.each([
  ['time', '{"advanceMs":60000}', 'advanceMs: unknown field; did you mean'],
  ['faults/stop', '{"ID":1}', 'ID: unknown field'],
  ['faults/list', '{"status":"active"}', 'status: unknown field'],
  ['snapshots/save', '{"name":"a","force":true}', 'force: unknown field'],
  ['time', 'null', 'JSON object'],
  ['time', '{"advance":1e999}', 'advance: expected a duration'],
  ['time', '{"advance":-1}', 'advance: expected a duration'],
  ['time', '{"advance":"3651d"}', 'at most ten years'],
  ['time', '{"speed":[]}', 'speed: expected a speed'],
  ['time', '{"resume":"yes"}', 'resume: expected'],
  ['fault', '{"fault":"crash","args":"x"}', 'array of strings'],
])('/orrery/%s rejects %s', async (endpoint, body, message) => {
  expect(await send('POST', `/orrery/${endpoint}`, body)).toMatchObject({
    code: 400,
    body: expect.stringContaining(message),
  })
})

test('requests and Ctrl-C work during a long advance', async () => {
  skipOnWindows('POSIX signals')
  const now = async (): Promise<number> => JSON.parse((await send('GET', '/orrery/time')).body).virtualMs
  const before = await now()
  openStream('POST', '/orrery/time').end('{"advance":1e11}')
  await expect.poll(now, { timeout: 60_000 }).toBeGreaterThan(before + 10_000)
  expect((await send('GET', PODS)).code).toBe(200)
  server.kill('SIGINT')
  expect(await once(server, 'exit')).toEqual([0, null])
})
