/** Exec and port-forward with the protocols of the JavaScript, Python and Go client libraries. */
import { once } from 'node:events'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { Exec, KubeConfig, PortForward, type V1Status } from '@kubernetes/client-node'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { WebSocket } from 'ws'
import { hasKubectl, KubectlSession } from '#test/support/kubectl/session'
import { skipUnlessInstalled } from '#test/support/prerequisites'

let session: KubectlSession
const config = new KubeConfig()
beforeAll(async () => {
  session = await KubectlSession.start('100x', { nodes: 1 })
  session.cluster.apply(
    '{apiVersion: v1, kind: Pod, metadata: {name: box}, spec: {containers: [{name: c, image: nginx}]}}',
  )
  session.cluster.waitForReady()
  config.loadFromFile(join(session.folder, 'kubeconfig'))
})
afterAll(() => session.end())

test('a shell without a terminal answers each command, and waits for the end of a compound one', async () => {
  const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()]
  const status = new Promise<V1Status>((resolve) => {
    void new Exec(config).exec('default', 'box', 'c', ['/bin/sh'], stdout, stderr, stdin, false, resolve)
  })
  stdin.write('a=1; echo hi\n')
  expect(String(await once(stdout, 'data'))).toBe('hi\n')
  stdin.write('if true; then\n')
  stdin.end('echo $a >&2; fi\nexit 3')
  expect(await text(stderr)).toBe('1\n')
  expect((await status).details?.causes).toEqual([{ reason: 'ExitCode', message: '3' }])
})

test('exec with stdin in a missing pod fails the handshake', async () => {
  await expect(
    new Exec(config).exec('default', 'none', 'c', ['sh'], new PassThrough(), null, Readable.from([]), false),
  ).rejects.toMatchObject({ message: expect.stringContaining('404') })
})

test.each([
  ['v4.channel.k8s.io', '\0hi', ['\x01', '\x01hi', '\x03{"metadata":{},"status":"Success"}']],
  ['base64.channel.k8s.io', '0aGk=', ['1', '1aGk=']],
])('%s, which cannot close stdin, runs a command once the input pauses', async (protocol, input, expected) => {
  const options = {}
  await config.applyToHTTPSOptions(options)
  const path = '/api/v1/namespaces/default/pods/box/exec?command=cat&stdin=True&stdout=True&tty=False'
  const socket = new WebSocket(`wss://127.0.0.1:${session.server.port}${path}`, protocol, options)
  const messages: string[] = []
  socket.on('open', () => socket.send(input)).on('message', (message) => messages.push(String(message)))
  await once(socket, 'close')
  expect(messages).toEqual(expected)
})

test.each([
  [80, /^HTTP\/1.1 200 OK/, /^$/],
  [81, /^$/, /^error forwarding port 81/],
])('forwards port %d on WebSocket channels', async (port, data, error) => {
  const [input, output, errors] = [new PassThrough(), new PassThrough(), new PassThrough()]
  const socket = await new PortForward(config).portForward('default', 'box', [port], output, errors, input)
  input.write('GET / HTTP/1.1\r\nHost: box\r\nConnection: close\r\n\r\n')
  await once(socket as WebSocket, 'close')
  expect(await text(output.end())).toMatch(data)
  expect(await text(errors.end())).toMatch(error)
})

test('exec over SPDY carries input, both outputs and the exit code', async (context) => {
  skipUnlessInstalled(context, 'kubectl v1.32', hasKubectl())
  const env = { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: 'false' }
  expect(await session.run('exec box -- hostname', 20_000, { env })).toEqual({ code: 0, out: 'box\n', err: '' })
  expect(
    await session.run(['exec', '-i', 'box', '--', 'sh', '-c', 'cat; echo b >&2; exit 3'], 20_000, { env, input: 'a' }),
  ).toEqual({ code: 3, out: 'a', err: 'b\ncommand terminated with exit code 3\n' })
})
