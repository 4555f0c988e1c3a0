/** What containers read from their volumes: the bytes of Secrets and ConfigMaps, and each other's writes. */
import { describe, expect, test } from 'vitest'
import { type Cluster, createCluster, type Fault } from '#runtime/public-api/index'
import { loadSource } from '#test/support/program-instance'

const program = await loadSource({
  'main.js': `const fs = require('fs')
  const [task, name] = process.argv.slice(2)
  const attempt = (label, call) => { try { call(); fs.appendFileSync('/v/log', label + '\\n') } catch {} }
  if (task === 'hex') console.log(fs.readFileSync(name).toString('hex'))
  else setTimeout(() => {
    fs.appendFileSync('/v/log', name + '\\n')
    attempt('mkdir', () => fs.mkdirSync('/v/lock'))
    attempt('wx', () => fs.writeFileSync('/v/claim', name, { flag: 'wx' }))
    attempt('rename', () => fs.renameSync('/v/job', '/v/job-' + name))
  }, 30000 - (Date.now() % 30000))
  if (task === 'now') attempt('first', () => fs.mkdirSync('/v/first'))`,
})
const base = createCluster({ nodes: 2, images: [{ image: 'shop/app', program }] })

const container = (name: string, script: string, fields: object = {}) => ({
  name,
  image: 'busybox',
  command: ['sh', '-c', `${script}; sleep 3600`],
  volumeMounts: [{ name: 'v', mountPath: '/v' }],
  ...fields,
})
const pod = (name: string, volume: object, containers: object[], nodeName = 'node-1') => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { nodeName, containers, volumes: [{ name: 'v', ...volume }] },
})
const run = (cluster: Cluster, script: string, name = 'a') =>
  cluster.exec(name, ['sh', '-c', script], { container: name })
const listFeatures = (cluster: Cluster) => cluster.assumptions.map(({ feature }) => feature)

describe('the writes to a shared volume have one order', () => {
  const HOST_PATH = { hostPath: { path: '/data', type: 'DirectoryOrCreate' } }
  const NFS = { nfs: { server: 'nas', path: '/data' } }
  const waker = container('a', 'true')
  const follower = (name: string) =>
    container(
      name,
      `touch /v/go; tail -f /v/go | { read x; echo ${name} >> /v/log; mkdir /v/lock && echo won >> /v/log; }`,
    )

  test.each([
    ['an emptyDir', [pod('a', { emptyDir: {} }, [waker, follower('x'), follower('b')])]],
    ['a host path', [pod('a', HOST_PATH, [waker, follower('x')]), pod('b', HOST_PATH, [follower('b')])]],
    ['a share on one node', [pod('a', NFS, [waker, follower('x')]), pod('b', NFS, [follower('b')])]],
    ['a share on two nodes', [pod('a', NFS, [waker, follower('x')]), pod('b', NFS, [follower('b')], 'node-2')]],
  ])('for scripts that one write to %s wakes', (_, pods) => {
    const cluster = base.fork()
    cluster.apply(pods)
    cluster.run('15s')
    expect(run(cluster, 'echo >> /v/go; sleep 1; sort /v/log').stdout).toBe('b\nwon\nx\n')
    expect(listFeatures(cluster)).not.toContain('unreachable-storage')
  })

  test('for hooks', () => {
    const withHook = (name: string) =>
      container(name, 'true', {
        lifecycle: { preStop: { exec: { command: ['sh', '-c', `echo ${name} >> /v/stops`] } } },
      })
    const cluster = base.fork()
    cluster.apply(pod('a', { emptyDir: {} }, ['a', 'b'].map(withHook)))
    cluster.run('10s')
    cluster.kubectl('delete pod a --wait=false')
    cluster.run('5s')
    const views = ['a', 'b'].map((name) => cluster.exec('a', 'sort /v/stops', { container: name }).stdout)
    expect(views).toEqual(['a\nb\n', 'a\nb\n'])
  })

  test('for programs in one container and in two', () => {
    const cluster = base.fork()
    const app = (name: string, script: string) => container(name, script, { image: 'shop/app' })
    cluster.apply(
      pod('a', { emptyDir: {} }, [
        app('a', 'touch /v/job; node main.js now a & node main.js now b & wait'),
        app('c', 'node main.js later c'),
      ]),
    )
    cluster.run('70s')
    expect(run(cluster, 'sort /v/log').stdout).toBe('a\nb\nc\nfirst\nmkdir\nrename\nwx\n')
  })

  const counter = (name: string) => container(name, `for i in $(seq 20); do echo ${name} >> /v/log; sleep 1; done`)

  test.each([
    ['stop', 'node-1'],
    ['pause', 'node-1'],
    ['stop', 'node-2'],
  ] as const)('during a %s of the runtime, with the second writer on %s', (kind, node) => {
    const cluster = base.fork()
    const volume = node === 'node-1' ? HOST_PATH : NFS
    cluster.apply([pod('a', volume, [counter('a')]), pod('b', volume, [counter('b')], node)])
    cluster.run('10s')
    cluster.faults.inject({ kind, process: 'containerd/node-1', duration: '30s' } as Fault)
    cluster.run('1m')
    cluster.apply(pod('c', volume, [container('c', 'true')]))
    cluster.run('20s')
    expect(['a', 'b', 'c'].map((name) => run(cluster, 'wc -l < /v/log', name).stdout)).toEqual(['40\n', '40\n', '40\n'])
  })

  test('or an assumption says that a node wrote while it could not reach the share', () => {
    const cluster = base.fork()
    cluster.apply([pod('a', NFS, [counter('a')]), pod('b', NFS, [counter('b')], 'node-2')])
    cluster.run('10s')
    cluster.faults.inject({ kind: 'partition', from: 'node-1', to: 'network', duration: '3s' })
    cluster.run('1m')
    expect(listFeatures(cluster)).toContain('unreachable-storage')
    expect(run(cluster, 'cat /v/log', 'a').stdout).toBe(run(cluster, 'cat /v/log', 'b').stdout)
  })
})

describe('binary data', () => {
  const HEX = '00ff10809fa0c1fe'
  const toBase64 = (hex: string) => Buffer.from(hex, 'hex').toString('base64')
  const secret = (hex: string) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 's' },
    data: { key: toBase64(hex) },
  })
  const mounted = base.fork()
  mounted.apply([
    secret(HEX),
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'c' }, binaryData: { map: toBase64(HEX) } },
    pod('a', { projected: { sources: [{ secret: { name: 's' } }, { configMap: { name: 'c' } }] } }, [
      container('a', 'true', {
        image: 'shop/app',
        volumeMounts: [
          { name: 'v', mountPath: '/v' },
          { name: 'v', mountPath: '/one', subPath: 'key' },
        ],
      }),
    ]),
  ])
  mounted.run('10s')

  test.each([
    ['node main.js hex /v/key', HEX],
    ['node main.js hex /v/map', HEX],
    ['node main.js hex /one', HEX],
    ['wc -c < /v/key', '8'],
    ['wc -c /v/key', '8 /v/key'],
    ['base64 /v/key', toBase64(HEX)],
    ['cat /v/key | base64', toBase64(HEX)],
    ['cp /v/key /tmp/k; node main.js hex /tmp/k', HEX],
    ['{ printf é; cat /v/key /v/map; printf a; } > /tmp/k; node main.js hex /tmp/k', `c3a9${HEX}${HEX}61`],
    ['dd if=/v/key of=/tmp/k bs=3 count=1 status=none; node main.js hex /tmp/k', '00ff10'],
    ['head -c 3 /v/key > /tmp/k; node main.js hex /tmp/k', '00ff10'],
    ['base64 /v/key | base64 -d > /tmp/k; node main.js hex /tmp/k', HEX],
  ])('is unchanged in `%s`', (script, expected) => {
    expect(run(mounted.fork(), script).stdout).toBe(`${expected}\n`)
  })

  test.each([
    'cat /v/key',
    'x=$(cat /v/key)',
    'tail -c 7 /v/key',
    'grep a /v/key',
    'cat /v/key | tr a b',
    'echo /w== | base64 -d | read x',
    'cp /v/key /tmp/k; seq 99 >> /tmp/k; sort < /tmp/k',
    'kubectl create secret generic t --from-file=/v/key',
  ])('is refused by `%s`', (script) => {
    expect(() => run(mounted.fork(), script)).toThrow(/not simulated.*binary/)
  })

  test('is updated, even if only bytes change that are not UTF-8', () => {
    const cluster = mounted.fork()
    cluster.apply(secret('00fe10809fa0c1ff'))
    cluster.run('2m')
    expect(run(cluster, 'node main.js hex /v/key; node main.js hex /one').stdout).toBe(`00fe10809fa0c1ff\n${HEX}\n`)
  })
})
