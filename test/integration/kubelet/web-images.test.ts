import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { sampleRows } from '#test/support/soak'

const ROOT = '/usr/share/nginx/html'
const SITE = 'configMap: {name: site}'
const CLAIM =
  'ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}'
const READ_ONLY = 'securityContext: {readOnlyRootFilesystem: true}'
const mount = (...paths: string[]) => `volumeMounts: [${paths.map((path) => `{name: v, mountPath: ${path}}`)}]`
const probe = (path: string) => `readinessProbe: {httpGet: {port: 80, path: '${path}'}, periodSeconds: 45}`

interface PodOptions {
  readonly image?: string
  readonly container?: string
  readonly volume?: string
  readonly others?: string
  readonly behaviour?: string
}
const base = createCluster({ nodes: 1 })
function deploy(options: PodOptions, cluster = base.fork()): Cluster {
  const { image = 'nginx', container = '', volume = 'emptyDir: {}', others = '', behaviour = '' } = options
  cluster.kubectl('create configmap site --from-literal=index.html=blue')
  cluster.apply(`
apiVersion: v1
kind: Pod
metadata: {name: a, annotations: {orrery.dev/behaviour: '${behaviour}'}}
spec:
  restartPolicy: Never
  volumes: [{name: v, ${volume}}]
  containers: [{name: main, image: '${image}', ${container}}, ${others}]`)
  cluster.run('70s')
  return cluster
}
const listGaps = ({ assumptions }: Cluster) =>
  assumptions.filter(({ feature }) => feature === 'unknown-response').map(({ detail }) => detail)
const listExitCodes = (cluster: Cluster) =>
  cluster.pod('a').object?.status?.containerStatuses?.map(({ state }) => state?.terminated?.exitCode)

test.each<[string, PodOptions, string, string]>([
  ['a missing file', { image: 'nginx:1.27.3' }, '/healthz', 'nginx/1.27.3</center>\r\n</body>\r\n</html>\r\n404'],
  ['the usual command', { container: "command: [nginx, -g, 'daemon off;']" }, '/x', '404'],
  ['a ConfigMap', { container: mount(ROOT), volume: SITE }, '/?a', 'blue200'],
  ['a private file', { container: mount(ROOT), volume: 'configMap: {name: site, defaultMode: 256}' }, '/', '403'],
  [
    'index.htm',
    { container: mount(ROOT), volume: 'configMap: {name: site, items: [{key: index.html, path: index.htm}]}' },
    '/',
    'blue200',
  ],
  ['an emptyDir', { container: mount(ROOT) }, '/', '403'],
  ['a new volume', { container: mount(ROOT), volume: CLAIM }, '/', '403'],
  ['Apache', { image: 'httpd' }, '/', 'It works!'],
  ['unprivileged nginx', { image: 'nginxinc/nginx-unprivileged' }, ':8080/x', '404'],
])('the response is known for %s', (_, options, suffix, output) => {
  const cluster = deploy(options)
  expect(cluster.exec('a', `curl -sw %{http_code} 'localhost${suffix}'`).stdout).toContain(output)
  expect(listGaps(cluster)).toEqual([])
})

test.each<[string, PodOptions]>([
  ['a mounted configuration', { container: mount('/etc/nginx/conf.d'), volume: SITE }],
  ['another command', { container: 'command: [nginx, -c, /a.conf]' }],
  ['an existing volume', { container: mount(ROOT), volume: 'hostPath: {path: /srv}' }],
  ['an unknown writer', { container: mount(ROOT), others: `{name: sync, image: sync, ${mount('/v')}}` }],
  ['another image', { image: 'rabbitmq', container: 'ports: [{containerPort: 80}]' }],
])('paths and content are unknown with %s', (_, options) => {
  const cluster = deploy({ ...options, container: `${options.container}, ${probe('/healthz')}` })
  expect(cluster.pod('a').object?.status?.containerStatuses?.[0]?.ready).toBe(true)
  cluster.exec('a', 'curl -s localhost/x > /dev/null')
  expect(listGaps(cluster)).toEqual(['a probe of /healthz'])
  expect(cluster.exec('a', 'curl -sf localhost/x')).toMatchObject({
    exitCode: 0,
    stdout: '',
    stderr: expect.stringContaining('not simulated'),
  })
  cluster.exec('a', 'wget -qO /tmp/x localhost/x')
  expect(listGaps(cluster).join()).toMatch(/curl reads.*wget reads/)
})

test.each([CLAIM, 'configMap: {name: none, optional: true}'])(
  'a partial cluster may lack the files of %s',
  (volume) => {
    const cluster = createCluster({ nodes: 1, images: [{ image: '*', assumesPartialCluster: true }] })
    deploy({ container: `${mount(ROOT)}, ${probe('/')}`, volume }, cluster)
    expect([cluster.pod('a').ready, listGaps(cluster)]).toEqual([true, []])
  },
)

test.each<[string, PodOptions, boolean]>([
  ['a missing file', { container: probe('/healthz') }, false],
  ["a port of the user's profile", { container: probe('/healthz'), behaviour: 'serves: 80' }, true],
  ['a redirect to an index', { container: `${probe('/d')}, ${mount(`${ROOT}/d`)}`, volume: SITE }, true],
  ['a redirect to an empty directory', { container: `${probe('/d')}, ${mount(`${ROOT}/d`)}` }, false],
])('a probe of %s needs no assumption', (_, options, isReady) => {
  const cluster = deploy(options)
  expect([cluster.pod('a').ready, listGaps(cluster)]).toEqual([isReady, []])
})

test.each(['nodes,pods', 'nodes,pods,pvc,pv'])('a volume in a dump of %s may have files', (types) => {
  const original = deploy({ container: `${mount(ROOT)}, ${probe('/')}`, volume: CLAIM })
  // The containers of a restored pod start again.
  const dump = original.kubectl(`get ${types} -o json`).replace('"Never"', '"Always"')
  const restored = createCluster({ objects: JSON.parse(dump).items })
  restored.run('70s')
  expect([original.pod('a').ready, restored.pod('a').ready]).toEqual([false, true])
})

test.each([
  ['curl -s localhost', '<h1>Welcome to nginx!</h1>', /^the rest/],
  ['wget -qO /tmp/a localhost', '', /^the rest/],
  ['curl -sI localhost', '200 OK', /^headers/],
  ['wget -SO /dev/null localhost', '', /^headers/],
  ['curl -s localhost > /dev/null; curl -Io /dev/null localhost', '', /^$/],
])('`%s` reports what it misses of the stock page', (command, output, gaps) => {
  const cluster = deploy({})
  expect(cluster.exec('a', command).stdout).toContain(output)
  expect(listGaps(cluster).join()).toMatch(gaps)
})

test("a page from the downward API has the kubelet's annotations", () => {
  const volume = 'downwardAPI: {items: [{path: index.html, fieldRef: {fieldPath: metadata.annotations}}]}'
  expect(deploy({ container: mount(ROOT), volume }).exec('a', 'curl -s localhost').stdout).toMatch(
    /^kubernetes.io\/config.seen="[-\dT:]{19}\.\d{9}Z"\nkubernetes.io\/config.source="api"\norrery/m,
  )
})

test('a response to HEAD has no body', () => {
  expect(deploy({}).request('http://localhost', { from: 'pod/a', method: 'HEAD' })).toMatchObject({
    status: 200,
    body: '',
  })
})

test('requests are logged, except for probes', () => {
  const cluster = deploy({ container: `${probe('/')}, ${mount(ROOT)}`, volume: SITE })
  cluster.exec('a', 'curl -A me localhost/?a=1; nc -z localhost 80')
  expect(cluster.logs('a')).toMatch(/^127\.0\.0\.1 - - \[.*] "GET \/\?a=1 HTTP\/1.1" 200 4 "-" "me" "-"\n$/)
})

describe('the start of a server', () => {
  test.each<[PodOptions, string]>([
    [{ container: READ_ONLY }, 'mkdir() "/var/cache/nginx/client_temp" failed (30: Read-only file system)'],
    [{ container: 'securityContext: {runAsUser: 7}' }, '(13: Permission denied)'],
    [{ container: `${READ_ONLY}, ${mount('/var/cache/nginx')}` }, 'open() "/var/run/nginx.pid" failed'],
    [{ container: `${READ_ONLY}, ${mount('/etc/nginx/conf.d')}`, volume: SITE }, 'client_temp'],
    [{ container: READ_ONLY, image: 'nginxinc/nginx-unprivileged' }, '/tmp/proxy_temp'],
    [{ container: READ_ONLY, image: 'httpd' }, 'httpd.pid'],
  ])('fails with %j', (options, error) => {
    const cluster = deploy(options)
    expect([listExitCodes(cluster), cluster.logs('a')]).toEqual([[1], expect.stringContaining(error)])
  })
  test.each<PodOptions>([
    { container: `${READ_ONLY}, ${mount('/var/cache/nginx', '/run')}` },
    { container: `${READ_ONLY}, ${mount('/etc/nginx')}`, volume: SITE },
    { container: READ_ONLY, behaviour: 'readyAfter: 1s' },
    { others: '{name: second, image: nginx}', behaviour: 'readyAfter: 1s' },
    { others: '{name: second, image: nginxinc/nginx-unprivileged}' },
    { container: `${READ_ONLY}, ${mount('/usr/local/apache2/logs')}`, image: 'httpd' },
  ])('succeeds with %j', (options) => {
    expect(deploy(options).pod('a').ready).toBe(true)
  })
  test.each([
    ['httpd -f', [undefined, 1]],
    ['nc -l -p 80', [undefined, 1]],
    ['httpd -f -p 81', [undefined, undefined]],
    ['timeout 1 nc -l -p 80; sleep 999', [undefined, undefined]],
    ['httpd; sleep 1', [0, undefined]],
  ])('after `%s` leads to the exit codes %j', (script, codes) => {
    const container = `command: [sh, -c, '${script}']`
    expect(listExitCodes(deploy({ image: 'busybox', container, others: '{name: second, image: nginx}' }))).toEqual(
      codes,
    )
  })
  test("of BusyBox on nginx's port is reported", () => {
    const { assumptions } = deploy({ others: '{name: second, image: busybox, command: [httpd, -f]}' })
    expect(assumptions.find(({ feature }) => feature === 'tool-variant')?.detail).toContain('EADDRINUSE')
  })
  test('fails on a taken port', () => {
    const cluster = deploy({ others: '{name: second, image: nginx}' })
    expect(listExitCodes(cluster)).toEqual([undefined, 1])
    expect(cluster.kubectl('logs a -c second')).toMatch(/^(.*Address already in use\)\n){5}.*still could not bind/)
  })
})

describe.each(sampleRows([true, false], 1))('with skipIdle: %s, a probe notices', (skipIdle) => {
  const start = (options: PodOptions) => deploy(options, createCluster({ nodes: 1, skipIdle }))
  function isReadyAfter(cluster: Cluster, minutes: number): boolean {
    cluster.run(minutes * 60_000)
    return cluster.pod('a').ready
  }
  test('what exec writes', () => {
    const cluster = start({ container: probe('/') })
    expect(isReadyAfter(cluster, 2)).toBe(true)
    cluster.exec('a', `rm ${ROOT}/index.html`)
    expect(isReadyAfter(cluster, 3)).toBe(false)
    cluster.exec('a', `echo a > ${ROOT}/index.html`)
    expect(isReadyAfter(cluster, 1)).toBe(true)
  })
  test('what another container writes', () => {
    const others = `{name: writer, image: busybox, ${mount('/v')}, command: [sh, -c, 'touch /v/f; sleep 300; rm /v/f; sleep 9999']}`
    const cluster = start({ container: `${probe('/f')}, ${mount(ROOT)}`, others })
    expect([isReadyAfter(cluster, 1), isReadyAfter(cluster, 6)]).toEqual([true, false])
  })
  test('the update of a ConfigMap', () => {
    const cluster = start({ container: `${probe('/')}, ${mount(ROOT)}`, volume: SITE })
    expect(isReadyAfter(cluster, 2)).toBe(true)
    cluster.kubectl.patch('cm/site', { data: { 'index.html': null } })
    expect(isReadyAfter(cluster, 5)).toBe(false)
  })
})
