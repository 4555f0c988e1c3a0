import { expect, test } from 'vitest'
import type { Duration } from '#actor-model/options/duration'
import { formatCauses } from '#runtime/inspection/explanations/format'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { IS_SOAK } from '#test/support/soak'
import { forkCluster } from './ask.ts'
import { web } from './questions.ts'

const CONFIG = 'create configmap cfg --from-literal=m=ok'
const ENV = 'envFrom: [{ configMapRef: { name: cfg } }],'
const shell = (script: string) => `command: [sh, -c, '${script}']`
const probe = (script: string, kind = 'readiness') => `${kind}Probe: { exec: { ${shell(script)} } },`
const patch = (target: string, body: object) => `patch ${target} -p '${JSON.stringify(body)}'`
const setConfig = (m: string) => patch('cm cfg', { data: { m } })
const mounting = (check: string, mount = '') =>
  web({
    pod: 'volumes: [{ name: c, configMap: { name: cfg } }],',
    container: `${shell('touch /tmp/ok; sleep infinity')}, volumeMounts: [{ ${mount} name: c, mountPath: /c }], ${check}`,
  })
const CRASHING = web({ container: `${ENV} ${shell('[ "$m" != bad -a -z "$FAIL" ] || exit 1; sleep infinity')},` })
const NEEDS_FILE = probe('cat /tmp/ok')
const REMOVE = '?exec deploy/web -- rm /tmp/ok'
const RESTART = '+rollout restart deploy/web'
const BREAK = '+set env deploy/web FAIL=1'
const setKey = (key: string) => `?${patch('cm cfg', { data: { [key]: '1' } })}`
const failingLater = (failure: string) => [
  CONFIG,
  mounting(NEEDS_FILE).replace('sleep infinity', `sleep 120; [ -z "$FAIL" ] || ${failure}; sleep infinity`),
  '15s',
  BREAK,
  '60s',
]

/**
 * A step is a manifest, a duration or a command. A command that begins with `+` must be named, one that begins with `?`
 * must be listed as a possible cause, and any other must be left out.
 */
const STORIES: Record<string, string[]> = {
  'a rollout that crashes later': [...failingLater('exit 1'), '195s'],
  'a rollout that crashes after a harmless edit': [...failingLater('exit 1'), setKey('a'), '195s'],
  'a rollout that runs out of memory after a harmless edit': [
    ...failingLater('tail /dev/zero').map((step) =>
      step.replace('volumeMounts', 'resources: { limits: { memory: 64Mi } }, $&'),
    ),
    setKey('a'),
    '195s',
  ],
  'a rollout that turns unready after a harmless edit': [...failingLater('rm /tmp/ok'), setKey('a'), '100s'],
  'a rollout that was restarted before it could fail': [...failingLater('rm /tmp/ok'), setKey('a'), RESTART, '170s'],
  'no rollout that lasted longer than the failing pod': [
    CONFIG,
    CRASHING,
    '10s',
    'set env deploy/web A=1',
    '30s',
    BREAK,
    '30s',
  ],
  'a rollout that fails in a replaced pod': [...failingLater('rm /tmp/ok'), '+delete pod -l app=web', '160s'],
  'a rollout among more edits than there are lines': [
    CONFIG,
    CRASHING,
    '10s',
    ...[...'abcdefghijkl'].map(setKey),
    BREAK,
    '30s',
  ],
  'an edit that is read late': [
    CONFIG,
    mounting(NEEDS_FILE).replace('sleep infinity', 'sleep 180; grep ok /c/m || rm /tmp/ok; $&'),
    '15s',
    `?${setConfig('bad')}`,
    '210s',
  ],
  'an edit before that of another key': [CONFIG, CRASHING, '10s', `?${setConfig('bad')}`, setKey('a'), RESTART, '30s'],
  'a mounted ConfigMap': [
    CONFIG,
    mounting(probe('grep ok /c/m')),
    '10s',
    '+set env deploy/web A=1',
    '30s',
    `?${setConfig('bad')}`,
    'label cm cfg a=b',
    '3m',
  ],
  'a mounted ConfigMap that fails a liveness probe': [
    CONFIG,
    mounting(probe('grep ok /c/m', 'liveness') + probe('grep ok /c/m')),
    '50s',
    `?${setConfig('bad')}`,
    '4m',
  ],
  'each exec that writes, but none that reads': [
    CONFIG,
    mounting(NEEDS_FILE),
    '20s',
    REMOVE,
    '?exec deploy/web -- touch /tmp/a',
    'exec deploy/web -- ls /tmp',
    '40s',
  ],
  'no edit behind a subPath': [CONFIG, mounting(NEEDS_FILE, 'subPath: m,'), '20s', setConfig('new'), REMOVE, '40s'],
  'variables that crash a container': [
    CONFIG,
    CRASHING,
    '10s',
    setConfig('new'),
    `?${setConfig('bad')}`,
    RESTART,
    '30s',
  ],
  'a replaced ConfigMap': [
    CONFIG,
    CRASHING,
    '10s',
    'delete cm cfg',
    '?create configmap cfg --from-literal=m=bad',
    RESTART,
    '30s',
  ],
  'variables with which a probe never passes': [
    CONFIG,
    web({ container: ENV + probe('[ "$m" = ok ]') }),
    '20s',
    `?${setConfig('bad')}`,
    RESTART,
    '40s',
  ],
  'the lasting edits of a pause': [
    web(),
    '10s',
    'rollout pause deploy/web',
    '+set image deploy/web web=missing',
    'set resources deploy/web --requests=cpu=1',
    'annotate deploy/web a=b',
    '+set resources deploy/web --requests=cpu=2',
    '+rollout resume deploy/web',
    '20s',
  ],
  'the limit of a quota that was exceeded': [
    web(),
    'create quota q --hard=pods=5',
    '10s',
    `+${patch('quota q', { spec: { hard: { pods: '1' } } })}`,
    patch('quota q', { spec: { hard: { secrets: '9' } } }),
    '5s',
    '+scale deploy/web --replicas=2',
    '5s',
  ],
  'a level of Pod Security': [
    web(),
    '10s',
    '+label ns default pod-security.kubernetes.io/enforce=restricted',
    'label ns default a=b',
    '+scale deploy/web --replicas=2',
    '5s',
  ],
  'an autoscaler': [
    web(),
    '+autoscale deploy/web --min=1 --max=5',
    '20s',
    `+${patch('hpa web', { spec: { minReplicas: 2 } })}`,
    `+${patch('hpa web', { spec: { maxReplicas: 6 } })}`,
    '30s',
  ],
}

function play(steps: readonly string[]) {
  const cluster = forkCluster()
  for (const step of steps) {
    if (step.startsWith('\n')) cluster.apply(step)
    else if (/^\d/.test(step)) cluster.run(step as Duration)
    else cluster.kubectl(step.replace(/^[+?]/, ''))
  }
  return cluster
}

/** Each of these differs from another story only in how the pod fails, or by lacking an edit. */
const VARIATIONS = [
  'a rollout that crashes later',
  'a rollout that runs out of memory after a harmless edit',
  'a rollout that turns unready after a harmless edit',
  'a mounted ConfigMap that fails a liveness probe',
  'variables with which a probe never passes',
]

test.each(Object.entries(STORIES).filter(([name]) => IS_SOAK || !VARIATIONS.includes(name)))(
  'an explanation names %s',
  (_, steps) => {
    const text = formatCauses(play(steps).why('deployment/web'))
    const commands = steps.filter((step) => !/^[\n\d]/.test(step))
    const marked = commands.map((step) => {
      const command = step.replace(/^[+?]/, '')
      const line = text.split('\n').find((each) => each.includes(`kubectl ${command}`))
      return line === undefined ? command : `${line.includes('may be unrelated') ? '?' : '+'}${command}`
    })
    expect(marked, text).toEqual(commands)
  },
)

test.each([
  ['set image', 'busybox', ['set image cronjob/rep rep=missing']],
  ['create', 'missing', []],
])('a Job is explained by kubectl %s, even after another edit', (command, image, edits) => {
  const cluster = play([
    `create cronjob rep --image=${image} --schedule="* * * * *" -- true`,
    '5s',
    ...edits,
    patch('cronjob rep', { spec: { failedJobsHistoryLimit: 2 } }),
    '70s',
  ])
  const text = formatCauses(cluster.why(`job/${cluster.get('jobs', { namespace: 'default' })[0]?.metadata.name}`))
  expect(text).toContain(`kubectl ${command}`)
})

test.runIf(IS_SOAK)('harmless rollouts do not displace a later one that fails slowly', () => {
  const harmless = ['A', 'B', 'C'].flatMap((name) => [`set env deploy/web ${name}=1`, '30s'])
  const steps = failingLater('rm /tmp/ok').flatMap((step) => (step === BREAK ? [...harmless, step] : step))
  expect(formatCauses(play([...steps, RESTART, '170s']).why('deployment/web'))).toContain('env[FAIL]')
})

test('harmless rollouts do not displace an earlier one that fails slowly', () => {
  const harmless = ['A', 'B', 'C', 'D'].flatMap((name) => [`set env deploy/web ${name}=1`, '30s'])
  const cluster = play([...failingLater('rm /tmp/ok'), ...harmless, '140s'])
  expect(formatCauses(cluster.why('deployment/web'))).toContain('env[FAIL]')
})

test('an edit of a Secret is listed after that of another key', () => {
  const cluster = play([
    'create secret generic cfg --from-literal=m=ok',
    CRASHING.replace('configMapRef', 'secretRef'),
    '10s',
    patch('secret cfg', { stringData: { m: 'bad' } }),
    patch('secret cfg', { stringData: { a: '1' } }),
    RESTART,
    '30s',
  ])
  expect(formatCauses(cluster.why('deployment/web')).match(/kubectl patch secret/g)).toHaveLength(2)
})

test('failed pulls are counted as kubectl counts them', () => {
  const cluster = play(['run web --image=missing', '1m'])
  expect(cluster.kubectl('describe pod web')).toMatch(/x3 .*Failed to pull/)
  expect(formatCauses(cluster.why('pod/web'))).toContain('could not pull an image for the pod (3 times)')
})

test.each(['view', 'object'])('the write shows the counter that was read from the %s', (source) => {
  const cluster = play([
    web({ replicas: 4 }),
    patch('deploy web', { spec: { minReadySeconds: 10 } }),
    '20s',
    'set image deploy/web web=nginx:2',
    '5s',
  ])
  const scaling = scenario('test', {}, ({ always, kubectl }) => {
    always('two are available', (c) => {
      const status = source === 'view' ? c.deployment('web') : c.get('deployments', 'web')?.status
      return (status?.availableReplicas ?? 0) >= 2
    })
    kubectl.scale('deployment/web', 1)
  })
  expect(formatDiagnostics(runScenario(scaling, { cluster }))).toMatch(
    /Changed by: .* ready, with .*status.availableReplicas=1/,
  )
})
