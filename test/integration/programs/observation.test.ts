import { beforeAll, describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { loadProgram } from '#cli/programs/load-program'
import { createStatechartRunOverlay } from '#runtime/inspection/pictures/draw'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { getActorState } from '#runtime/inspection/trace/actor-state'
import type { RecordedTrace } from '#runtime/inspection/trace/trace'
import { type Cluster, createCluster, scenario } from '#runtime/public-api/index'
import { runModel } from '#runtime/testing/model/run-model'
import { runScenario } from '#runtime/testing/scenario/scenario'
import { DrivenProgram, loadSource } from '#test/support/program-instance'
import { createScriptedProgram } from '#test/support/scripted-program'
import { loadCheckoutImages } from './checkout-images.ts'
import { PASSWORD, runCheckoutScenario } from './checkout-scenario.ts'

let cluster: Cluster
let trace: RecordedTrace
beforeAll(async () => {
  cluster = createCluster({ nodes: 2, images: await loadCheckoutImages() })
  trace = recordTrace(cluster, () => runCheckoutScenario(cluster))
})
const readCheckout = (source: Cluster) => source.pod('checkout').machine('checkout')

describe('pod.machine', () => {
  test('shows conditions every step, even one that the next follows at once', () => {
    const states = new Set<unknown>()
    const busy = new Set<unknown>()
    cluster.fork().runUntil((c) => {
      const snapshot = readCheckout(c)
      states.add(snapshot?.value)
      if (snapshot?.hasTag('busy')) busy.add(snapshot.value)
      return snapshot?.context.charges === 4
    })
    expect([...states]).toEqual(['confirming', 'idle', 'paying'])
    expect([...busy]).toEqual(['paying'])
  })
  test('returns a copy, and rejects a misspelled state', () => {
    Object.assign(readCheckout(cluster)?.context, { charges: 9 })
    expect(readCheckout(cluster)).toMatchObject({ status: 'active', context: { charges: 2 } })
    expect([readCheckout(cluster)?.matches('confirming'), readCheckout(cluster)?.matches('idle')]).toEqual([
      true,
      false,
    ])
    expect(() => readCheckout(cluster)?.matches('payng')).toThrow('Did you mean "paying"?')
  })
  test('is undefined for another machine or pod, and once the program has ended', () => {
    expect([cluster.pod('checkout').machine('cart'), cluster.pod('payments').machine('checkout')]).toEqual([
      undefined,
      undefined,
    ])
    const fork = cluster.fork()
    fork.faults.powerOff(fork.pod('checkout').nodeName ?? '')
    expect(readCheckout(fork)).toBeUndefined()
  })
})

test('the actors of a CommonJS program are observed too', async () => {
  const program = new DrivenProgram(await loadProgram(new URL('libraries/xstate.cjs', import.meta.url))).start().run()
  expect(program.listEffects('actor').map(({ value }) => value)).toEqual(['open', 'shut'])
})

describe('a trace', () => {
  const findCheckout = ({ actors }: RecordedTrace) =>
    actors.findIndex(({ machine }) => machine === 'checkout (program)')

  test("has a program's actors, with their transitions", () => {
    const { activeStates, takenTransitions } = createStatechartRunOverlay(trace, 'checkout')
    const { transitions = [] } = trace.statecharts.get('checkout (program)') ?? {}
    const triggers = takenTransitions?.map((id) => transitions[id]?.trigger)
    expect(activeStates).toEqual(['confirming'])
    expect(triggers).toEqual(expect.arrayContaining(['after 1 s', 'done: charge', 'done: confirm']))
  })
  test('has an actor that was already running, until its pod is gone', () => {
    const fork = cluster.fork()
    const later = recordTrace(fork, () => {
      fork.kubectl.delete('pod/checkout')
      fork.run('35s')
    })
    const actors = later.actors.filter(({ machine }) => machine === 'checkout (program)')
    expect(actors.map(({ stoppedAt }) => stoppedAt < Infinity)).toEqual([true])
    expect(later.steps[actors[0]?.firstStep ?? -1]?.label).toBe('already running')
  })
  test('has no Secret, even encoded in a header, query or body', () => {
    const { context } = getActorState(trace, findCheckout(trace), Infinity)
    expect(context).toEqual({ charges: 2, account: { name: '<redacted>' } })
    const json = JSON.stringify(trace.chunk)
    for (const form of [PASSWORD, btoa(`a${PASSWORD}`)]) expect(json).not.toContain(form)
  })
  test('draws the requests between pods', () => {
    const { messages } = selectSequence(trace, { actors: ['pod'] })
    expect(messages.flatMap((row) => row.folded ?? row).slice(-2)).toMatchObject([
      { from: 'pod/checkout', to: 'pod/payments', label: 'POST /charges' },
      { from: 'pod/payments', to: 'pod/checkout', label: 'HTTP 200' },
    ])
  })
})

describe('a verdict', () => {
  const program = createScriptedProgram('a.js', () => (input) => {
    if (input.type !== 'start') return []
    if (input.args[0] === 'spawn') return [{ type: 'unsupported', call: 'child_process.exec', place: 'a.js:3:1' }]
    return [
      { type: 'output', stream: 'stdout', text: 'one\ntwo\nthree\nfour\n' },
      { type: 'output', stream: 'stderr', text: 'Error: boom\n    at a.js:7:1\n' },
      { type: 'exit', code: 1, crash: { message: 'Error: boom', place: 'a.js:7:1' } },
    ]
  })
  const judgeRun = (argument: string, holds: boolean) =>
    runScenario(
      scenario('program', { nodes: 1, images: [{ image: 'a', program }] }, ({ apply, run, assert }) => {
        apply(
          `{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a, command: [node, a.js, ${argument}]}]}}`,
        )
        run('10s')
        assert(holds)
      }),
    )

  test.each([true, false])('is inconclusive after an unsupported call, if the assertion is %s', (holds) => {
    const { status, inconclusive } = judgeRun('spawn', holds)
    expect(status).toBe('inconclusive')
    expect(inconclusive[0]?.message).toMatch(/Pod\/default\/a .*child_process\.exec at a\.js:3:1.*alias/)
  })
  test('mentions a crash in a failure that is about something else', () => {
    const details = judgeRun('crash', false).failures[0]?.details.join('\n')
    expect(details).toMatch(/Pod default\/a crashed: Error: boom at a\.js:7:1\n.*lines: two \| three \| four$/)
  })
  const judgeJob = (command: string, images = [{ image: 'api', program }]) =>
    runScenario(
      scenario('program', { nodes: 1, images }, ({ apply, run, assert }) => {
        apply(
          `{apiVersion: batch/v1, kind: Job, metadata: {name: a}, spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: api, command: [${command}]}]}}}}`,
        )
        run('8s')
        assert(true)
      }),
    )

  test.each(['prisma, migrate', 'pm2-runtime, a.js'])(
    'is inconclusive if %s runs in place of the program',
    (command) => {
      const reason = `a.js never started, .* Pod/default/a-.* with the command "${command.replaceAll(',', '')}"`
      expect(judgeJob(command).inconclusive).toMatchObject([{ message: expect.stringMatching(reason) }])
    },
  )
  test.for([
    [
      "'locks differ', { code: 'ORRERY_WARNING' }",
      'passed',
      ['A Node.js program in a pod caused a warning: locks differ'],
    ],
    ["'LISTEN', 'Warning', 'ORRERY_NOT_SIMULATED'", 'inconclusive', []],
    ["Object.assign(new Error('LISTEN'), { code: 'ORRERY_NOT_SIMULATED' })", 'inconclusive', []],
    ["'ORRERY_WARNING', { code: 'OTHER' }", 'passed', []],
  ] as const)('after process.emitWarning(%s) in two pods is %s', async ([args, status, messages]) => {
    const images = [{ image: 'db', program: await loadSource(`process.emitWarning(${args}); process.exit()`) }]
    const verdict = runScenario(
      scenario('stand-in', { nodes: 1, images }, ({ cluster: target, run, assert }) => {
        for (const name of ['a', 'b']) target.kubectl(`run ${name} --image=db --restart=Never`)
        run('10s')
        assert(true)
      }),
    )
    expect(verdict).toMatchObject({ status, warnings: messages.map((message) => ({ message })) })
  })
  test.for([
    ['ORRERY_MAY_CAUSE_FAILURE', true, 'passed'],
    ['ORRERY_MAY_CAUSE_FAILURE', false, 'inconclusive'],
    ['ORRERY_WARNING', false, 'failed'],
  ] as const)('after the warning %s and an assertion that is %s is %s', async ([code, holds, status]) => {
    const images = [{ image: 'db', program: await loadSource(`process.emitWarning('slow', { code: '${code}' })`) }]
    const verdict = runScenario(
      scenario('stand-in', { nodes: 1, images }, ({ cluster: target, run, assert }) => {
        target.kubectl('run db --image=db --restart=Never')
        run('10s')
        assert(holds)
      }),
    )
    expect(verdict).toMatchObject({
      status,
      warnings: [{ message: 'A Node.js program in a pod caused a warning: slow' }],
    })
  })
  test('is inconclusive if the image of a program is misspelled', () => {
    expect(judgeJob('node, a.js', [{ image: 'apo', program }])).toMatchObject({
      inconclusive: [{ message: expect.stringMatching(/a\.js never started.*Did you mean api\?/) }],
      warnings: [],
    })
  })
  test('is inconclusive if one of two images with the same program is misspelled', () => {
    const images = ['api', 'apo'].map((image) => ({ image, program }))
    expect(judgeJob('node, a.js', images).inconclusive).toMatchObject([{ property: 'program for apo' }])
  })
  test.each([
    [0, 'passed'],
    [1, 'inconclusive'],
  ])('of a program that misses a file of its image and exits with %i is %s', (code, status) => {
    const reader = createScriptedProgram(`reader-${code}.js`, () => (input, { files }) => {
      files.reportMissing('/etc/ssl/cert.pem')
      return input.type === 'start' ? [{ type: 'exit', code: Number(input.args[0]) }] : []
    })
    expect(judgeJob(`node, reader-${code}.js, "${code}"`, [{ image: 'api', program: reader }]).status).toBe(status)
  })
  test('does not need a program that another has replaced for the same image', () => {
    const images = [program, createScriptedProgram('b.js', () => () => [])].map((each) => ({
      image: 'api',
      program: each,
    }))
    expect(judgeJob('node, a.js', images).status).toBe('passed')
  })
  test('of a model needs the program to start on only one path', async () => {
    const deploy = (target: Cluster) => {
      target.apply('{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: api}]}}')
      target.run('8s')
    }
    const judgeModel = (first: (target: Cluster) => void) =>
      runModel({
        machine: createMachine({
          initial: 'a',
          states: { a: { on: { first: 'b', second: 'c' } }, b: { type: 'final' }, c: { type: 'final' } },
        }),
        setup: () => createCluster({ nodes: 1, images: [{ image: 'api', program }] }),
        events: { first, second: () => {} },
        paths: [[{ type: 'first' }], [{ type: 'second' }]],
        warnings: { 'unseen-step:first': 'off', 'unseen-step:second': 'off' },
        lookAhead: 0,
        states: { '*': (target) => target.node('node-1').ready },
        stableFor: 0,
      })
    expect((await judgeModel(deploy)).status).toBe('passed')
    expect((await judgeModel(() => {})).inconclusive).toMatchObject([{ property: 'program for api' }])
  })
  test('is not reached with a program whose code is not loaded', () => {
    const images = [{ image: 'a', program: { name: 'b.js', hash: 'b', nodeVersion: process.version } }]
    expect(() => createCluster({ images })).toThrow('the program b.js (hash b) is not loaded')
  })
})
