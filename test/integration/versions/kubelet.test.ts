/** Changes to nodes and their endpoints that have no feature gate, each in the releases before and after it. */
import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { deploy, getCondition, podYaml } from './pod-helpers.ts'

const APP = 'containers: [{name: app, image: nginx}]'
const script = (name: string, text: string, fields = '') =>
  `{name: ${name}, image: "busybox:1.36", command: [sh, -c, "${text}"], ${fields}}`

function listRunning(cluster: Cluster): string {
  const { initContainerStatuses = [], containerStatuses = [] } = cluster.pod('a').object?.status ?? {}
  return [...initContainerStatuses, ...containerStatuses]
    .flatMap(({ name, state }) => (state?.running ? name : []))
    .join()
}

function rebootUntil(cluster: Cluster, running: string): void {
  cluster.waitForReady()
  cluster.faults.powerOff('node-1')
  cluster.run('5s')
  cluster.faults.powerOn('node-1')
  cluster.runUntil(() => listRunning(cluster) === running, { within: '1m' })
}

test.for(['1.32', '1.36'] as const)('in %s, all init containers run again in order after a reboot', (release) => {
  const init = `initContainers: [${script('first', 'sleep 5')}, ${script('second', 'sleep 5')}]`
  const cluster = deploy(release, podYaml(`${init}, ${APP}`))
  rebootUntil(cluster, 'first')
  const seen = new Set<string>()
  cluster.clock.addObserver(() => seen.add(listRunning(cluster)))
  cluster.run('30s')
  expect([...seen].filter(Boolean)).toEqual(['first', 'second', 'app'])
})

test.for([
  ['1.32', 'Running'],
  ['1.33', 'Pending'],
] as const)('in %s, a pod is %s while its sidecar starts after a reboot', ([release, phase]) => {
  const probe = 'restartPolicy: Always, startupProbe: {exec: {command: ["true"]}, initialDelaySeconds: 10}'
  const cluster = deploy(release, podYaml(`initContainers: [${script('proxy', 'sleep 1d', probe)}], ${APP}`))
  rebootUntil(cluster, 'proxy')
  cluster.run('5s')
  expect([listRunning(cluster), cluster.pod('a').phase]).toEqual(['proxy', phase])
  cluster.waitForReady()
})

test.for([
  ['1.34', { cloud: 'aws' }, 'Pending'],
  ['1.34', {}, 'Pending'],
  ['1.35', { cloud: 'aws' }, 'Running'],
] as const)('in %s with %j, a pod with two volumes of one claim is %s', ([kubernetesVersion, options, phase]) => {
  const cluster = createCluster({ ...options, nodes: 1, kubernetesVersion })
  const claim = 'accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}'
  const volumes = ['one', 'two'].map((name) => `{name: ${name}, persistentVolumeClaim: {claimName: data}}`)
  const mounts = 'volumeMounts: [{name: one, mountPath: /one}, {name: two, mountPath: /two}]'
  cluster.apply(`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {${claim}}}`)
  cluster.apply(podYaml(`volumes: [${volumes}], containers: [${script('app', 'sleep 1d', mounts)}]`))
  cluster.run('2m')
  expect(cluster.pod('a').phase).toBe(phase)
  expect(cluster.events('pod/a').some(({ message }) => message?.includes('also names'))).toBe(phase === 'Pending')
})

test.for(['tcp_slow_start_after_idle', 'tcp_notsent_lowat'])('the sysctl %s is safe from 1.37', (name) => {
  const spec = `securityContext: {sysctls: [{name: net.ipv4.${name}, value: "0"}]}, ${APP}`
  const baseline =
    '{apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {pod-security.kubernetes.io/enforce: baseline}}}'
  expect(deploy('1.36', podYaml(spec)).pod('a').object?.status?.reason).toBe('SysctlForbidden')
  expect(() => deploy('1.36', baseline, podYaml(spec))).toThrow('forbidden sysctls')
  expect(deploy('1.37', baseline, podYaml(spec)).pod('a').phase).toBe('Running')
})

test.for([
  ['1.36', undefined],
  ['1.37', 'Evicted'],
] as const)('in %s, a sidecar above its storage limit gives its pod the reason %s', ([release, reason]) => {
  const limit = (size: string) => `resources: {limits: {ephemeral-storage: ${size}}}`
  const fill = 'dd if=/dev/zero of=/tmp/log bs=1M count=20; sleep 1d'
  const sidecar = script('log', fill, `restartPolicy: Always, ${limit('10Mi')}`)
  const app = script('app', 'sleep 1d', limit('1Gi'))
  const cluster = deploy(release, podYaml(`initContainers: [${sidecar}], containers: [${app}]`))
  cluster.run('2m')
  expect(cluster.pod('a').object?.status?.reason).toBe(reason)
})

test.for([
  ['1.36', 'nginx', true],
  ['1.37', 'nginx', false],
  ['1.37', 'private', true],
] as const)(
  'in %s, a missing pull secret for the image %s is reported: %s',
  ([kubernetesVersion, image, isReported]) => {
    const cluster = createCluster({ nodes: 1, kubernetesVersion, images: [{ image: 'private', pull: 'private' }] })
    cluster.apply(podYaml(`imagePullSecrets: [{name: key}], containers: [{name: app, image: ${image}}]`))
    cluster.run('20s')
    expect(cluster.events('pod/a').some(({ reason }) => reason === 'FailedToRetrieveImagePullSecret')).toBe(isReported)
  },
)

const SETUP = script('setup', 'sleep 6')
const PROXY = script(
  'proxy',
  'sleep 1d',
  'restartPolicy: Always, startupProbe: {exec: {command: ["true"]}, initialDelaySeconds: 10}',
)

// A v1.34.3 kubelet reported these phases and running containers after the pause process was killed.
test.for([
  ['setup', [SETUP, script('next', 'sleep 6')], 'Pending:setup Running: Pending:next Running: Running:app'],
  ['proxy', [PROXY, SETUP], 'Pending:proxy Pending:proxy,setup Pending:proxy Running:proxy,app'],
] as const)('a new sandbox that starts with %s has the phases of a real one', ([first, containers, expected]) => {
  const cluster = deploy('1.34', podYaml(`initContainers: [${containers}], ${APP}`))
  rebootUntil(cluster, first)
  const states: string[] = []
  cluster.clock.addObserver(() => states.push(`${cluster.pod('a').phase}:${listRunning(cluster)}`))
  cluster.run('40s')
  expect(states.filter((state, i) => state !== states[i - 1]).join(' ')).toBe(expected)
})

test.for([
  ['1.32', 'http', false],
  ['1.32', '80', true],
  ['1.33', 'http', true],
] as const)('in %s, the targetPort %s reaches a sidecar: %s', ([release, port, isReached]) => {
  const sidecar = '{name: proxy, image: nginx, restartPolicy: Always, ports: [{name: http, containerPort: 80}]}'
  const cluster = deploy(release, podYaml(`initContainers: [${sidecar}], containers: [${script('app', 'sleep 1d')}]`))
  cluster.kubectl('label pod a app=a')
  cluster.kubectl(`expose pod a --port=80 --target-port=${port}`)
  cluster.run('5s')
  expect(cluster.request('a').status === 200).toBe(isReached)
  expect(JSON.stringify(cluster.reader.find('endpoints', 'a')).includes('"port":80')).toBe(isReached)
})

test.for([
  ['1.33', 'false', false],
  ['1.34', 'false', true],
  ['1.34', '', false],
] as const)(
  'in %s, a node whose exclusion label becomes %j serves a load balancer: %s',
  ([kubernetesVersion, value, serves]) => {
    const cluster = createCluster({ cloud: 'aws', nodes: 1, kubernetesVersion })
    const label = 'label nodes --all --overwrite node.kubernetes.io/exclude-from-external-load-balancers'
    cluster.kubectl('run a --image=nginx --port=80')
    cluster.kubectl('expose pod a --type=LoadBalancer')
    cluster.run('1m')
    for (const each of ['true', value]) {
      cluster.kubectl(`${label}=${each}`)
      cluster.run('5m')
    }
    expect(cluster.request('a', { from: 'outside' }).status === 200).toBe(serves)
  },
)

test.for([
  ['1.36', ''],
  ['1.37', 'app'],
] as const)(
  'in %s, "%s" runs after the only regular container has exited while its sidecar is down',
  ([release, running]) => {
    const proxy = script('proxy', 'sleep 10; exit 1', 'restartPolicy: Always')
    const app = script('app', 'until [ -f /tmp/exit ]; do sleep 1; done')
    const cluster = deploy(release, podYaml(`initContainers: [${proxy}], containers: [${app}]`))
    cluster.runUntil((c) => c.pod('a').restarts === 3 && listRunning(c) === 'app')
    cluster.exec('a', 'touch /tmp/exit')
    cluster.run('15s')
    expect(listRunning(cluster)).toBe(running)
    cluster.runUntil(() => listRunning(cluster) === 'proxy,app', { within: '1m' })
  },
)

test.for([
  ['1.33', 5],
  ['1.34', 0],
] as const)('in %s, the NoExecute taint follows Ready=Unknown after %i s', ([kubernetesVersion, seconds]) => {
  const cluster = createCluster({ nodes: 2, kubernetesVersion })
  cluster.faults.powerOff('node-2')
  cluster.runUntil((c) => !c.node('node-2').ready)
  const unknownAt = cluster.now
  cluster.runUntil((c) => c.node('node-2').object?.spec?.taints?.some(({ effect }) => effect === 'NoExecute') === true)
  expect((cluster.now - unknownAt) / 1_000).toBeCloseTo(seconds, 0)
})

test.for([
  ['1.35', 'False'],
  ['1.36', 'True'],
] as const)('in %s, PodReadyToStartContainers is %s during the image pull', ([kubernetesVersion, status]) => {
  const cluster = createCluster({ nodes: 1, kubernetesVersion, images: [{ image: 'large', pullTime: '1m' }] })
  cluster.apply(podYaml('containers: [{name: app, image: large}]'))
  cluster.run('20s')
  expect(getCondition(cluster, 'PodReadyToStartContainers')?.status).toBe(status)
  expect(cluster.pod('a').object?.status?.podIP).toBeUndefined()
})

test.for([
  ['1.34', 'ssd', 'Failed'],
  ['1.35', 'ssd', 'Running'],
  ['1.35', 'hdd', 'Failed'],
] as const)('in %s, after a label %s that the kubelet has not seen, a pod for ssd is %s', ([release, disk, phase]) => {
  const cluster = deploy(release)
  cluster.faults.inject({ kind: 'hold-watch', resource: 'nodes', user: 'system:node:node-1' })
  cluster.kubectl(`label node node-1 disk=${disk}`)
  cluster.apply(podYaml(`nodeName: node-1, nodeSelector: {disk: ssd}, ${APP}`))
  cluster.run('20s')
  expect(cluster.pod('a').phase).toBe(phase)
})

test.for([
  ['1.34', 'true', [1, 0]],
  ['1.35', '! mkdir /data/tried', [1, 0]],
  ['1.36', '! mkdir /data/tried', [1, 1]],
] as const)(
  'in %s, if the second init container runs `%s`, the restarts after a reboot are %j',
  ([release, command, counts]) => {
    const second = script('second', command, 'volumeMounts: [{name: data, mountPath: /data}]')
    const cluster = deploy(
      release,
      podYaml(`volumes: [{name: data, emptyDir: {}}], initContainers: [${SETUP}, ${second}], ${APP}`),
    )
    rebootUntil(cluster, 'setup')
    cluster.runUntil(() => listRunning(cluster) === 'app')
    expect(cluster.pod('a').object?.status?.initContainerStatuses?.map(({ restartCount }) => restartCount)).toEqual(
      counts,
    )
  },
)
