import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { loadProgram } from '#cli/public-api/node'
import { type Cluster, type ClusterOptions, createCluster, scenario } from '#runtime/public-api/index'
import { exploreFaults } from '#runtime/public-api/testing'
import { makePod } from '#test/support/make-pod'
import { IS_SOAK, sampleRows } from '#test/support/soak'

const loadImages = async (name: string) => [
  { image: 'own', program: await loadProgram(new URL(`${name}.mjs`, import.meta.url)) },
]
const MANIFESTS = readFileSync(new URL('app.yaml', import.meta.url), 'utf8')
const makeProgramPod = (name: string, env: object[] = []) =>
  makePod(name, {
    metadata: { labels: { app: name } },
    spec: {
      restartPolicy: 'OnFailure',
      terminationGracePeriodSeconds: 1,
      containers: [
        {
          name: 'app',
          image: 'own',
          env,
          volumeMounts: [
            { name: 'data', mountPath: '/data' },
            { name: 'config', mountPath: '/config' },
          ],
        },
      ],
      volumes: [
        { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
        { name: 'config', configMap: { name: 'report' } },
      ],
    },
  })

async function start(program: string, options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = createCluster({ nodes: 1, localVolumes: true, images: await loadImages(program), ...options })
  cluster.apply(MANIFESTS)
  cluster.apply([makeProgramPod('app')])
  cluster.waitForReady()
  cluster.run('6s')
  return cluster
}
const readLines = (cluster: Cluster): string[] => cluster.logs('app').trim().split('\n')
const setTerm = (cluster: Cluster, term: string) =>
  cluster.apply([{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'report' }, data: { term } }])

test("a program shares its container's files and volumes", async () => {
  const cluster = await start('files')
  expect(readLines(cluster).slice(0, 5)).toEqual(['EROFS', 'EXDEV', 'ENOENT', 'ENOENT', '0 starts'])
  expect(cluster.assumptions.filter(({ feature }) => feature === 'program-file')).toMatchObject([
    { detail: '/etc/ssl/cert.pem' },
  ])
  expect(cluster.assumptions.map(({ detail }) => detail)).toContainEqual(expect.stringContaining('writes to a volume'))
  cluster.exec('app', ['touch', '/data/shell'])
  setTerm(cluster, '1')
  cluster.run('100s')
  expect(readLines(cluster).at(-1)).toBe('1 shell,starts')
  cluster.kubectl.delete('pod/app')
  cluster.runUntil(() => !cluster.exists('pods', 'app'))
  cluster.apply([makeProgramPod('app')])
  cluster.waitForReady()
  expect(cluster.exec('app', ['cat', '/data/starts']).stdout).toBe('xx')
})

describe('the Kubernetes API', () => {
  test.each(sampleRows<ClusterOptions>([{ systemPods: true }, { controlPlanes: 3 }, {}], 1))(
    'needs a valid token and a role, and a partition holds back a watch: %j',
    async (options) => {
      const cluster = await start('watcher', options)
      expect(readLines(cluster)).toEqual(['403 401', '0'])
      cluster.faults.partition('pod/app', '*')
      setTerm(cluster, '1')
      cluster.run('10s')
      const fork = cluster.fork()
      expect(readLines(fork)).toEqual(['403 401', '0'])
      fork.faults.heal('pod/app', '*')
      fork.run('10s')
      expect(readLines(fork)).toEqual(['403 401', '0', '1'])
      expect(fork.assumptions.map(({ feature }) => feature)).not.toContain('external-host')
    },
  )

  test('a watch depends on exactly one of the API servers, and not on their load balancer', async () => {
    const cluster = await start('watcher', { controlPlanes: 3, logging: true })
    const processes = ['load-balancer/lb', 'kube-apiserver/cp-1', 'kube-apiserver/cp-2', 'kube-apiserver/cp-3']
    const needed = processes.filter((process) => {
      const fork = cluster.fork()
      fork.faults.crash(process)
      fork.run('15s')
      return fork.searchLogs({ pod: 'app' }).length > 2
    })
    expect(needed).toEqual([expect.stringContaining('kube-apiserver')])
  })

  test('serves @kubernetes/client-node', async () => {
    const cluster = await start('client-node')
    // The library ends a watch after 30 seconds without data.
    expect(readLines(cluster).sort()).toEqual(['MODIFIED é', 'ended TimeoutError', 'list report', 'secrets 403'])
    const unready = cluster.fork()
    unready.faults.inject({ kind: 'crash', pods: 'pod/app' })
    unready.runUntil(() => !unready.pod('app').ready)
    expect(() => unready.kubectl('wait pod/app --for=condition=Ready --timeout=10ms')).toThrow(/by RBAC.*"secrets"/)
    expect(cluster.assumptions.map(({ feature }) => feature)).not.toContain('unsupported-call')
  })
})

describe('a systematic search', () => {
  async function search(key: string) {
    const options = { nodes: 1, localVolumes: true, images: await loadImages('charge') }
    const payment = scenario('charges once', options, ({ cluster, apply, waitForReady, runUntil, assert }) => {
      apply(MANIFESTS)
      apply([makeProgramPod('payments', [{ name: 'ROLE', value: 'payments' }])])
      waitForReady()
      cluster.run('2s')
      apply([makeProgramPod('app', [{ name: 'KEY', value: key }])])
      runUntil(() => cluster.exists('pods', 'app') && cluster.pod('app').phase === 'Succeeded')
      assert.equal(cluster.logs('payments'), 'charged\n')
    })
    return exploreFaults(payment, { faults: ['crash'], depth: 1 })
  }

  test('finds the crash after a request that is not idempotent', async () => {
    const { failures, coverage } = await search('')
    expect(coverage.singles).toEqual({ run: 4, total: 4 })
    expect(failures).toHaveLength(1)
    expect(JSON.stringify(failures)).toContain('POST /charges')
    // A crash before the request is tried first, and does no harm.
    expect(JSON.stringify(failures)).not.toMatch(/"before"|before request/)
  })

  test.runIf(IS_SOAK)('crashes a program before and after each request and each API write', async () => {
    const { status, coverage } = await search('order-1')
    expect({ status, singles: coverage.singles }).toEqual({ status: 'passed', singles: { run: 4, total: 4 } })
  })
})
