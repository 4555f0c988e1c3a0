import { describe, expect, test } from 'vitest'
import type { Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createSingleNodeCluster, execScript, getPodStatus, makeSleepingPod } from './helpers.ts'

const buildServer = (name: string, image = 'nginx', spec: Partial<Pod['spec']> = {}) =>
  makeSleepingPod(name, {}, { containers: [{ name: 'c', image }], ...spec })
const user = { runAsUser: 1_000, runAsGroup: 3_000, fsGroup: 2_000, supplementalGroups: [4_000] }
const preStop = { exec: { command: ['sh', '-c', 'kill 1'] } }

let deployed: Cluster | undefined
function fork(): Cluster {
  if (deployed === undefined) {
    deployed = createSingleNodeCluster()
    deployed.apply([
      buildServer('nginx'),
      buildServer('python', 'python'),
      buildServer('unknown', 'example.com/app'),
      buildServer('unknown-user', 'example.com/app', { securityContext: user }),
      buildServer('shared', 'nginx', { shareProcessNamespace: true }),
      makeSleepingPod('hook', {}, { containers: [{ name: 'c', image: 'nginx', lifecycle: { preStop } }] }),
      makeSleepingPod('root', { securityContext: { readOnlyRootFilesystem: true } }),
      makeSleepingPod('user', {}, { securityContext: user, hostname: 'a', subdomain: 'b' }),
    ])
    deployed.waitForReady()
  }
  return deployed.fork()
}
function listNewAssumptions(cluster: Cluster, act: () => unknown): string[] {
  const list = () => cluster.assumptions.map(({ feature, detail }) => `${feature}: ${detail}`)
  const before = list()
  act()
  cluster.run('1s')
  return list().filter((each) => !before.includes(each))
}

test.each<[string, string, string, string?]>([
  ['root', 'id -u; id -g; id -un; whoami; echo $HOME', '0\n0\nroot\nroot\n/root\n'],
  ['user', 'id; id -G; id -ru; echo $HOME', 'uid=1000 gid=3000 groups=2000,3000,4000\n3000 2000 4000\n1000\n/\n'],
  ['root', 'A=1 printenv A HOME && printenv | grep ^HOME; printenv B; echo $?', '1\n/root\nHOME=/root\n1\n'],
  ['user', 'whoami', 'whoami: unknown ID 1000\n'],
  ['user', 'hostname; hostname -f; uname -n', 'a\na.b.default.svc.cluster.local\na\n'],
  ['user', 'touch /tmp/a /etc/a /dev/termination-log', 'touch: /etc/a: Permission denied\n'],
  ['unknown-user', 'touch /tmp/a /etc/a', '', 'process-environment: a user other than root may write in /etc'],
  ['root', 'uname -a', 'Linux root 6.1.0-18-amd64 x86_64\n', 'process-environment: uname reports x86_64'],
  ['unknown', 'id -u', '0\n', 'process-environment: id reports uid 0 and gid 0'],
  ['root', 'test -w /etc || touch /etc', 'touch: /etc: Read-only file system\n'],
  ['nginx', 'dd status=none if=/dev/zero bs=1k count=2 >> /f; echo a >> /f; stat -c %s /f', '2050\n'],
  ['nginx', 'echo abcdef | dd status=none of=/f; dd status=none if=/f bs=2 count=2', 'abcd'],
  ['nginx', 'dd status=none of=/f bs=2M; stat -c %s /f', '0\n'],
  ['nginx', 'dd status=none if=/dev/zero of=/f bs=1k count=2; dd status=none if=/f of=/g; stat -c %s /g', '2048\n'],
  [
    'nginx',
    'kill -0 1 && ps | head -2',
    'PID   USER     COMMAND\n    1 root     nginx\n',
    'process-environment: ps has three columns, and omits what shells and programs have started',
  ],
  [
    'nginx',
    'printenv | grep -c VERSION; true',
    '0\n',
    'process-environment: env omits the variables that the image sets',
  ],
  ['nginx', 'env -i A=1', 'A=1\n'],
  ['nginx', 'kill -s HUP 1', '', 'program-signal: SIGHUP'],
  [
    'nginx',
    'pkill nosuch; echo $?; killall ngin; echo $?',
    '1\n1\nkillall: ngin: no process killed\n',
    'tool-variant: killall fails with the text and exit code of BusyBox',
  ],
  ['shared', 'kill -0 1', '', 'shared-processes: kill 1'],
])('in the pod %s, `%s` follows the spec', (pod, script, output, assumption) => {
  const cluster = fork()
  const assumptions = listNewAssumptions(cluster, () => expect(execScript(cluster, pod, script)).toBe(output))
  expect(assumptions).toEqual(assumption === undefined ? [] : [assumption])
})

test.each<[string, string | string[], string]>([
  ['nginx', ['pg_isready', '-h', 'localhost'], 'unknown-program: pg_isready'],
  ['nginx', 'pg_isready -h $(hostname -i)', 'unknown-program: pg_isready'],
  ['nginx', '(pg_isready); exit 3', 'unknown-program: pg_isready'],
  ['root', 'df', 'unknown-program: df'],
  ['nginx', 'printenv NGINX_VERSION', 'shell-syntax: the value of $NGINX_VERSION is unknown'],
  ['root', 'printenv -0', 'shell-syntax: printenv -0'],
  ['nginx', 'dd if=/dev/zero of=/f', 'shell-syntax: dd without an end'],
  ['nginx', 'dd if=/etc/hosts skip=1', 'shell-syntax: dd skip=1'],
  ['unknown-user', 'whoami', 'process-environment: the name of ID 1000'],
  ['unknown', 'pkill app', 'unknown-program: pkill'],
  ['shared', 'pkill envoy', 'unknown-program: pkill'],
])('in the pod %s, an exec of `%s` throws instead of inventing a result', (pod, command, assumption) => {
  const cluster = fork()
  const exec = () => expect(() => cluster.exec(pod, command)).toThrow(`not simulated: ${assumption.split(': ')[1]}.`)
  expect(listNewAssumptions(cluster, exec)).toEqual([assumption])
})

test('a script that reads a device with `dd` is reported as not simulated', () => {
  const cluster = fork()
  const scripts = ['cat /dev/zero | dd of=/f count=1', 'dd of=/f count=1 < /dev/urandom', 'dd if=/dev/xvda of=/f']
  cluster.apply(scripts.map((script, i) => makeSleepingPod(`dd-${i}`, { command: ['sh', '-c', script] })))
  cluster.run('10s')
  expect(cluster.assumptions.map(({ detail }) => detail)).toEqual(
    expect.arrayContaining(['cat /dev/zero', '/dev/urandom', 'dd from /dev/xvda']),
  )
})

test('`hostname -i` and `nproc` agree with the pod and its node', () => {
  const cluster = fork()
  const cpus = cluster.get('nodes', 'node-1')?.status?.capacity?.['cpu']
  expect(execScript(cluster, 'user', 'hostname -i; nproc')).toBe(`${getPodStatus(cluster, 'user').podIP}\n${cpus}\n`)
})

describe('a signal to PID 1', () => {
  test.each(['kill 1', 'kill -QUIT 1', 'pkill ngin', 'pkill -f nginx', 'killall nginx'])(
    '`%s` stops a program that handles it, and the kubelet restarts the container',
    (script) => {
      const cluster = fork()
      expect(cluster.exec('nginx', script)).toMatchObject({ exitCode: 0, stderr: '' })
      cluster.runUntil((c) => c.pod('nginx').restarts === 1, { within: '5s' })
      expect(getPodStatus(cluster, 'nginx').containerStatuses?.[0]?.lastState?.terminated?.exitCode).toBe(0)
      expect(
        cluster
          .why('pod/nginx')
          .lines.map(({ text }) => text)
          .join(),
      ).toContain(`from the exec "sh -c ${script}"`)
    },
  )

  test.each([
    ['nginx', 'kill -9 1'],
    ['nginx', 'kill -STOP 1'],
    ['python', 'kill 1'],
    ['root', 'kill 1'],
  ])('is discarded in the pod %s after `%s`', (pod, script) => {
    const cluster = fork()
    expect(cluster.exec(pod, script)).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('fault `crash`') })
    cluster.run('5s')
    expect(cluster.pod(pod)).toMatchObject({ ready: true, restarts: 0 })
  })

  test('works in a preStop hook', () => {
    const cluster = fork()
    cluster.kubectl.delete('pod/hook')
    cluster.runUntil((c) => !c.exists('pods', 'hook'), { within: '5s' })
    expect(cluster.events().map(({ reason }) => reason)).not.toContain('FailedPreStopHook')
  })
})

describe('an annotation of the simulator', () => {
  test.each([
    ['behaviour', 'failsAfter: 1s', 'late-profile: container c'],
    ['behaviour', 'cpu: 1', undefined],
    ['behavior', 'cpu: 1', 'invalid-profile: orrery.dev/behavior is neither orrery.dev/behaviour nor orrery.dev/load'],
    ['behaviour.d', 'cpu: 1', 'invalid-profile: orrery.dev/behaviour.d names no container'],
  ])('%s=%s on a running pod yields %s', (key, value, expected) => {
    const cluster = fork()
    const pod = { ...buildServer('nginx'), metadata: { name: 'nginx', annotations: { [`orrery.dev/${key}`]: value } } }
    expect(listNewAssumptions(cluster, () => cluster.apply(pod))).toEqual(expected === undefined ? [] : [expected])
  })

  test('that comes too late yields a warning for the client', () => {
    const { kubectl } = fork()
    const body = { metadata: { annotations: { 'orrery.dev/behaviour': 'failsAfter: 1s' } } }
    const target = { resource: 'pods', namespace: 'default', name: 'nginx' } as const
    const { warnings } = kubectl.request({ ...target, verb: 'patch', patchType: 'merge', body, wantsWarnings: true })
    expect(warnings).toEqual([
      expect.stringMatching(/^kube-orrery: container c: .* until the container restarts\. .*`fail-probe`/),
    ])
  })

  test('is reported if it is misplaced or malformed in a workload', () => {
    const cluster = fork()
    const annotate = (annotations: Record<string, string>) => ({ name: 'web', labels: { app: 'web' }, annotations })
    const deployment = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: annotate({ 'orrery.dev/behaviour': 'cpu: 1', 'orrery.dev/load': 'cpu: 1' }),
      spec: {
        selector: { matchLabels: { app: 'web' } },
        template: { metadata: annotate({ 'orrery.dev/load': 'cpu=1' }), spec: buildServer('web').spec },
      },
    }
    expect(listNewAssumptions(cluster, () => cluster.apply(deployment))).toEqual([
      'declared-load: orrery.dev/load, which cluster.load sets',
      'invalid-profile: orrery.dev/behaviour belongs in the pod template',
      'invalid-profile: orrery.dev/load must look like cpu=2,memory=1Gi',
      'invalid-profile: orrery.dev/load belongs in the metadata of a Deployment, StatefulSet, ReplicaSet or ReplicationController',
    ])
  })
})
