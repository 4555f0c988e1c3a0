/**
 * The commands with which a script waits for a remote database. Each opens a connection, as `nc -z` does. Any other use
 * of these clients is an unknown program, so a probe of the pod's own server follows the container's health.
 */
import { getOwnProperty } from '#base/collections/own-property'
import { PLACEHOLDER_VALUE } from '#manifests/placeholders'
import { type ContainerFileSystem, getFileEntry } from '../../files.ts'
import { isLoopback, readResolverConfig, resolveLocally } from '../../network/resolver.ts'
import type { RequestFailure } from '../../network/types.ts'
import { UnsupportedScriptError } from '../limits.ts'
import { recordShellSimulationGap } from '../process.ts'
import { type ShellCommandInvocation, type ShellCommandOutcome, type SimulatedProgram, writeStdout } from './command.ts'
import { parsePostgresConnection, parseServerUrl, type ServerAddress } from './connection-strings.ts'
import { awaitRequest, formatSocketError, isPortNumber } from './network.ts'
import {
  booleanOption,
  listOption,
  parseToolArguments,
  refuse,
  requireKnownArguments,
  stringOption,
  type Tool,
  type ToolInvocation,
} from './tool.ts'
import { writeStderr } from './tool-io.ts'

type Variables = Readonly<Record<string, string>>

interface PingTarget extends Required<ServerAddress> {
  /** Zero means no limit. */
  readonly timeoutSeconds: string
}

interface DatabaseClient<Options extends Tool['options'] = Tool['options']> extends Omit<Tool<Options>, 'run'> {
  /** Returns undefined for a command that is no ping, or whose server is unknown. */
  findTarget(
    command: Pick<ToolInvocation<Options>, 'options' | 'operands'>,
    variables: Variables,
  ): PingTarget | undefined
  /** Acts on the result of the latest connection. */
  report(invocation: ToolInvocation<Options>, target: PingTarget, failure?: RequestFailure): ShellCommandOutcome
}

const defineClient = <const Options extends Tool['options']>(client: DatabaseClient<Options>) =>
  client as DatabaseClient

const pgIsReady = defineClient({
  options: {
    database: stringOption('-d', '--dbname'),
    host: stringOption('-h', '--host'),
    port: stringOption('-p', '--port'),
    quiet: booleanOption('-q', '--quiet'),
    timeout: stringOption('-t', '--timeout'),
    user: stringOption('-U', '--username', '--user'),
  },
  syntax:
    'Works only with a remote host, which may also come from `PGHOST`, or from a URL or connection string in `-d`.',
  findTarget({ options, operands }, { PGHOST, PGPORT, PGHOSTADDR, PGSERVICE }) {
    const connection = parsePostgresConnection(options.database ?? '')
    if (connection === undefined || operands.length > 0 || PGHOSTADDR || PGSERVICE) return undefined
    return {
      host: connection.host || options.host || PGHOST || '',
      port: connection.port || options.port || PGPORT || '5432',
      timeoutSeconds: options.timeout ?? '3',
    }
  },
  report(invocation, { host, port }, failure) {
    const state = failure ? 'no response' : 'accepting connections'
    if (!invocation.options.quiet) writeStdout(invocation, `${host}:${port} - ${state}\n`)
    return failure ? 2 : 0
  },
})

const REDIS_PASSWORD_WARNING =
  "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe.\n"

const redisCli = defineClient({
  options: {
    host: stringOption('-h'),
    port: stringOption('-p'),
    url: stringOption('-u'),
    timeout: stringOption('-t'),
    password: stringOption('-a', '--pass'),
    user: stringOption('--user'),
    database: stringOption('-n'),
    noAuthWarning: booleanOption('--no-auth-warning'),
    cluster: booleanOption('-c'),
    exitOnError: booleanOption('-e'),
    raw: booleanOption('--raw'),
    tls: booleanOption('--tls'),
    insecure: booleanOption('--insecure'),
    authority: stringOption('--cacert'),
    certificate: stringOption('--cert'),
    key: stringOption('--key'),
    serverName: stringOption('--sni'),
  },
  optionPosition: 'first',
  hasOnlyLongOptions: true,
  syntax: 'Supports only the command `ping`, sent to a remote host.',
  findTarget({ options, operands }) {
    if (operands.join(' ').toLowerCase() !== 'ping') return undefined
    // The later option would win, and the parser does not keep their order.
    if (options.url !== undefined && (options.host ?? options.port) !== undefined) return undefined
    const address = options.url === undefined ? options : parseServerUrl(options.url, ['redis', 'rediss'])
    return { host: address?.host ?? '', port: address?.port ?? '6379', timeoutSeconds: options.timeout ?? '0' }
  },
  report(invocation, { host, port }, failure) {
    const { password, url, noAuthWarning } = invocation.options
    const hasPassword = password !== undefined || url?.includes('@')
    if (hasPassword && !noAuthWarning) writeStderr(invocation, REDIS_PASSWORD_WARNING)
    if (failure === undefined) {
      writeStdout(invocation, 'PONG\n')
      return 0
    }
    const reason = failure.hop === 'dns' ? 'Name or service not known' : formatSocketError(failure)
    writeStderr(invocation, `Could not connect to Redis at ${host}:${port}: ${reason}\n`)
    return 1
  },
})

/** These options never take the next word as their value. */
const MYSQL_BARE_OPTIONS: Variables = {
  '-p': '--password=',
  '--password': '--password=',
  '-s': '--silent=',
  '--silent': '--silent=',
  '-w': '--wait=',
  '--wait': '--wait=',
}
const MYSQL_RETRY_DELAY_MS = 5_000

const mysqlAdmin = defineClient({
  options: {
    host: stringOption('-h', '--host'),
    port: stringOption('-P', '--port'),
    user: stringOption('-u', '--user'),
    password: stringOption('-p', '--password'),
    timeout: stringOption('--connect-timeout', '--connect_timeout'),
    protocol: stringOption('--protocol'),
    silent: listOption('--silent'),
    wait: stringOption('-w', '--wait'),
    noDefaults: booleanOption('--no-defaults'),
    tls: booleanOption('--ssl'),
    noTls: booleanOption('--skip-ssl'),
    tlsMode: stringOption('--ssl-mode'),
    authority: stringOption('--ssl-ca'),
  },
  syntax:
    'Supports only the command `ping`, sent to a remote host. `-p`, `-s`/`--silent` and `-w` need no value. Option files are not read.',
  normalizeArguments: (words) => words.map((word) => getOwnProperty(MYSQL_BARE_OPTIONS, word) ?? word),
  findTarget({ options, operands }, { MYSQL_TCP_PORT }) {
    const { host = '', protocol = 'tcp', wait = '', timeout = '0' } = options
    if (operands.join(' ') !== 'ping' || protocol.toLowerCase() !== 'tcp' || /\D/.test(wait)) return undefined
    return { host, port: options.port ?? (MYSQL_TCP_PORT || '3306'), timeoutSeconds: timeout }
  },
  report(invocation, target, failure) {
    const { argv, options, results = [] } = invocation
    const { silent = [], wait } = options
    if (failure === undefined) {
      if (silent.length < 2) writeStdout(invocation, 'mysqld is alive\n')
      return 0
    }
    // `sql_connect` of mysqladmin.cc does not wait for a name to resolve.
    if (wait !== undefined && failure.hop !== 'dns') {
      // An endless wait has no attempts to count, so it does not collect their results.
      if (wait === '') return connect({ ...invocation, results: [] }, target, MYSQL_RETRY_DELAY_MS)
      if (results.length <= Math.max(1, Number(wait))) return connect(invocation, target, MYSQL_RETRY_DELAY_MS)
    }
    if (silent.length === 0) writeStderr(invocation, `${argv[0]}: connect to server at '${target.host}' failed\n`)
    return 1
  },
})

export const DATABASE_CLIENTS: Readonly<Record<string, DatabaseClient>> = {
  'mariadb-admin': mysqlAdmin,
  mysqladmin: mysqlAdmin,
  pg_isready: pgIsReady,
  'redis-cli': redisCli,
}

/** Images also keep the clients in folders such as /opt/bitnami/redis/bin. */
const getClientName = ([path = '']: readonly string[]): string => path.replace(/^(?:\/.*)?\/bin\//, '')

export const isDatabaseClient = (argv: readonly string[]): boolean =>
  Object.hasOwn(DATABASE_CLIENTS, getClientName(argv))

/** Returns the program that runs the command, if the command is a ping of a known remote server. */
export function findDatabasePing(
  argv: readonly string[],
  variables: Variables,
  files: ContainerFileSystem,
): SimulatedProgram | undefined {
  const name = getClientName(argv)
  const client = getOwnProperty(DATABASE_CLIENTS, name)
  const command = client && parseKnownArguments(client, argv)
  if (client === undefined || command === undefined) return undefined
  const target = client.findTarget(command, variables)
  if (target === undefined || !isRemoteHost(target.host, files)) return undefined
  if (!isPortNumber(target.port) || !/^\d+$/.test(target.timeoutSeconds)) return undefined
  return (invocation) => {
    const result = invocation.results?.at(-1)
    if (result === undefined) return connect(invocation, target)
    if (result.failure === undefined) recordShellSimulationGap(invocation.run, 'database-ping', name)
    return client.report({ ...invocation, ...command }, target, result.failure)
  }
}

function parseKnownArguments(client: DatabaseClient, argv: readonly string[]) {
  try {
    const { options, operands, incomplete } = parseToolArguments(client, argv)
    return incomplete === undefined ? { options, operands } : undefined
  } catch (error) {
    if (error instanceof UnsupportedScriptError) return undefined
    throw error
  }
}

/** No host, an option in its place, a Unix socket, a list of hosts, or an IPv6 address. */
const UNSIMULATED_HOST = /^$|^[-/@]|,|:.*:/

function isRemoteHost(host: string, files: ContainerFileSystem): boolean {
  if (UNSIMULATED_HOST.test(host) || host.includes(PLACEHOLDER_VALUE)) return false
  const hostname = getFileEntry(files, '/etc/hostname')?.content.trim() ?? ''
  if (host === hostname || /^(?:ip6-)?localhost$/i.test(host)) return false
  const resolver = readResolverConfig(files)
  const ip = resolveLocally(host, resolver)
  return ip === undefined || !(isLoopback(ip) || ip === resolveLocally(hostname, resolver))
}

function connect(invocation: ShellCommandInvocation, { host, port, timeoutSeconds }: PingTarget, delayMs = 0) {
  // A gap in a name, as in `db..svc`, may be a variable that only the image sets.
  if (/^\.|\.[.-]|-\.|[.-]$/.test(host)) requireKnownArguments(invocation)
  if (host.includes('$(') && invocation.run.isClusterPartial)
    refuse(invocation, `while the value of ${host} is unknown`)
  return awaitRequest(invocation, {
    host,
    port: Number(port),
    payload: { kind: 'connect' },
    connectTimeoutMs: Number(timeoutSeconds) * 1_000 || undefined,
    ...(delayMs > 0 && { delayMs }),
  })
}
