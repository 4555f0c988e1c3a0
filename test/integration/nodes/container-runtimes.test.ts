/** One suite for every container runtime. `RUNTIMES` holds all that may differ. */

import { readdirSync, readFileSync } from 'node:fs'
import { beforeAll, describe, expect, test } from 'vitest'
import type { Event, Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { makePod } from '#test/support/make-pod'
import { createScriptPod, getContainerStatus } from './fixtures.ts'

const LONG_NAMES = { image: 'docker.io/library/nginx:1.27', imageID: 'docker.io/library/nginx@sha256:' }
const RUNTIMES = [
  {
    runtime: 'containerd',
    ...LONG_NAMES,
    pullError: 'failed to pull and unpack image "docker.io/library/nginx:typo"',
    badCommand: { terminated: { reason: 'StartError', exitCode: 128 } },
    searchesQuay: false,
    restarts: 0,
  },
  {
    runtime: 'cri-o',
    ...LONG_NAMES,
    pullError: 'reading manifest typo in docker.io/library/nginx: manifest unknown',
    badCommand: { waiting: { reason: 'CreateContainerError' } },
    searchesQuay: true,
    restarts: 0,
  },
  {
    runtime: 'docker',
    image: 'nginx:1.27',
    imageID: 'docker-pullable://nginx@sha256:',
    pullError: 'Error response from daemon: manifest for nginx:typo not found',
    badCommand: { terminated: { reason: 'ContainerCannotRun', exitCode: 127 } },
    searchesQuay: false,
    restarts: 1,
  },
] as const

describe.each(RUNTIMES)('$runtime', ({ runtime, ...expected }) => {
  let base: Cluster
  beforeAll(() => {
    base = createCluster({
      nodes: 1,
      runtime,
      logging: true,
      images: [
        { image: 'nginx:typo', pull: 'missing' },
        { image: 'acme/app:1', pull: 'missing' },
        { image: 'quay.io/acme/app:1' },
      ],
    })
    base.apply(makePod('web', { container: { readinessProbe: { exec: { command: ['true'] } } } }))
    base.run('20s')
  })
  const runPod = (pod: Pod) => {
    const cluster = base.fork()
    cluster.apply(pod)
    cluster.run('20s')
    return cluster
  }

  test('reports its version, IDs and image names', () => {
    expect(base.node('node-1').object?.status?.nodeInfo?.containerRuntimeVersion).toMatch(`${runtime}://`)
    expect(getContainerStatus(base, 'web')).toMatchObject({
      ready: true,
      containerID: expect.stringMatching(`^${runtime}://[0-9a-f]{64}$`),
      image: expected.image,
      imageID: expect.stringMatching(`^${expected.imageID}`),
    })
  })
  test('reports exit codes and logs', () => {
    const cluster = runPod(createScriptPod('job', 'echo bye; exit 3'))
    expect(getContainerStatus(cluster, 'job')?.state?.terminated).toMatchObject({ exitCode: 3, reason: 'Error' })
    expect(cluster.searchLogs({ pod: 'job' })).toMatchObject([{ text: 'bye' }])
  })
  test('reports a missing image', () => {
    const events = runPod(makePod('typo', { container: { image: 'nginx:typo' } })).get('events') as readonly Event[]
    expect(events.map(({ message }) => message).join()).toContain(expected.pullError)
  })
  test('reports a missing command', () => {
    const cluster = runPod(
      makePod('bad', { container: { image: 'busybox', command: ['nope'] }, spec: { restartPolicy: 'Never' } }),
    )
    expect(getContainerStatus(cluster, 'bad')?.state).toMatchObject(expected.badCommand)
  })
  test('resolves short image names', () => {
    expect(runPod(makePod('app', { container: { image: 'acme/app:1' } })).pod('app').ready).toBe(expected.searchesQuay)
    expect(runPod(makePod('app', { container: { image: 'docker.io/acme/app:1' } })).pod('app').ready).toBe(false)
  })
  test.each(['crash', 'stop'] as const)('recovers from a daemon %s', (fault) => {
    const cluster = base.fork()
    cluster.faults[fault](`${runtime}/node-1`)
    cluster.run('2s')
    expect(cluster.request(`http://${cluster.pod('web').object?.status?.podIP}`).failure === undefined).toBe(
      fault === 'crash' || expected.restarts === 0,
    )
    cluster.faults.start(`${runtime}/node-1`)
    cluster.run('1m')
    expect(getContainerStatus(cluster, 'web')).toMatchObject({ ready: true, restartCount: expected.restarts })
    const { podIP, podIPs } = cluster.pod('web').object?.status ?? {}
    expect(podIPs).toEqual([{ ip: podIP }])
  })
  test('runs the shop', () => {
    const cluster = createCluster({ runtime })
    for (const file of readdirSync('docs/examples/shop'))
      cluster.apply(readFileSync(`docs/examples/shop/${file}`, 'utf8'))
    cluster.waitForReady({ stableFor: '5s' })
    expect(cluster.request('http://web.shop').status).toBe(200)
  })
})

test('an unknown runtime is rejected with the valid values', () => {
  expect(() => createCluster({ runtime: 'rkt' as never })).toThrow('Choose from containerd, cri-o, docker')
})
