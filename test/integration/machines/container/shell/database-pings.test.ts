import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { NetworkRequest, RequestResult } from '#machines/container/network/types'
import { runInSimulatedShell, testAgainstBusyBox } from '#test/support/busybox'

const toMysqlPacket = (sequence: number, body: string) => String.fromCharCode(body.length, 0, 0, sequence) + body
const MYSQL_HANDSHAKE = `\n8.0.0\0\x01\0\0\0abcdefgh\0\x01\x82\x21\x02\0\x08\0\x15${'\0'.repeat(10)}ijklmnopqrst\0mysql_native_password\0`

const serve = (answer: (request: string) => string, greeting = '') =>
  createServer((socket) => {
    socket.on('error', () => socket.destroy()).write(greeting, 'latin1')
    socket.on('data', (data) => socket.write(answer(data.toString('latin1')), 'latin1'))
  })

/** Each server speaks enough of its protocol for a ping. PostgreSQL declines encryption, and rejects the password. */
const servers = {
  PG: serve((request) => (request.length === 8 ? 'N' : 'E\0\0\0\x0cC28P01\0\0')),
  REDIS: serve((request) => (/ping/i.test(request) ? '+PONG\r\n' : '+OK\r\n')),
  MYSQL: serve(
    (request) => toMysqlPacket(request.charCodeAt(3) + 1, '\0\0\0\x02\0\0\0'),
    toMysqlPacket(0, MYSQL_HANDSHAKE),
  ),
}
/** The real clients read this host as 127.0.0.1, and the simulated ones as a remote name. */
const variables: Record<string, string> = { DB: '0x7f000001' }
const CLOSED_PORT = 1

beforeAll(async () => {
  for (const [name, server] of Object.entries(servers)) {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    variables[name] = String((server.address() as AddressInfo).port)
  }
})
afterAll(() => {
  for (const server of Object.values(servers)) server.close()
})

function respond({ host, port }: NetworkRequest): RequestResult {
  const success = { ip: '10.96.0.9', records: [], hops: [], durationMs: 0 }
  if (host !== variables['DB']) return { ...success, failure: { hop: 'dns', error: 'unknown-host', reason: '' } }
  if (Object.values(variables).includes(String(port))) return success
  return { ...success, failure: { hop: 'container', error: 'refused', reason: '' } }
}

const programs = Object.fromEntries(
  ['pg_isready', 'redis-cli', 'mysqladmin', 'mariadb-admin'].map((name) => [name, name]),
)
const onOpenAndClosedPort = (script: string) => [script, script.replace(/\$(?:PG|REDIS|MYSQL)\b/, String(CLOSED_PORT))]

testAgainstBusyBox(
  [
    ...[
      'pg_isready -h $DB -p $PG -U app -d app -t 9',
      'pg_isready --quiet --host=$DB --port $PG --user=app',
      'PGHOST=$DB PGPORT=$PG pg_isready',
      'PGHOST=/none PGPORT=2 pg_isready -h$DB -p$PG',
      'pg_isready -h /none -p 2 -d "postgresql://app:secret@$DB:$PG/app?sslmode=disable"',
      `pg_isready -p 2 -d "dbname=app host='$DB' port = $PG"`,
      'redis-cli -h $DB -p $REDIS ping 2>&1',
      'redis-cli -h $DB -p $REDIS -a secret PING 2>&1',
      'redis-cli -h $DB -p $REDIS --user app --pass secret --no-auth-warning -n 1 -c -e --raw ping 2>&1',
      'redis-cli -u redis://:secret@$DB:$REDIS/0 ping 2>&1',
      '[ "$(redis-cli -u redis://$DB:$REDIS ping)" = PONG ]',
      'mysqladmin ping -h$DB -P$MYSQL -uroot -psecret',
      'MYSQL_TCP_PORT=$MYSQL mysqladmin ping -h $DB --silent',
      'mysqladmin ping -h $DB -P $MYSQL -s -s',
      'mariadb-admin --no-defaults --host=$DB --port=$MYSQL --protocol=TCP --connect-timeout=9 --skip-ssl ping',
    ].flatMap(onOpenAndClosedPort),
    'redis-cli --tls --insecure --sni db -h $DB -p 1 ping',
    'mysqladmin --wait ping -h $DB -P $MYSQL',
    'mysqladmin ping -s -h $DB -P 1 --wait=1',
  ],
  { programs, variables, respond, assumes: 'database-ping' },
)

test.each<[string, Partial<NetworkRequest>[]]>([
  ['pg_isready -h db', [{ port: 5_432, connectTimeoutMs: 3_000 }]],
  ['pg_isready -h db -t 0', [{ connectTimeoutMs: undefined }]],
  ['pg_isready -h db.$UNSET.svc', []],
  ['redis-cli -h db -t 2 -a "$UNSET" ping', [{ port: 6_379, connectTimeoutMs: 2_000 }]],
  ['mysqladmin -h db -w -p ping', [{ port: 3_306 }]],
  ['mysqladmin -h $DB --wait=2 ping', [{}, { delayMs: 5_000 }, { delayMs: 5_000 }]],
])('`%s` makes the requests %j', (script, expected) => {
  const requests: NetworkRequest[] = []
  const record = (request: NetworkRequest) => {
    requests.push(request)
    return respond(request)
  }
  runInSimulatedShell(script, { directory: '/tmp/work', variables }, { programs, respond: record })
  expect(requests).toMatchObject(expected)
})
