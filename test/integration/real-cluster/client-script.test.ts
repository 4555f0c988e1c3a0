/** Runs the script of the client pod in the real BusyBox, against Node's servers on the loopback interface. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { createServer as createHttpServer, type ServerResponse } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { formatHttpRequest } from '#runtime/cluster/real/client/http'
import { toRequestResult } from '#runtime/cluster/real/client/result'
import { createClientScript, createStopScript, parseClientLine } from '#runtime/cluster/real/client/script'
import { parseTrafficOptions, type TrafficOptions } from '#runtime/cluster/traffic/traffic'
import { BUSYBOX, installApplets } from '#test/support/busybox'
import { skipOnWindows, skipUnlessInstalled } from '#test/support/prerequisites'

let root = ''
beforeEach((context) => {
  skipOnWindows('named pipes in the file system')
  skipUnlessInstalled(context, 'busybox', BUSYBOX !== undefined)
  root ||= installApplets(BUSYBOX as string)
})
afterAll(() => {
  if (root !== '') rmSync(root, { recursive: true, force: true })
})

async function runShell(script: string): Promise<string> {
  // With this namespace, the host `127.0.0.default` is the loopback address.
  const child = spawn('sh', { env: { PATH: join(root, 'bin'), POD_NAMESPACE: '1' } })
  child.stdin.end(script)
  const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')])
  if (code !== 0) throw new Error(stderr)
  return stdout
}

function createPlan(url: string, options: TrafficOptions = {}) {
  const parsed = parseTrafficOptions(url, { timeout: '20s', requests: 1, ...options })
  const message = parsed.payload.kind === 'http' ? formatHttpRequest(parsed.payload) : undefined
  return { ...parsed, ...parsed.target, namespace: 'default', message, directory: join(root, 'requests') }
}

async function send(url: string, options: TrafficOptions = {}) {
  const plan = createPlan(url, options)
  const lines = (await runShell(createClientScript(plan))).trimEnd().split('\n').map(parseClientLine)
  expect(lines).not.toContain(undefined)
  return lines.flatMap((end) => {
    if (end?.type !== 'ended') return []
    const parts = lines.flatMap((line) => (line?.type === 'data' && line.index === end.index ? line.base64 : []))
    return toRequestResult(plan.payload, end, Buffer.from(parts.join(''), 'base64'))
  })
}

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}
const serve = (respond: (response: ServerResponse) => unknown) =>
  listen(createHttpServer((_, response) => respond(response)))

test('the method, path, headers and body arrive as they were given', async () => {
  const hostile = `'"$(exit 1)\`exit 1\` %s \\n`
  const body = `${hostile}\0ü\r\n`.repeat(8_000)
  const address = await serve(async (response) => {
    const { method, url, headers } = response.req
    response.end(JSON.stringify({ method, url, headers, body: await text(response.req) }))
  })
  const [result] = await send(`${address}/a b/ü?q='$x'`, {
    method: 'put',
    host: 'shop',
    headers: { 'X-A': hostile },
    body,
  })
  expect(JSON.parse(result?.body ?? '')).toMatchObject({
    method: 'PUT',
    url: "/a%20b/%C3%BC?q='$x'",
    headers: { host: 'shop', 'x-a': hostile },
    body,
  })
})

const RESPONSES: Record<string, (response: ServerResponse) => unknown> = {
  'a length': (response) => response.end('grüß\n\n'),
  chunks: (response) => response.write('\r\n0\r\nü', () => response.end('\n')),
  'a redirect': (response) => response.writeHead(302, { location: '/' }).end(),
  'the status 399': (response) => response.writeHead(399).end(),
  'the status 400': (response) => response.writeHead(400).end('why'),
  'no content': (response) => response.writeHead(204).end(),
  'early hints': (response) => response.writeEarlyHints({ link: '</a>; rel=preload' }, () => response.end('late')),
  'a delay': (response) => setTimeout(() => response.end('late'), 50),
  'no length': (response) => response.socket?.end('HTTP/1.0 200 OK\r\n\r\nall'),
}
test.for(Object.entries(RESPONSES))('a response with %s is read as fetch reads it', async ([, respond]) => {
  const url = `http://${await serve(respond)}`
  const expected = await fetch(url, { redirect: 'manual' })
  const [result] = await send(url)
  expect(result).toMatchObject({ status: expected.status, body: await expected.text() })
  expect(result?.failure?.error).toBe(expected.status >= 400 ? 'status' : undefined)
})

test('repeated headers, a binary body and HEAD', async () => {
  const address = await serve((response) =>
    response.writeHead(200, { 'Set-Cookie': ['a', 'b'], 'content-length': 1 }).end(Buffer.of(255)),
  )
  expect(await send(address)).toMatchObject([
    { headers: { 'set-cookie': ['a', 'b'] }, body: undefined, hasBinaryBody: true },
  ])
  expect(await send(address, { method: 'HEAD' })).toMatchObject([{ status: 200, body: '' }])
})

test.for([
  '',
  'SSH-2.0\r\n\r\n',
  'HTTP/1.1 200 OK\r\ncontent-length: 3\r\n\r\nab',
  'HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n2\r\nab\r\n',
])('the response %j is a failure', async (bytes) => {
  expect(await send(await serve(({ socket }) => socket?.end(bytes)))).toMatchObject([{ failure: { error: 'reset' } }])
})

test('a reset and a timeout are failures', async () => {
  expect(await send(await serve(({ socket }) => socket?.resetAndDestroy()))).toMatchObject([
    { failure: { error: 'reset' } },
  ])
  expect(await send(await serve(() => {}), { timeout: 150 })).toMatchObject([{ failure: { error: 'timeout' } }])
})

test('tcp:// only connects, and "default" in a host becomes the real namespace', async () => {
  const server = createServer()
  const url = `tcp://${(await listen(server)).replace('1:', 'default:')}`
  expect((await send(url)).map(({ failure }) => failure)).toEqual([undefined])
  server.close()
  expect(await send(url)).toMatchObject([{ failure: { error: 'refused' }, ip: '127.0.0.1' }])
})

test('requests are sent while earlier ones hang, and their responses stay apart', async () => {
  const held: ServerResponse[] = []
  const bodies = [...'abcdefgh'].map((letter) => letter.repeat(50_000))
  const address = await serve((response) => {
    if (held.push(response) === bodies.length) for (const [i, each] of held.entries()) each.end(bodies[i])
  })
  const results = await send(address, { perSecond: 50, requests: bodies.length })
  expect(results.map(({ body }) => body).sort()).toEqual(bodies)
})

test('stopping keeps the request in flight, and does nothing after the end', async () => {
  const stop = () => runShell(createStopScript(createPlan('web')))
  const address = await serve((response) => stop().then(() => response.end()))
  expect(await send(address, { perSecond: 0.01, requests: 2 })).toMatchObject([{ status: 200 }])
  await stop()
})

test('a limit of the client is an error, and not a failed request', async () => {
  await expect(send(await serve((response) => response.end('x'.repeat(2 ** 20))))).rejects.toThrow('at most 1 MiB')
  await expect(runShell(`unset EPOCHREALTIME\n${createClientScript(createPlan('web'))}`)).rejects.toThrow(
    'has no EPOCHREALTIME',
  )
})
