/** Compares the simulated web servers with Debian's nginx and with BusyBox's httpd. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type IncomingMessage, request } from 'node:http'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, type TestContext, test, vi } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { toNginxPattern } from '#machines/addons/ingress/ingresses/paths'
import { applyRewriteTarget } from '#machines/addons/ingress/proxy/rewrites'
import { createTextFile, emptyFileSystem, type MountedVolume } from '#machines/container/files'
import { formatAccessLine } from '#machines/container/web/access-log'
import { type FileServer, serveStaticFile } from '#machines/container/web/static-files'
import { formatBindError, getBindAttempts } from '#machines/container/web/stock-servers'
import { NGINX_ADDRESS_CASES, NGINX_ERROR_CASES, NGINX_PORT_CASES } from '#test/support/nginx-ports'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { canIsolate, toUnshareArguments } from '#test/support/real-kubernetes'

const NGINX = '/usr/sbin/nginx'
const PAGES = Object.entries({ 'index.html': 'hö\n', 'd/index.html': 'd', 'e/a b.txt': 'a', 'e/empty.css': '' })
const FILES = {
  ...emptyFileSystem,
  files: SortedMap.of(PAGES.map(([name, page]) => [`/www/${name}`, createTextFile(page)] as const)),
}
const TARGETS =
  '/ /?a=/b /index.html /index.html/ /none /none/ /d /d?a=1 /d/ //d// /e/ /e/a%20b.txt /e/empty.css /d/../index.html /d/.. /d%2findex.html'
const REQUESTS = [
  ...['GET', 'HEAD', 'POST', 'DELETE'].flatMap((method) => TARGETS.split(' ').map((target) => ({ method, target }))),
  ...['/../x', '/%zz'].map((target) => ({ method: 'GET', target })),
]
const HEADERS = { 'user-agent': 'test', referer: 'http://a/' }
const CACHES = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`)
/** Keeps what nginx writes within its folder. */
const LOCAL_PATHS = `access_log access.log; ${CACHES.join(' ')}`

async function prepare() {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-web-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  // The workers of nginx do not run as root.
  chmodSync(folder, 0o755)
  for (const [name, page] of PAGES) {
    mkdirSync(dirname(join(folder, 'www', name)), { recursive: true })
    writeFileSync(join(folder, 'www', name), page)
  }
  const listener = createServer().listen(0, '127.0.0.1')
  await once(listener, 'listening')
  const { port } = listener.address() as AddressInfo
  await once(listener.close(), 'close')
  return { folder, port }
}

async function send(port: number, method: string, path: string) {
  const sent = request({ host: '127.0.0.1', port, method, path, headers: HEADERS, agent: false }).end()
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  return { status: response.statusCode, headers: response.headers, body: await text(response) }
}

async function start(program: string, args: readonly string[], port: number) {
  const child = spawn(program, args, { stdio: 'ignore' })
  onTestFinished(() => void child.kill())
  return vi.waitFor(() => send(port, 'GET', '/'), { timeout: 20_000 })
}

/** Writes a configuration with one server, and returns the arguments that make nginx use it. */
function configureNginx(folder: string, port: number, directives: string): string[] {
  const http = `include /etc/nginx/mime.types; ${LOCAL_PATHS}`
  const config = `daemon off; pid pid; error_log error.log; events {} http { ${http} server { listen 127.0.0.1:${port}; ${directives} } }`
  writeFileSync(join(folder, 'nginx.conf'), config)
  return ['-p', folder, '-c', 'nginx.conf', '-e', 'error.log']
}

async function compareResponses(server: FileServer, port: number) {
  for (const { method, target } of REQUESTS) {
    // BusyBox sends a body even then, which the client of Node.js rejects.
    if (method === 'HEAD' && server.kind === 'busybox') continue
    const simulated = serveStaticFile(server, FILES, { method, target, authority: `127.0.0.1:${port}` })
    // The container drops the body of a response to HEAD.
    const body = method === 'HEAD' ? '' : simulated.body
    expect.soft(await send(port, method, target), `${method} ${target}`).toMatchObject({ ...simulated, body })
  }
}

test("BusyBox's httpd gives the same responses", async (context) => {
  skipUnlessInstalled(context, 'busybox', spawnSync('busybox', ['true']).status === 0)
  const { folder, port } = await prepare()
  await start('busybox', ['httpd', '-f', '-p', `127.0.0.1:${port}`, '-h', join(folder, 'www')], port)
  await compareResponses({ kind: 'busybox', root: '/www' }, port)
})

test('nginx gives the same responses, access log and errors for a taken port', async (context) => {
  skipUnlessInstalled(context, 'nginx', spawnSync(NGINX, ['-v']).status === 0)
  const { folder, port } = await prepare()
  const args = configureNginx(folder, port, 'root www;')
  vi.stubEnv('TZ', 'UTC')
  onTestFinished(() => void vi.unstubAllEnvs())
  const { headers } = await start(NGINX, args, port)
  const server = { kind: 'nginx', root: '/www', port, signature: String(headers['server']) } as const
  await compareResponses(server, port)

  const second = spawnSync(NGINX, args, { encoding: 'utf8', timeout: 20_000 })
  const errors = Array.from({ length: getBindAttempts(server) }, (_, i) => formatBindError(server, i + 1))
  expect([second.status, second.stderr.replaceAll('127.0.0.1', '0.0.0.0')]).toEqual([1, errors.join('')])

  const readLog = () => readFileSync(join(folder, 'access.log'), 'utf8').split('\n').slice(1, -1)
  await vi.waitFor(() => expect(readLog()).toHaveLength(REQUESTS.length), { timeout: 20_000 })
  const lines = readLog()
  for (const [i, each] of REQUESTS.entries()) {
    const atMs = Date.parse(/\[(.*?)]/.exec(lines[i] ?? '')?.[1]?.replace(':', ' ') ?? '')
    const logged = { ...each, clientIp: '127.0.0.1', headers: HEADERS }
    const response = { ...serveStaticFile(server, FILES, each), ...(each.method === 'HEAD' && { body: '' }) }
    // The image's format is the default one plus X-Forwarded-For.
    expect(formatAccessLine(server, logged, response, atMs)).toBe(`${lines[i]} "-"\n`)
  }
})

test.for([
  ['/api(/|$)(.*)', '/$2'],
  ['/api/(x)?(.*)', '/v1/$1$20$3'],
  ['/api', '/'],
] as const)('nginx rewrites %s to %s as the ingress controller does', async ([pattern, target], context) => {
  skipUnlessInstalled(context, 'nginx', spawnSync(NGINX, ['-v']).status === 0)
  const { folder, port } = await prepare()
  const location = `location ~* "^${pattern}" { rewrite "(?i)${pattern}" ${target} break; }`
  await start(NGINX, configureNginx(folder, port, `root none; add_header x-path $uri always; ${location}`), port)
  for (const path of ['/api', '/api/', '/API/a/B', '/api/xy', '/apis', '/old/api/a']) {
    const { headers } = await send(port, 'GET', path)
    expect(applyRewriteTarget(path, toNginxPattern(pattern), target), path).toBe(headers['x-path'])
  }
})

/** Writes what the official image has in `/etc/nginx`, and then the mounts over it. */
function writeImageConfiguration(folder: string, mounts: readonly MountedVolume[]): void {
  function write(name: string, content: string): void {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), content.replace('http {', `http { ${LOCAL_PATHS}`))
  }
  write('nginx.conf', 'events {} http { include conf.d/*.conf; }')
  write('conf.d/default.conf', 'server { listen 80; }')
  for (const name of ['mime.types', 'fastcgi_params']) write(name, readFileSync(`/etc/nginx/${name}`, 'utf8'))
  for (const { path, subPath, files } of mounts) {
    const name = path.replace('/etc/nginx/', '')
    rmSync(join(folder, name), { recursive: true, force: true })
    for (const [key, { content }] of files.entries()) write(subPath ? name : name + key, content)
  }
}

/** Starts nginx in a network of its own, and then runs a script there. */
async function runBesideNginx(context: TestContext, mounts: readonly MountedVolume[], script: string) {
  skipUnlessInstalled(context, 'nginx', spawnSync(NGINX, ['-v']).status === 0)
  if (!canIsolate()) context.skip('unshare cannot create a network namespace')
  const { folder } = await prepare()
  writeImageConfiguration(folder, mounts)
  const nginx = [NGINX, '-p', folder, '-c', 'nginx.conf', '-e', 'error.log', '-g', 'user root; pid pid;']
  // nginx binds its ports before it detaches, and ends with its PID namespace.
  const command = ['unshare', '--pid', '--fork', 'sh', '-c', `"$@" && ${script}`, 'sh', ...nginx]
  const result = spawnSync('unshare', toUnshareArguments(command), { encoding: 'utf8', timeout: 20_000 })
  return { ...result, stderr: result.stderr.replaceAll(folder, '/etc/nginx') }
}

test.for(NGINX_ERROR_CASES)('nginx exits in the same way with %s', async ([, mounts, error], context) => {
  const { status, stderr } = await runBesideNginx(context, mounts, 'true')
  expect([status, stderr]).toEqual([1, `nginx: [emerg] ${error}\n`])
})

test.for(NGINX_ADDRESS_CASES)('nginx accepts the same clients with %s', async ([, mounts, isReachable], context) => {
  // 127.0.0.2 stands for the pod's address: only a socket for all IPv4 addresses accepts it.
  const script = "if bash -c ': </dev/tcp/127.0.0.2/81'; then echo true; else echo false; fi"
  const { stdout, stderr } = await runBesideNginx(context, mounts, script)
  expect(stdout, stderr).toBe(`${isReachable}\n`)
})

test.for(NGINX_PORT_CASES.filter(([, , ports]) => ports))(
  'nginx listens on the same ports with %s',
  async ([, mounts, ports], context) => {
    const { stdout, stderr } = await runBesideNginx(context, mounts, 'cat /proc/net/tcp*')
    const listening = [...stdout.matchAll(/:(\w{4}) 0+:0000 0A /g)].map(([, port = '']) => Number.parseInt(port, 16))
    expect(new Set(listening), stderr).toEqual(new Set(ports))
  },
)
