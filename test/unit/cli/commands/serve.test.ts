/** Tests the error messages for invalid `orrery serve` flags and unusable etcd servers. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { serveCommand } from '#cli/commands/serve'
import { InvalidInputError } from '#cli/common/errors'
import { startClusterOnExternalEtcd } from '#cli/serve/external-etcd'

test.each([
  ['localhost:2379', '"localhost:2379" is not an etcd member URL. Example: http://127.0.0.1:2379.'],
  ['http://a:2379,', '"" is not an etcd member URL. Example: http://127.0.0.1:2379.'],
  ['http://a:2379/v3', '"http://a:2379/v3" is not an etcd member URL. Example: http://127.0.0.1:2379.'],
  ['https://a:2379', 'https://a:2379: TLS connections to etcd are not supported. Example: http://127.0.0.1:2379.'],
])('--etcd-servers %s', (text, message) => {
  expect(() => parseServeFlags('--etcd-servers', text)).toThrow(message)
})
test('--etcd conflicts with --etcd-servers', () => {
  expect(() => parseServeFlags('--etcd', '3', '--etcd-servers', 'http://127.0.0.1:1')).toThrow(
    "option '--etcd-servers <urls>' cannot be used with option '--etcd <n>'",
  )
})

function parseServeFlags(...flags: readonly string[]): void {
  const command = serveCommand() as unknown as {
    exitOverride(): { configureOutput(options: object): { parse(args: readonly string[], from: object): void } }
  }
  command
    .exitOverride()
    .configureOutput({ writeErr: () => undefined })
    .parse(flags, { from: 'user' })
}

test('reports an unreachable etcd', async () => {
  const startup = startClusterOnExternalEtcd(['http://127.0.0.1:1'], {})
  await expect(startup).rejects.toBeInstanceOf(InvalidInputError)
  await expect(startClusterOnExternalEtcd(['http://127.0.0.1:1'], {})).rejects.toThrow(
    /^cannot reach etcd \(3\.4 or later\); .*--etcd-servers\nhttp:\/\/127\.0\.0\.1:1: .*ECONNREFUSED/,
  )
})

/** Runs the callback against an HTTP server that responds to every request with `body`. */
async function withStubServer(body: unknown, callback: (url: string) => Promise<void>): Promise<void> {
  const server = createServer((_, response) => response.end(JSON.stringify(body)))
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening))
  try {
    await callback(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  } finally {
    server.closeAllConnections()
    server.close()
  }
}
const createRangeResponse = (value: Buffer) => ({
  header: { revision: '7' },
  kvs: [{ key: Buffer.from('/registry/pods/default/web').toString('base64'), value: value.toString('base64') }],
})

test.each([
  ['text', Buffer.from('k8s\0Pod')],
  ['binary', Buffer.from([0x6b, 0x38, 0x73, 0, 0xff, 0xfe])],
])('rejects an etcd that contains protobuf objects of a real cluster (%s)', async (_, value) => {
  await withStubServer(createRangeResponse(value), async (url) => {
    await expect(startClusterOnExternalEtcd([url], {})).rejects.toThrow(
      new InvalidInputError(
        `${url} contains non-JSON objects, probably protobuf from a real cluster; use another or an empty etcd`,
      ),
    )
  })
})

test('rejects a server that is not etcd', async () => {
  await withStubServer({ hello: 'world' }, async (url) => {
    await expect(startClusterOnExternalEtcd([url], {})).rejects.toThrow(`${url}: the server is not etcd`)
  })
})
