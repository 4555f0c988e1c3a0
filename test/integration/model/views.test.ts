/** A model's run in the live inspector, in reports, in pictures and in `orrery why`. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { runInThisContext } from 'node:vm'
import { gunzipSync } from 'node:zlib'
import { describe, expect, onTestFinished, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { testCommand } from '#cli/commands/test'
import { whyCommand } from '#cli/commands/why'
import { ModelSession } from '#cli/inspector/model-session'
import type { TraceUpdate } from '#cli/inspector/protocol'
import { loadRunInput, recordInput, traceRecordedInput } from '#cli/inspector/run-input'
import { startInspectorServer } from '#cli/inspector/server'
import type { ModelSummary } from '#cli/testing/runs/types'
import type { LoadedModel } from '#cli/testing/test-files/load'
import { roundToMicroseconds } from '#runtime/actor-system/state/network'
import { ClusterTrace, type TraceChunk } from '#runtime/inspection/trace/trace'
import { RunEndedError } from '#runtime/testing/engine/errors'
import { runModel } from '#runtime/testing/model/run-model'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const directory = createTempDirectory()
let fileCount = 0

const MODELS = `import { createCluster } from 'kube-orrery'
import { assign, createMachine } from 'xstate'
const create = (c, kind, fields) => c.apply({ apiVersion: 'v1', kind, metadata: { name: 'web' }, ...fields })
const web = {
  machine: createMachine({ id: 'web', initial: 'absent', states: {
    absent: { on: { start: 'ready', lock: 'locked' } }, ready: { on: { stop: 'absent' } }, locked: {} } }),
  traversal: { events: [{ type: 'lock', word: 'first-hunter2' }, { type: 'lock', word: 'second-hunter2' }] },
  paths: [[{ type: 'lock', word: 'first-hunter2' }], [{ type: 'lock', word: 'second-hunter2' }], [{ type: 'start' }, { type: 'stop' }]],
  setup: async () => createCluster({ nodes: 1 }),
  events: {
    start: async (c) => create(c, 'Pod', { spec: { containers: [{ name: 'web', image: 'nginx' }] } }),
    stop: (c) => void c.kubectl.delete('pod/web'),
    lock: (c, { word }) => create(c, 'Secret', { stringData: { word } }),
  },
  states: { absent: (c) => !c.exists('pods', 'web'), ready: (c) => c.pod('web').ready, locked: (c) => c.exists('secrets', 'web') },
  within: '20s', stableFor: '2s',
}
const broken = { ...web, events: { ...web.events, start: (c) => create(c, 'Pod', { spec: { nodeSelector: { a: 'b' }, containers: [{ name: 'web', image: 'nginx' }] } }) } }
const door = {
  machine: createMachine({ id: 'door', initial: 'shut', states: { shut: { on: { open: 'open' } }, open: { on: { shut: 'shut' } } } }),
  setup: () => ({ state: 'shut' }),
  events: { open: (d) => { d.state = 'open' }, shut: (d) => { d.state = 'shut' } },
  states: { '*': (d, { value }) => d.state === value },
}
`

const calls: string[] = []
const inconclusiveError = new RunEndedError('inconclusive', {
  kind: 'coverage',
  property: 'script',
  message: 'unknown',
})
Object.assign(globalThis, { modelCalls: calls, inconclusiveError })
const LOGGED_DOOR = `{ ...door,
  setup: () => (modelCalls.push('setup'), door.setup()),
  teardown: async () => modelCalls.push('teardown'),
  events: Object.fromEntries(['open', 'shut'].map((name) => [name, (d) => { d.state = name; modelCalls.push(name) }])) }`

function write(exported: string): string {
  const file = join(directory, `model-${fileCount++}.mjs`)
  writeFileSync(file, `${MODELS}export default ${exported}`)
  return file
}

const load = async (file: string) => (await loadRunInput([file], {}, {})).test as LoadedModel
const take = (name: string, sample = 0) => ({ type: 'take-event', name, sample })
const listSteps = ({ modelSteps }: Pick<TraceChunk, 'modelSteps'>) =>
  modelSteps.map(({ event, state, status }) => `${event}: ${state} ${status}`)
const listStatuses = ({ paths }: ModelSummary) => paths?.map(({ status }) => status)

async function open(exported: string) {
  const loaded = await load(write(exported))
  const session = await ModelSession.start(loaded)
  onTestFinished(() => session.close())
  const send = async (...commands: readonly unknown[]) => {
    for (const command of commands) await session.execute(command)
    const { chunks, model } = session.readUpdate(0)
    return {
      ...(model as ModelSummary),
      trace: chunks.reduce((trace, chunk) => trace.append(chunk), new ClusterTrace()),
    }
  }
  return { send, session, model: loaded.model }
}

describe('the live inspector', () => {
  test('takes events, goes back, and takes another', async () => {
    const { send } = await open(
      "{ ...web, always: { few: (c) => c.get('pods', { namespace: 'default' }).length < 2 } }",
    )
    const first = await send(take('start'))
    expect(first.tracedPath).toBeUndefined()
    const { trace, statechart, ...summary } = await send(take('stop'))
    expect(listSteps(trace)).toEqual(['setup: absent passed', 'start: ready passed', 'stop: absent passed'])
    expect(summary.tracedPath).toBe(2)
    const [, start = expect.unreachable(), stop = expect.unreachable()] = trace.modelSteps
    expect(stop.transitions.map((id) => statechart.transitions[id]?.source)).toEqual(['ready'])
    expect(first.enabledEvents).toEqual([{ name: 'stop', sample: 0, label: 'stop', transitions: stop.transitions }])
    expect([start, stop].map(({ step }) => trace.listObjects('pods/default', step).length)).toEqual([0, 1])
    expect(start.reachedAtMs).toBeGreaterThan(start.startMs)
    expect(start.reachedAtMs).toBeLessThanOrEqual(roundToMicroseconds(stop.startMs - 2_000))
    expect(first.trace.steps.at(-1)?.atMs).toBeLessThanOrEqual(stop.startMs)

    const other = await send({ type: 'go-back', index: 0 }, take('lock', 1))
    expect(listSteps(other.trace)).toEqual(['setup: absent passed', 'lock {"word":"<redacted>"}: locked passed'])
    expect(other.pathStatus).toBe('passed')
    expect(other.overlay.coveredStates).toEqual(['absent', 'ready', 'locked'])
    expect(other.trace.objects.has('pods/default/web')).toBe(false)
    expect(JSON.stringify(other)).not.toContain('second-hunter2')
  })

  test('each step has the fields of the context that it has changed', async () => {
    const { send } =
      await open(`{ ...door, machine: createMachine({ ...door.machine.config, context: { id: 7, used: false },
      states: { shut: { on: { open: 'open' } }, open: { entry: assign({ used: true }), on: { shut: 'shut' } } } }) }`)
    const { trace } = await send(take('open'), take('shut'))
    expect(trace.modelSteps.map(({ context }) => context)).toEqual([{ id: 7, used: false }, { used: true }, {}])
  })

  test('a click continues the system, and a branch or the end tears it down', async () => {
    const { send, session } = await open(LOGGED_DOOR)
    await send(take('open'), take('shut'), take('open'), { type: 'go-back', index: 1 })
    expect(calls.splice(0)).toEqual(['setup', 'open', 'shut', 'open'])
    await send(take('shut'))
    expect(calls.splice(0)).toEqual(['teardown', 'setup', 'open', 'shut'])
    await send({ type: 'end-path' })
    expect(calls.splice(0)).toEqual(['teardown'])
    await send(take('open'))
    await session.close()
    expect(calls.splice(0)).toEqual(['setup', 'open', 'shut', 'open', 'teardown'])
  })

  test.each([
    ['a mistake', '() => misspelled', 0, 'misspelled'],
    ['a timeout', '() => new Promise(() => {})', 1, 'did not finish'],
  ])('tears the system down after %s', async (_, action, realTimeout, message) => {
    const { send } = await open(
      `{ ...${LOGGED_DOOR}, events: { open: ${action}, shut() {} }, realTimeout: ${realTimeout} }`,
    )
    await expect(send(take('open'))).rejects.toThrow(message)
    expect(calls.splice(0)).toEqual(['setup', 'teardown'])
  })

  test.each([
    ['passes', "d.state = 'open'"],
    ['fails', ''],
  ])('a step that %s after its timeout leads to no action and no verdict', async (_, effect) => {
    const { send } = await open(`{ ...${LOGGED_DOOR}, realTimeout: 1, paths: [[{ type: 'open' }, { type: 'shut' }]],
      events: { shut: () => modelCalls.push('shut'),
        async open(d) { await new Promise((resolve) => { globalThis.wakeModel = resolve }); ${effect} } } }`)
    await expect(send({ type: 'run-path', index: 0 })).rejects.toThrow('did not finish')
    calls.length = 0
    runInThisContext('wakeModel()')
    await nextTurn()
    const lateCalls = [...calls]
    const statuses = listStatuses(await send({ type: 'end-path' }))
    calls.length = 0
    expect([lateCalls, statuses]).toEqual([[], [undefined]])
  })

  test('a path is inconclusive if one of its runs with faults is', async () => {
    const { send } = await open(`{ ...web, faults: ['delay'], seeds: 1, budget: 0, lookAhead: 0,
      events: { ...web.events, lock(c, event) { web.events.lock(c, event); if (web.hasRun) throw inconclusiveError; web.hasRun = true } } }`)
    const summary = await send({ type: 'run-path', index: 0 })
    expect([listStatuses(summary)?.[0], summary.pathStatus]).toEqual(['inconclusive', 'inconclusive'])
  })

  test('offers no event after an overlapping command was refused', async () => {
    const { send } = await open(`{ ...web, overlap: true, lookAhead: 0, paths: [[{ type: 'start' }, { type: 'stop' }]],
      events: { ...web.events, stop: (c) => void c.kubectl('delete pod/missing') } }`)
    const { trace, failure, enabledEvents } = await send({ type: 'run-path', index: 1 })
    expect([trace.modelSteps.at(-1)?.event, failure, enabledEvents]).toEqual(['stop (at once)', undefined, []])
  })

  test('closing does not wait for a step that hangs', async () => {
    const { send, session } = await open(
      `{ ...${LOGGED_DOOR}, events: { open: () => new Promise(() => {}), shut() {} } }`,
    )
    const opening = send(take('open')).catch(String)
    await nextTurn()
    await session.close()
    expect(await opening).toContain('stopped')
    expect(calls.splice(0)).toEqual(['setup', 'teardown'])
  })

  test('clicks give the trace of the planned path, including its setup', async () => {
    const { send } = await open(
      "{ ...web, setup() { const c = createCluster({ nodes: 1 }); create(c, 'ConfigMap'); return c } }",
    )
    const clicked = (await send(take('start'), take('stop'))).trace
    const planned = (await send({ type: 'run-path', index: 2 })).trace
    expect(clicked.steps).toEqual(planned.steps.slice(0, -1))
    expect(clicked.modelSteps).toEqual(planned.modelSteps)
    expect(clicked.objects).toEqual(planned.objects)
    expect((await send({ type: 'go-back', index: 1 })).trace.modelSteps).toHaveLength(2)
  })

  test('a path that is ended gets the verdict of the test, from its look-ahead', async () => {
    const { send, model } = await open(`{ ...web, paths: [[{ type: 'start' }]],
      events: { ...web.events, start: (c) => create(c, 'Pod', { spec: { activeDeadlineSeconds: 90, containers: [{ name: 'web', image: 'nginx' }] } }) },
      always: { alive: (c) => c.get('pods', { namespace: 'default' }).every((pod) => pod.status.phase !== 'Failed') } }`)
    const clicked = await send(take('start'))
    expect([clicked.pathStatus, listStatuses(clicked)]).toEqual(['open', [undefined]])
    const { pathStatus, failure, trace } = await send({ type: 'end-path' })
    expect([pathStatus, trace.modelSteps.at(-1)?.status]).toEqual(['failed', 'failed'])
    expect(failure?.join()).toContain((await runModel(model)).failures[0]?.message)
  })

  test('"Run all" reports its progress, judges the model, and shows the path that fails', async () => {
    const { send } = await open('broken')
    const running = send({ type: 'run-all' })
    // Unlike a turn of the event loop, this cannot lose a race with the timer before the first path.
    await new Promise((resolve) => process.nextTick(resolve))
    expect((await send()).runOfAll).toEqual({ finishedPaths: 0 })
    const summary = await running
    expect(listStatuses(summary)).toEqual(['passed', 'passed', 'failed'])
    expect(summary).toMatchObject({ tracedPath: 2, runOfAll: { finishedPaths: 3, status: 'failed' } })
  })

  test('"Run all" shows a failing walk, from whose steps the user can go on', async () => {
    const { send } = await open(
      `{ ...door, events: { ...door.events, shut: (d) => { d.state = d.state === 'open' ? 'shut' : 'open' } } }`,
    )
    const { trace, runOfAll, failure } = await send({ type: 'run-all' })
    expect([runOfAll?.status, listSteps(trace)]).toEqual(['failed', ['setup: shut passed', 'shut: shut failed']])
    expect(failure?.join()).toContain('the condition for "*" is not true')
    const other = await send({ type: 'go-back', index: 0 }, take('open'))
    expect(listSteps(other.trace)).toEqual(['setup: shut passed', 'open: open passed'])
  })

  test('"Run all" shows a failing path that sends an event mid-timer', async () => {
    const session = (reenter: boolean) => `createMachine({ id: 'm', initial: 'out', states: {
      out: { on: { login: 'in' } }, in: { after: { 60000: 'out' }, on: { use: { target: 'in', reenter: ${reenter} } } } } })`
    const { send } = await open(`{ machine: ${session(true)}, stableFor: '2s', within: '20s', lookAhead: 0,
      setup() { const c = createCluster({ nodes: 0 }); c.spawn(${session(false)}); return c },
      events: { login: (c, event) => c.actor('m').send(event), use: (c, event) => c.actor('m').send(event) },
      states: { '*': (c, { value }) => c.actor('m').getSnapshot().matches(value) } }`)
    const { trace } = await send({ type: 'run-all' })
    expect(listSteps(trace).slice(2)).toEqual(['use (mid-timer): in passed', 'xstate.after.60000.m.in: out failed'])
  })

  test('a click on a timer calls advance', async () => {
    const { send } = await open(`{ setup: () => ({ ms: 0 }), advance: (s, ms) => { s.ms += ms }, events: {},
      machine: createMachine({ id: 'm', initial: 'a', states: { a: { after: { 30: 'b' } }, b: {} } }),
      states: { a: (s) => s.ms < 30, b: (s) => s.ms === 30 } }`)
    const { trace } = await send(take('xstate.after.30.m.a'))
    expect(listSteps(trace)).toEqual(['setup: a passed', 'xstate.after.30.m.a: b passed'])
  })

  test('shows the cause of a mismatch, and offers no event after it', async () => {
    const { trace, failure, enabledEvents } = await (await open('broken')).send({ type: 'run-path', index: 2 })
    expect(listSteps(trace)).toEqual(['setup: absent passed', 'start: ready failed'])
    expect(trace.modelSteps[1]?.reachedAtMs).toBeUndefined()
    expect(failure?.join('\n')).toMatch(/eventually: ready.*node affinity\/selector/s)
    expect(enabledEvents).toEqual([])
  })

  test('a timer takes effect when its target is reached, and its copied path passes', async () => {
    const { send, model } = await open(`{ ...web, traversal: {}, paths: 'transitions',
      machine: createMachine({ id: 'web', initial: 'absent', states: { absent: { on: { start: 'ready' } }, ready: { after: { 30000: 'done' } }, done: {} } }),
      events: { start: (c) => create(c, 'Pod', { spec: { activeDeadlineSeconds: 30, containers: [{ name: 'web', image: 'nginx' }] } }) },
      states: { absent: web.states.absent, ready: web.states.ready, done: (c) => !c.pod('web').ready } }`)
    const { trace, pathSource = '' } = await send(take('start'), take('xstate.after.30000.web.ready'))
    const [, start, timer] = trace.modelSteps
    expect(timer).toMatchObject({ status: 'passed', startMs: timer?.reachedAtMs })
    expect(Number(timer?.startMs) - Number(start?.startMs)).toBeGreaterThan(29_000)
    expect((await runModel({ ...model, paths: runInThisContext(pathSource) })).status).toBe('passed')
  })

  test('takes a payload that has cycles, or a Secret without metadata', async () => {
    const event = "{ type: 'open', child: createMachine({}), secret: { kind: 'Secret', metadata: null } }"
    const { send } = await open(`{ ...door, traversal: { events: [${event}] } }`)
    expect((await send(take('open'))).trace.modelSteps.at(-1)).toMatchObject({ state: 'open', status: 'passed' })
  })

  test('a copied path has a placeholder for a function or a class instance', async () => {
    const { send } = await open(
      `{ ...door, traversal: { events: [{ type: 'open', a: () => 1, b: new (class {})() }] } }`,
    )
    expect((await send(take('open'))).pathSource).toMatch(/a: REPLACE_ME .*function.*b: REPLACE_ME .*class instance/)
  })

  test('a copied path has its payloads', async () => {
    const event = `{ type: 'open', 'a-b': [1n, NaN, undefined, "it's\\n"], at: new Date(5), by: new Map([[/a/, new Set([{}])]]) }`
    const { send, model } = await open(`{ ...door, traversal: { events: [${event}] } }`)
    const paths = runInThisContext((await send(take('open'))).pathSource ?? '')
    expect(paths).toEqual(runInThisContext(`[[${event}]]`))
    expect((await runModel({ ...model, paths })).status).toBe('passed')
  })

  test.each([
    ["paths: 'random', count: 1, length: 1, seed: 2", ' /* Remove these options: count, length, seed. */'],
    ["paths: [[{ type: 'open' }]]", ''],
    ["paths: 'shortest'", ''],
  ])('offers the events that no path takes with %s', async (options, comment) => {
    const { pathSource } = await (await open(`{ ...door, ${options} }`)).send(take('open'), take('shut'))
    expect(pathSource).toBe(`[[{ type: 'open' }, { type: 'shut' }]]${comment}`)
  })

  test.each(['events: {}', 'states: { shut: () => true }'])(
    'offers no event that cannot be tested with %s',
    async (option) => {
      const { send } = await open(`{ ...door, paths: [[]], ${option} }`)
      expect((await send()).enabledEvents).toEqual([])
    },
  )

  test('keeps its run after an invalid command, a concurrent one, or a mistake in the model', async () => {
    const { send } = await open('{ ...door, events: { ...door.events, shut: () => misspelled } }')
    const opening = send(take('open'))
    await expect(send(take('open'))).rejects.toThrow('still running')
    await opening
    for (const [command, message] of [
      [null, 'command'],
      [{ ...take('shut'), payload: 1 }, 'payload'],
      [take('open'), 'not enabled'],
      [take('shut', 1), 'not enabled'],
      [{ type: 'go-back', index: -1 }, 'index'],
      [{ type: 'go-back', index: 2 }, 'no step 2'],
      [{ type: 'run-path', index: 2 }, 'no path 2'],
      [take('shut'), 'misspelled is not defined'],
    ] as const)
      await expect(send(command)).rejects.toThrow(message)
    expect(listSteps((await send({ type: 'go-back', index: 1 })).trace)).toEqual([
      'setup: shut passed',
      'open: open passed',
    ])
  })

  test('answers a command when it has run, and sends each trace once', async () => {
    const { url, close } = await startInspectorServer('', 0, (await open('door')).session)
    onTestFinished(close)
    const headers = { authorization: `Bearer ${new URL(url).searchParams.get('token')}` }
    const read = async (cursor = 0) =>
      (await (await fetch(new URL(`/trace?cursor=${cursor}`, url), { headers })).json()) as TraceUpdate
    const post = async () =>
      (await fetch(new URL('/command', url), { method: 'POST', headers, body: JSON.stringify(take('open')) })).status
    const { cursor } = await read()
    expect((await read(cursor)).chunks).toEqual([])
    expect([await post(), await post()]).toEqual([200, 400])
    expect((await read(cursor)).chunks).toMatchObject([{ modelSteps: [{ states: ['open'] }] }, { steps: [] }])
  })
})

describe('--report', () => {
  async function report(exported: string) {
    const file = write(exported)
    await runCliCommand(testCommand(), file, '--report', `${file}.html`)
    const page = readFileSync(`${file}.html`, 'utf8')
    const config = /data-config="(.*?)"/.exec(page)?.[1]?.replaceAll('&quot;', '"') ?? ''
    const payload = gunzipSync(Buffer.from(/application\/gzip">(.*?)</.exec(page)?.[1] ?? '', 'base64')).toString()
    expect(config + payload).not.toContain('hunter2')
    return { ...(JSON.parse(config).model as ModelSummary), steps: listSteps(JSON.parse(payload.split('\n')[0] ?? '')) }
  }

  test.each([
    ['web', ['passed', 'passed', 'passed'], 2, 'stop: absent passed'],
    ['broken', ['passed', 'passed', 'failed'], 2, 'start: ready failed'],
    ['door', ['passed', 'passed'], 0, 'shut: shut passed'],
  ])('of %s has every verdict and one trace', async (model, statuses, tracedPath, lastStep) => {
    const summary = await report(model)
    expect(listStatuses(summary)).toEqual(statuses)
    expect(summary.tracedPath).toBe(tracedPath)
    expect(summary.overlay.coveredStates).toContain(model === 'door' ? 'open' : 'locked')
    expect(summary.overlay.failedStates).toEqual(model === 'broken' ? ['ready'] : undefined)
    expect(summary.steps.at(-1)).toBe(lastStep)
  })

  test('omits the text of a payload that has not run, and a Secret that no cluster has seen', async () => {
    const { paths } = await report(`{ ...door, events: { open() {}, shut() {} }, paths: [[
      { type: 'open', with: { kind: 'Secret', stringData: { a: 'third-hunter2' } } }, { type: 'shut', word: 'fourth-hunter2' }]] }`)
    expect(paths?.[0]?.events[1]).toBe('shut {…}')
  })
})

describe('draw and why', () => {
  test('prefer a failing path to the longest', async () => {
    const file = write('{ ...web, states: { ...web.states, locked: () => false } }')
    const { out, err } = await runCliCommand(drawCommand(), file, '--sequence', '--format=mermaid')
    expect(out).toMatch(/setup → absent.*lock .* → locked \(failed\).*Secret/s)
    expect(err).toContain('the model "web" failed')
  })

  test('prefer an inconclusive path to the longest', async () => {
    const file = write('{ ...web, events: { ...web.events, lock() { throw inconclusiveError } } }')
    const { err } = await runCliCommand(drawCommand(), file, '--timeline', '--format=json')
    expect(err).toContain('Showing the path: lock')
  })

  test('the timeline has the states of the longest path', async () => {
    const { out, err } = await runCliCommand(drawCommand(), write('web'), '--timeline', '--format=json')
    expect(err).toContain('start → stop')
    expect(JSON.stringify(JSON.parse(out).sections[0])).toMatch(/"absent".*"ready".*"absent"/)
  })

  test('take the events of --path', async () => {
    const file = write('web')
    const lifecycle = await runCliCommand(
      drawCommand(),
      `${file}#web`,
      '--lifecycle=pods',
      '--path=start',
      '--format=mermaid',
    )
    expect(lifecycle.out).toMatch(/ready/i)
    expect(lifecycle.out).not.toMatch(/terminating/i)
    expect((await runCliCommand(whyCommand(), 'secret/web', file, '--path=lock#2')).out).toContain('Secret default/web')
  })

  test('show the run with faults that fails', async () => {
    const file = write(`{ ...web, paths: [[{ type: 'lock', word: 'a' }]], faults: ['crash'], seeds: 2, every: '5s',
      always: { calm: (c) => !c.recording.operations.some(({ operation }) => /crash|fault/i.test(operation.op)) }, lookAhead: 0 }`)
    const trace = await traceRecordedInput(await recordInput([file], {}))
    expect(trace.modelSteps.at(-1)?.status).toBe('failed')
    expect(trace.model?.paths).toMatchObject([{ status: 'failed' }])
  })

  test.each([
    ['web', '--path=stop', /"stop", cannot follow in "absent"; choose from start, lock#1 .*lock#2/],
    ['web', '--nodes=2', /creates its own cluster/],
    ['{ ...door, setup: () => new Promise(() => {}), realTimeout: 1 }', '--path=open', /did not finish within 2 ms/],
    ['door', '--path=open', /no simulated cluster/],
    ["{ name: 's', options: {}, body() {} }", '--path=open', /needs a file with a model/],
  ])('refuse %s with %s', async (model, flag, message) => {
    expect((await runCliCommand(drawCommand(), write(model), '--timeline', flag)).err).toMatch(message)
  })

  test('choose among the tests of a file', async () => {
    const file = write("[web, door, { name: 's', options: {}, body() {} }]")
    expect((await load(file)).name).toBe('s')
    expect((await load(`${file}#door`)).name).toBe('door')
    expect((await loadRunInput([file], {}, { path: [] })).test?.name).toBe('web')
    await expect(load(`${file}#gate`)).rejects.toThrow('choose from "s", "web", "door"')
  })
})
