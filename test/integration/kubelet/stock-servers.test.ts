/** The servers of stock images listen and exit as the real ones do, and keep running where that is in doubt. */
import { describe, expect, test } from 'vitest'
import type { core } from '#protocol/objects'
import { type Cluster, createCluster, scenario } from '#runtime/public-api/index'
import { checkManifests, formatDiagnostics, runScenario } from '#runtime/public-api/testing'
import { configMap, web } from '#test/support/fixtures/manifest-check'
import { makePod } from '#test/support/make-pod'
import { SERVER_PORT_CASES } from '#test/support/server-ports'

type Container = Partial<core.Container>
type Variables = Readonly<Record<string, string>>

const toEnv = (variables: Variables) => Object.entries(variables).map(([name, value]) => ({ name, value }))
const PASSWORD = { POSTGRES_PASSWORD: 'example' }
const HOME = '/var/lib/postgresql'
const OLD_PATH = `${HOME}/data`

const provided = { 'secret/db': [], 'persistentvolumeclaim/earlier': [] }
const base = createCluster({ nodes: 1, provided })
const CLAIM = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
}
base.apply(CLAIM)

interface PodSettings {
  readonly container: Container
  readonly spec?: Partial<core.PodSpec>
  readonly annotations?: Variables
}

function start(cluster: Cluster, { container, spec = {}, annotations = {} }: PodSettings): Cluster {
  if (cluster.exists('pod', 'db')) cluster.kubectl('delete pod db --grace-period=1')
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
  const pod = makePod('db', { container: { name: 'c', ...container }, spec: { volumes, ...spec } })
  cluster.apply({ ...pod, metadata: { ...pod.metadata, annotations } })
  cluster.run('25s')
  return cluster
}

/** Returns the first line of the log of a server that has exited with 1, and otherwise the assumptions about its start. */
function describeOutcome(cluster: Cluster): string {
  const [status] = cluster.pod('db').object?.status?.containerStatuses ?? []
  if (status?.lastState?.terminated?.exitCode === 1) return cluster.logs('db').split('\n', 1).join()
  const features = cluster.assumptions.map(({ feature }) => feature)
  const doubts = features.filter((feature) => ['server-start', 'database-password'].includes(feature))
  return [status?.ready ? 'ready' : 'unready', ...new Set(doubts)].join(' ')
}

const postgres = (tag: string, mountPath: string, variables: Variables = PASSWORD, fields: Container = {}) => ({
  container: {
    image: `postgres:${tag}`,
    env: toEnv(variables),
    volumeMounts: [{ name: 'data', mountPath }],
    ...fields,
  },
})
const withVolume = (source: object) => ({ spec: { volumes: [{ name: 'data', ...source }] } })
const withInit = (...command: string[]) => ({
  spec: {
    initContainers: [{ name: 'init', image: 'tools', command, volumeMounts: [{ name: 'data', mountPath: '/d' }] }],
  },
})
const FROM_PLACEHOLDER = { envFrom: [{ secretRef: { name: 'db' } }] }
const FROM_OPTIONAL = { envFrom: [{ secretRef: { name: 'absent', optional: true } }] }
const NO_PASSWORD = /^Error: Database is uninitialized and superuser password is not specified/
const OLD_DATA = /^Error: in 18\+/
const INCOMPATIBLE = /^FATAL: {2}database files are incompatible with server/
const READY = /^ready$/
const ASSUMED_PASSWORD = /^ready database-password$/
const ASSUMED_START = /^ready server-start$/

describe('PostgreSQL', () => {
  const bare = postgres('17', OLD_PATH, {})

  test.each<[string, PodSettings, RegExp]>([
    ['no password', bare, NO_PASSWORD],
    ['an empty password', postgres('17', OLD_PATH, { POSTGRES_PASSWORD: '' }), NO_PASSWORD],
    ['only a method that needs one', postgres('17', OLD_PATH, { POSTGRES_HOST_AUTH_METHOD: 'md5' }), NO_PASSWORD],
    ['trust', postgres('17', OLD_PATH, { POSTGRES_HOST_AUTH_METHOD: 'trust' }), READY],
    ['no password, as pgvector', { container: { image: 'pgvector/pgvector:pg17' } }, NO_PASSWORD],
    ['no password, in an early image', postgres('10.4', OLD_PATH, {}), ASSUMED_PASSWORD],
    ['a placeholder Secret', postgres('17', OLD_PATH, {}, FROM_PLACEHOLDER), ASSUMED_PASSWORD],
    ['a missing optional Secret', postgres('17', OLD_PATH, {}, FROM_OPTIONAL), ASSUMED_PASSWORD],
    ['an injector', { ...bare, annotations: { 'vault.hashicorp.com/agent-inject': 'true' } }, ASSUMED_PASSWORD],
    ['only a service mesh', { ...bare, annotations: { 'sidecar.istio.io/inject': 'true' } }, NO_PASSWORD],
    ['an existing volume', { ...bare, ...withVolume({ hostPath: { path: '/srv' } }) }, ASSUMED_PASSWORD],
    [
      'a placeholder claim',
      { ...bare, ...withVolume({ persistentVolumeClaim: { claimName: 'earlier' } }) },
      ASSUMED_PASSWORD,
    ],
    ['an init container that may restore data', { ...bare, ...withInit('restore') }, ASSUMED_PASSWORD],
    ['another entry point', postgres('17', OLD_PATH, {}, { command: ['/start.sh'] }), READY],
    ["the user's own description", { ...bare, annotations: { 'orrery.dev/behaviour': 'readyAfter: 1s' } }, READY],
    ['version 18 at the old path', postgres('18.1-alpine', OLD_PATH), OLD_DATA],
    ['version 18 at the new path', postgres('18', HOME), READY],
    ['version 18 with PGDATA', postgres('18', OLD_PATH, { ...PASSWORD, PGDATA: `${OLD_PATH}/pgdata` }), READY],
    ['version 18 with unknown variables', postgres('18', OLD_PATH, PASSWORD, FROM_PLACEHOLDER), ASSUMED_START],
    ['no version at the old path', postgres('latest', OLD_PATH), ASSUMED_START],
    ['no version at the new path', postgres('latest', HOME), READY],
  ])('starts or exits with %s', (_, pod, outcome) => {
    expect(describeOutcome(start(base.fork(), pod))).toMatch(outcome)
  })

  const EXPORTED_VOLUME = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'pvc-1', annotations: { 'pv.kubernetes.io/provisioned-by': 'rancher.io/local-path' } },
    spec: { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, hostPath: { path: '/srv' } },
  }

  test.each<[string, core.PersistentVolumeClaimSpec]>([
    ['a snapshot', { dataSource: { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'old' } }],
    ['a clone', { dataSourceRef: { kind: 'PersistentVolumeClaim', name: 'data' } }],
    ['an exported volume', { volumeName: 'pvc-1', storageClassName: '' }],
  ])('needs no password on %s', (_, spec) => {
    const cluster = base.fork()
    cluster.apply([EXPORTED_VOLUME, { ...CLAIM, metadata: { name: 'copy' }, spec: { ...CLAIM.spec, ...spec } }])
    start(cluster, { ...bare, ...withVolume({ persistentVolumeClaim: { claimName: 'copy' } }) })
    expect(describeOutcome(cluster)).toMatch(ASSUMED_PASSWORD)
  })

  const readinessProbe = { exec: { command: ['sh', '-c', 'pg_isready -U postgres'] } }
  const sixteen = postgres('16.4', OLD_PATH, PASSWORD, { readinessProbe })

  test.each<[string, PodSettings, PodSettings, RegExp]>([
    ['a new minor version', sixteen, postgres('16.6', OLD_PATH), READY],
    ['a new major version', sixteen, postgres('17.2', OLD_PATH), INCOMPATIBLE],
    ['an older major version', sixteen, postgres('15', OLD_PATH), INCOMPATIBLE],
    ['a tag without a version', sixteen, postgres('alpine', OLD_PATH), READY],
    [
      'an init container that may upgrade',
      sixteen,
      { ...postgres('17', OLD_PATH), ...withInit('upgrade') },
      ASSUMED_START,
    ],
    ['another directory', sixteen, postgres('17', OLD_PATH, { ...PASSWORD, PGDATA: `${OLD_PATH}/17` }), READY],
    ['version 18 and a moved mount', sixteen, postgres('18', HOME), OLD_DATA],
    ['version 19 after 18', postgres('18', HOME), postgres('19', HOME), OLD_DATA],
    ['no password', sixteen, postgres('16', OLD_PATH, {}), ASSUMED_PASSWORD],
  ])('restarts or exits on its data with %s', (_, first, second, outcome) => {
    const cluster = start(base.fork(), first)
    expect(describeOutcome(cluster)).toBe('ready')
    expect(describeOutcome(start(cluster, second))).toMatch(outcome)
  })

  test('starts again after the rollback of a major version', () => {
    const cluster = base.fork()
    for (const pod of [sixteen, postgres('17', OLD_PATH), sixteen]) start(cluster, pod)
    expect(describeOutcome(cluster)).toBe('ready')
  })

  test('has its cause and its cure named by a failed test, and by the check', () => {
    const failing = scenario('starts', { nodes: 1 }, ({ cluster, assert }) => {
      start(cluster, { container: { image: 'postgres:17' }, spec: { volumes: [] } })
      assert.equal(describeOutcome(cluster), 'ready')
    })
    const report = formatDiagnostics(runScenario(failing)).replace(/\s+/g, ' ')
    expect(report).toContain('without a password. Set the variable POSTGRES_PASSWORD')
    const { container } = postgres('18', OLD_PATH)
    expect(check([web({ replicas: 1 }, withVolume({ emptyDir: {} }).spec, container)])).toContainEqual(
      expect.objectContaining({
        cause: 'crash',
        severity: 'error',
        evidence: expect.arrayContaining([expect.stringContaining(`refuses a volume at ${OLD_PATH}`)]),
        fix: expect.stringContaining(`Mount the volume at ${HOME},`),
      }),
    )
  })
})

const check = (manifests: Parameters<typeof checkManifests>[0]) =>
  checkManifests(manifests, {
    experiments: ['deploy'],
    verify: false,
    lookAhead: 0,
    timeout: '30s',
    cluster: { nodes: 1, zones: 1 },
  }).findings

test('the check suggests a volume or /tmp to a user who may not write', () => {
  const container = { image: 'busybox', command: ['sh', '-c', 'echo > /etc/a'], securityContext: { runAsUser: 7 } }
  expect(check([web({ replicas: 1 }, {}, container)])).toContainEqual(
    expect.objectContaining({ cause: 'crash', fix: expect.stringContaining('/tmp') }),
  )
})

describe('the open ports', () => {
  const PORTS = [3_306, 3_307, 5_432, 5_433, 6_379, 6_380, 9_000, 26_379]
  function listOpenPorts(container: Container, files: Variables = {}): number[] {
    const cluster = base.fork()
    cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'files' }, data: files })
    start(cluster, {
      container: { ports: [{ containerPort: 9_000 }], ...container },
      ...withVolume({ configMap: { name: 'files' } }),
    })
    return PORTS.filter((port) => cluster.request(`tcp://${cluster.pod('db').ip}:${port}`).failure === undefined)
  }

  test.each(SERVER_PORT_CASES)('of %s with %j and %j are only %i', (image, args, variables, port) => {
    expect(listOpenPorts({ image, args, env: toEnv({ ...PASSWORD, ...variables }) })).toEqual([port])
  })

  test.each<[string, Container, number[]]>([
    ['MariaDB', { image: 'mariadb:11' }, [3_306]],
    ['MariaDB with a flag', { image: 'mariadb:11', args: ['--port=3307'] }, [3_307]],
    ['Redis with a file', { image: 'redis', args: ['redis-server', '/etc/redis.conf'] }, [6_379, 9_000]],
    [
      'Redis in a script',
      { image: 'redis', command: ['sh', '-c', 'exec redis-server --port 6380'] },
      [6_379, 6_380, 9_000],
    ],
    ['Redis with TLS', { image: 'redis', args: ['--port', '0', '--tls-port', '6380'] }, [6_379, 6_380, 9_000]],
    ['a replica', { image: 'redis', args: ['--replicaof', 'redis-sentinel', '6379'] }, [6_379]],
    ['a sentinel', { image: 'redis', args: ['/etc/sentinel.conf', '--sentinel'] }, [6_379, 9_000, 26_379]],
    ['PostgreSQL with unknown variables', { image: 'postgres:17', ...FROM_PLACEHOLDER }, [5_432, 9_000]],
  ])('of %s', (_, container, ports) => {
    expect(listOpenPorts(container)).toEqual(ports)
  })

  test.each([
    ['mariadb:11', [], '/etc/mysql/conf.d', '[mysqld]\r\nport=3307\r\n', [3_306, 3_307, 9_000]],
    ['postgres:17', ['-c', 'config_file=/etc/db/a.conf'], '/etc/db', "port = '5433'", [5_432, 5_433, 9_000]],
    ['redis', ['/etc/db/a.conf'], '/etc/db', '# port 26379\ntls-port 6380', [6_379, 6_380, 9_000]],
    ['redis', [], '/etc/db', 'port 6380', [6_379]],
    ['mariadb:11', ['start-db'], '/etc/db', 'port=3307', [3_306, 3_307, 9_000]],
  ])('of %s with %j, and a file in %s that has %j', (image, args, mountPath, text, ports) => {
    const container = { image, args, env: toEnv(PASSWORD), volumeMounts: [{ name: 'data', mountPath }] }
    expect(listOpenPorts(container, { 'a.conf': text })).toEqual(ports)
  })

  test.each([
    ['mongo:8', 'localhost/27018', 0, ['port 27018 is assumed to be open']],
    ['mysql:8.4', '127.0.0.1/33060', 0, ['port 33060 is assumed to be open']],
    ['redis:7', 'localhost/6380', 1, ['port 6380 is assumed to be closed']],
    ['redis:7', '::1/6379', 0, []],
    ['redis:7', 'kube-dns.kube-system/53', 0, []],
  ])('in %s, a connection to %s exits with %i', (image, address, exitCode, details) => {
    const cluster = start(base.fork(), { container: { image } })
    cluster.run('10s')
    expect(cluster.exec('db', ['bash', '-c', `< /dev/tcp/${address}`]).exitCode).toBe(exitCode)
    const assumed = cluster.assumptions.filter(({ feature }) => feature === 'undeclared-port')
    expect(assumed.map(({ detail }) => detail)).toEqual(details)
  })
})

describe('nginx', () => {
  const volumes = [{ name: 'site', configMap: { name: 'web' } }]
  const container = { image: 'nginx:1.29', volumeMounts: [{ name: 'site', mountPath: '/etc/nginx/conf.d' }] }
  const toSite = (text: string) => configMap({ data: { 'site.conf': text } })

  test('on a loopback address accepts only the clients in its pod', () => {
    const cluster = base.fork()
    cluster.apply(toSite('server { listen 127.0.0.1:81; }'))
    start(cluster, { container, spec: { volumes } })
    const { failure } = cluster.request(`http://${cluster.pod('db').ip}:81`)
    expect(failure?.reason).toContain('only at a loopback or IPv6 address')
    expect(cluster.exec('db', 'curl -s -o /dev/null -w %{http_code} http://127.0.0.1:81').stdout).toBe('200')
  })

  test('on a loopback address is named by a failed wait', () => {
    const probed = { ...container, readinessProbe: { tcpSocket: { port: 81 } } }
    const failing = scenario('starts', { nodes: 1 }, ({ cluster, waitForReady }) => {
      cluster.apply([toSite('server { listen 127.0.0.1:81; }'), web({ replicas: 1 }, { volumes }, probed)])
      waitForReady({ within: '20s' })
    })
    expect(formatDiagnostics(runScenario(failing)).replace(/\s+/g, ' ')).toContain('only at a loopback or IPv6 address')
  })

  test('may listen on any port if an unknown program writes its sites', () => {
    const volumeMounts = [{ name: 'data', mountPath: '/etc/nginx/conf.d' }]
    const probed = { ...container, volumeMounts, readinessProbe: { tcpSocket: { port: 8_080 } } }
    const spec = { ...withInit('render').spec, ...withVolume({ emptyDir: {} }).spec }
    expect(describeOutcome(start(base.fork(), { container: probed, spec }))).toBe('ready')
  })

  test('starts with any site if its entry point may render the main file', () => {
    const cluster = base.fork()
    cluster.apply(toSite('location / {}'))
    const env = toEnv({ NGINX_ENVSUBST_OUTPUT_DIR: '/etc/nginx' })
    expect(describeOutcome(start(cluster, { container: { ...container, env }, spec: { volumes } }))).toBe('ready')
  })

  test.each([
    ['events {} http { server { listen 81; } }', 'crash', 'Mount the file as /etc/nginx/nginx.conf'],
    ['server { listen [::]:81; }', 'readiness-probe', 'as with "listen 81;"'],
  ])('with the site %s gets the finding %s', (text, cause, fix) => {
    const probed = { ...container, readinessProbe: { tcpSocket: { port: 81 } } }
    expect(check([toSite(text), web({ replicas: 1 }, { volumes }, probed)])).toEqual([
      expect.objectContaining({ cause, severity: 'error', fix: expect.stringContaining(fix) }),
    ])
  })
})
