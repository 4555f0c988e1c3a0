import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { checkScenario, runModel } from '#runtime/public-api/testing'
import type { Verdict } from '#runtime/testing/engine/verdict'
import { type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { deployed, getSeconds, runBody, webDeployment } from '../fixtures.ts'

const pod = (behaviour: string, container = ''): string => `{apiVersion: v1, kind: Pod,
  metadata: {name: db, labels: {app: db}, annotations: {'orrery.dev/behaviour': '${behaviour}'}},
  spec: {containers: [{name: db, image: busybox, ${container}}]}}`
const shell = (script: string): string => pod('', `command: [sh, -c, '${script}']`)
const CRASHING = shell('sleep 1200; exit 1')

const deploy =
  (manifest: string, then?: ScenarioBody): ScenarioBody =>
  (context) => {
    context.apply(manifest)
    context.runUntil((c) => c.pod('db').ready)
    then?.(context)
  }
const listCrashes = ({ warnings }: Verdict) => warnings.filter(({ property }) => property === 'late crash')

test('a scenario without an always warns of a late crash, and its cluster stays where the script left it', () => {
  const { status, warnings, cluster } = runBody(deploy(CRASHING))
  expect(status).toBe('passed')
  expect(warnings).toMatchObject([
    {
      object: 'Pod/default/db',
      message: expect.stringContaining('container db of Pod db exited with 1 (Error) at 20m'),
    },
  ])
  expect(getSeconds(cluster)).toBeLessThan(60)
})

test.each<[string, ScenarioBody]>([
  ['a profile', deploy(pod('exitAfter: 3h; exitCode: 1').replace('busybox', 'app'))],
  ['a loop', deploy(shell('for i in 1 2; do sleep 600; done; exit 1'))],
  [
    'a distant timer beside a busy loop',
    deploy(CRASHING, (s) => void s.kubectl("run loop --image=busybox -- sh -c 'while true; do sleep 5; done'")),
  ],
  ['a first crash that is too early to count', deploy(shell('sleep 50; exit 1'))],
  ['an unrelated always', deploy(CRASHING, (s) => void s.always('web is up', (c) => c.deployment('web').available))],
  [
    'an earlier fault',
    deploy(CRASHING, (s) => {
      s.faults.crash('pod/db')
      s.run('30s')
    }),
  ],
])('warns with %s', (_, body) => {
  expect(listCrashes(runBody(body))).toHaveLength(1)
})

test.each<[string, ScenarioBody]>([
  ['an exit with 0', deploy(shell('sleep 36000'))],
  ['a crash that the script has seen', deploy(CRASHING, (s) => s.run('21m'))],
  [
    'a crash during a fault',
    deploy(CRASHING, (s) => s.faults.inject({ kind: 'delay', from: 'node-1', to: 'cp-1', latency: '5ms' })),
  ],
  ['the effect of the last fault', deploy(shell('sleep 36000'), (s) => s.faults.crash('pod/db'))],
  ['the effect of the last command', deploy(shell('sleep 36000'), (s) => void s.kubectl('set image pod/db db=alpine'))],
  [
    'the effect of a scheduled fault',
    deploy(shell('sleep 36000'), (s) => {
      s.faults.inject({ kind: 'power', host: 'node-1', start: { after: '10m' }, duration: '30s' })
    }),
  ],
  [
    "a Job's pod",
    (s) => {
      s.kubectl("create job task --image=busybox -- sh -c 'sleep 1200; exit 1'")
      s.run('30s')
    },
  ],
])('does not warn of %s', (_, body) => {
  const verdict = runBody(body)
  expect([verdict.failures, listCrashes(verdict)]).toEqual([[], []])
})

test.each([
  [0, 0],
  ['19m', 0],
  ['21m', 1],
] as const)('a lookAhead of %s gives %d warnings', (lookAhead, count) => {
  expect(listCrashes(runBody(deploy(CRASHING), { lookAhead }))).toHaveLength(count)
})

test('the warning names a liveness probe', () => {
  const manifest = pod('failsAfter: 20m', 'livenessProbe: {httpGet: {port: 80}}').replace('busybox', 'app')
  expect(listCrashes(runBody(deploy(manifest)))).toMatchObject([
    { details: expect.arrayContaining([expect.stringContaining('failed liveness probe')]) },
  ])
})

test('a search warns once', () => {
  expect(listCrashes(checkScenario(scenario('test', { nodes: 1 }, deploy(CRASHING)), { seeds: 2 }))).toHaveLength(1)
})

test("a model's look-ahead warns too", async () => {
  const verdict = await runModel({
    machine: createMachine({ initial: 'absent', states: { absent: { on: { create: 'present' } }, present: {} } }),
    setup: () => deployed.fork(),
    events: { create: (c: Cluster) => c.apply(CRASHING) },
    states: { absent: (c) => !c.exists('pod', 'db'), present: (c) => c.exists('pod', 'db') },
  })
  expect(listCrashes(verdict)).toHaveLength(1)
})

describe('a kill by a liveness probe in a stability window', () => {
  const breakProbe: ScenarioBody = (s) => s.apply(webDeployment('livenessProbe: {httpGet: {port: 81}}'))
  const isRolledOut = (c: Cluster): boolean => c.deployment('web').rolledOut
  const countRestarts = (c: Cluster) => c.deployment('web').pods[0]?.object.status?.containerStatuses?.[0]?.restartCount

  test('is reported with the failure of the probe, also if the script then tidies up', () => {
    const { status, warnings } = runBody((s) => {
      breakProbe(s)
      s.eventually('it rolls out', isRolledOut)
      s.kubectl('delete deployment web')
      s.eventually('it is gone', (c) => !c.exists('deployment', 'web'), { stableFor: 0 })
    })
    expect(status).toBe('passed')
    expect(warnings).toMatchObject([
      {
        id: 'late-crash:Deployment/default/web',
        message: expect.stringMatching(/killed container web of Pod web-.* while "it rolls out" was being checked/),
        details: expect.arrayContaining([expect.stringMatching(/Liveness probe failed: .*:81/)]),
      },
    ])
  })

  test('quotes the liveness probe, although the readiness probe fails too', () => {
    const verdict = runBody((s) => {
      s.apply(webDeployment('livenessProbe: {httpGet: {port: 81}}, readinessProbe: {httpGet: {port: 82}}'))
      s.eventually('it exists', (c) => c.exists('deployment', 'web'))
    })
    expect(listCrashes(verdict)).toMatchObject([{ details: expect.arrayContaining([expect.stringContaining(':81')]) }])
  })

  test('is reported for the state of a model', async () => {
    const verdict = await runModel({
      machine: createMachine({ initial: 'old', states: { old: { on: { upgrade: 'new' } }, new: { type: 'final' } } }),
      setup: () => deployed.fork(),
      events: { upgrade: (c) => void c.apply(webDeployment('livenessProbe: {httpGet: {port: 81}}')) },
      states: { old: isRolledOut, new: isRolledOut },
    })
    expect(listCrashes(verdict)).toMatchObject([{ message: expect.stringContaining('a liveness probe killed') }])
  })

  test('is not reported after a fault', () => {
    const verdict = runBody((s) => {
      s.faults.crash('kube-proxy/node-1')
      breakProbe(s)
      s.eventually('it rolls out', isRolledOut)
    })
    expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
  })

  test.each([
    ['a kill that precedes the window', 'livenessProbe', (c: Cluster) => countRestarts(c) === 1],
    ['a kill by a startup probe', 'startupProbe', (c: Cluster) => c.deployment('web').pods.length > 0],
  ])('%s is not reported', (_, probe, isDone) => {
    const { status, warnings } = runBody(
      (s) => {
        s.kubectl('delete deployment web')
        s.run('5s')
        s.apply(webDeployment(`${probe}: {httpGet: {port: 81}}`))
        s.eventually('x', isDone, { stableFor: probe === 'startupProbe' ? '1m' : '10s' })
      },
      { lookAhead: 0 },
    )
    expect({ status, warnings }).toEqual({ status: 'passed', warnings: [] })
  })
})
