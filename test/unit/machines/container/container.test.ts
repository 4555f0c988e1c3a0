import { describe, expect, test } from 'vitest'
import { containerMachine } from '#machines/container/container'
import { findActorStep } from '#machines/container/node-process/observation'
import type { ContainerConfig, CriResponse, ExecResult, ProbeResponse } from '#protocol/cri'
import type { ContainerInput, ImageProfile } from '#protocol/workload'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { createTestPacket, getPacketOutcome } from '#test/support/packets'
import { createScriptedProgram } from '#test/support/scripted-program'

const at = 1_000_000
const runtime = 'containerd/node-1'
const self = 'container/node-1/c1'

const config = (overrides: Partial<ContainerConfig> = {}): ContainerConfig => ({
  metadata: { name: 'c', attempt: 0 },
  image: 'app:1',
  envs: [{ key: 'COLOR', value: 'red' }],
  mounts: [],
  ports: [],
  resources: {},
  labels: {},
  annotations: {},
  terminationMessagePath: '/dev/termination-log',
  ...overrides,
})
const input = (
  overrides: Partial<ContainerConfig> = {},
  behaviours: readonly ImageProfile[] = [],
  image = 'docker.io/library/app:1',
): ContainerInput => ({
  runtime,
  id: 'c1',
  podUid: 'u1',
  hostname: 'web-0',
  config: config(overrides),
  image,
  behaviours: [...behaviours, { image: 'app', readyAfterMs: 0 }],
  volumes: {},
})
const createContainer = (...args: Parameters<typeof input>) =>
  startMachine(containerMachine, input(...args), self, { at })
const startContainer = (...args: Parameters<typeof input>) =>
  createContainer(...args)
    .on({ type: 'container.start' })
    .after('start delay')
const runScript = (script: string, overrides: Partial<ContainerConfig> = {}) =>
  startContainer({ command: ['sh', '-c', script], ...overrides }, [], 'docker.io/library/busybox:1.36')
const probe = { type: 'probe.request', kind: 'http', port: 80, path: '/' }
const fromKubelet = { from: 'kubelet/node-1', call: 7 }
const stop = (graceMs = 30_000) => ({ type: 'container.stop', graceMs })

describe('a container with the default behaviour', () => {
  test('keeps running and reports its start', () => {
    const actor = startContainer()
    expect(actor.state).toBe('running.serving')
    expect(actor.effectsOfType('send')).toEqual([
      { do: 'send', to: runtime, event: { type: 'container.started', id: 'c1', at } },
    ])
  })
  test('needs a short start-up', () => {
    expect(startContainer({}, [], 'example.com/other:1').state).toBe('running.warmingUp')
  })
  test('passes every kind of probe', () => {
    expect(startContainer().on(probe, fromKubelet).effectsOfType('respond')[0]?.event).toMatchObject({
      statusCode: 200,
    })
    expect(
      startContainer()
        .on({ ...probe, kind: 'tcp' }, fromKubelet)
        .effectsOfType('respond')[0]?.event,
    ).toEqual({ type: 'probe.response', steadyForMs: Infinity })
    expect(
      startContainer()
        .on({ ...probe, kind: 'grpc' }, fromKubelet)
        .effectsOfType('respond')[0]?.event,
    ).toMatchObject({ serving: 'SERVING' })
    expect(
      startContainer()
        .on({ type: 'container.execute', command: ['pg_isready'], timeoutMs: 1_000 }, fromKubelet)
        .effectsOfType('respond')[0]?.event,
    ).toMatchObject({ reply: { exitCode: 0 } })
  })
  test('responds to HTTP requests', () => {
    const actor = startContainer().on({ type: 'http.request', port: 80, path: '/' }, fromKubelet)
    expect(actor.effectsOfType('respond')[0]?.event).toEqual({
      type: 'http.response',
      status: 200,
      body: 'The body of this response is not simulated.\n',
    })
  })
  test('keeps serving after SIGTERM and then exits with code 0', () => {
    const actor = startContainer().on(stop())
    expect(actor.state).toBe('stopping.shuttingDown')
    expect(actor.on(probe, fromKubelet).effectsOfType('respond')[0]?.event).toMatchObject({ statusCode: 200 })
    expect(actor.on({ type: 'http.request', port: 80, path: '/' }, fromKubelet).effectsOfType('respond')).toHaveLength(
      1,
    )
    const exited = actor.after('shutdown time', { at: at + 10 })
    expect(exited.state).toBe('exited')
    expect(exited.effectsOfType('send')[0]?.event).toMatchObject({
      exitCode: 0,
      reason: 'Completed',
      startedAt: at,
      finishedAt: at + 10,
    })
  })
  test('is killed immediately when the grace period is zero', () => {
    expect(startContainer().on(stop(0)).context.exit).toMatchObject({ exitCode: 137, reason: 'Error' })
    expect(startContainer().on(stop()).on(stop(0)).context.exit).toMatchObject({ exitCode: 137 })
  })
})

describe('a container with a configured behaviour', () => {
  test('refuses connections until it is ready', () => {
    const actor = startContainer({}, [{ image: 'app:*', readyAfterMs: 5_000 }])
    expect(actor.state).toBe('running.warmingUp')
    expect(actor.on(probe, fromKubelet).effectsOfType('respond')[0]?.event).toEqual({
      type: 'probe.response',
      error: 'connection refused',
    })
    expect(
      actor
        .after('time until ready', { at: at + 5_000 })
        .on(probe, fromKubelet)
        .effectsOfType('respond')[0]?.event,
    ).toMatchObject({ statusCode: 200 })
  })
  test('exits at the configured time with the configured code', () => {
    const actor = startContainer({ annotations: { 'orrery.dev/behaviour': 'exitAfter: 3s; exitCode: 2' } })
    expect(actor.effectsOfType('setTimer')[0]).toMatchObject({ afterMs: 3_000 })
    expect(actor.on({ type: 'program.exited' }).context.exit).toMatchObject({ exitCode: 2, reason: 'Error' })
    expect(actor.on(stop()).on({ type: 'program.exited' }).context.exit).toMatchObject({ exitCode: 2 })
  })
  test('fails, hangs or refuses connections according to its health timeline', () => {
    const health = [
      { afterMs: 10, is: 'failing' },
      { afterMs: 20, is: 'unresponsive' },
      { afterMs: 30, is: 'connection-refused' },
    ] as const
    const actor = startContainer({}, [{ image: '*', health }])
    const probeAt = (ms: number, event = probe) =>
      actor.on(event, { ...fromKubelet, at: at + ms }).effectsOfType('respond')[0]?.event
    expect(probeAt(10)).toMatchObject({ statusCode: 500 })
    expect(probeAt(10, { ...probe, kind: 'grpc' })).toMatchObject({ serving: 'NOT_SERVING' })
    expect(probeAt(20)).toBeUndefined()
    expect(probeAt(20, { ...probe, kind: 'tcp' })).toBeDefined()
    expect(probeAt(30)).toMatchObject({ error: 'connection refused' })
  })
  test('ignores SIGTERM and is killed at the end of its grace period', () => {
    const actor = startContainer({ annotations: { 'orrery.dev/behaviour.c': 'ignoresTerm: true' } }).on(stop())
    expect(actor.state).toBe('stopping.ignoringSigterm')
    expect(actor.after('grace period').context.exit).toMatchObject({ exitCode: 137, reason: 'Error' })
  })
  test.each([{ type: 'container.cancelStop' }, { type: 'peer.lost', reason: 'crashed' }])(
    'is not killed after $type, until another grace period ends',
    (event) => {
      const stopping = startContainer({}, [{ image: '*', onTerm: 'ignored' }]).on(stop())
      const spared = stopping.on({ ...event, address: stopping.context.runtime }).after('grace period')
      expect(spared.state).toBe('stopping.ignoringSigterm')
      expect(spared.on(stop()).after('grace period').context.exit?.exitCode).toBe(137)
    },
  )
  test('restarts the grace period on a second stop request', () => {
    const actor = startContainer({}, [{ image: '*', onTerm: 'ignored' }])
      .on(stop())
      .on(stop(2_000))
    expect(actor.context.graceMs).toBe(2_000)
    expect(actor.effectsOfType('setTimer').map(({ afterMs }) => afterMs)).toContain(2_000)
  })
})

describe('a container with a script', () => {
  test('runs the script and reports its exit status', () => {
    const actor = runScript('echo hi; sleep 2; echo bye > /dev/termination-log; exit 3')
    expect(actor.state).toBe('running.runningScript')
    expect(actor.effectsOfType('setTimer')[0]).toMatchObject({ key: 'script', afterMs: 2_000 })
    const exited = actor.on({ type: 'script.due' }, { at: at + 2_000 })
    expect(exited.state).toBe('exited')
    expect(exited.effectsOfType('send').at(-1)?.event).toMatchObject({
      exitCode: 3,
      reason: 'Error',
      terminationMessage: 'bye\n',
      log: [{ at, stream: 'stdout', text: 'hi\n' }],
    })
  })
  test('reports its start even if the script exits immediately', () => {
    const actor = runScript('true')
    expect(actor.effectsOfType('send').map(({ event }) => event.type)).toEqual([
      'container.started',
      'container.exited',
    ])
  })
  test('runs its TERM trap on SIGTERM', () => {
    const actor = runScript('trap "sleep 1; exit 0" TERM; sleep 3600 & wait').on(stop())
    expect(actor.state).toBe('stopping.scriptHandlingSigterm')
    expect(actor.on({ type: 'script.due' }, { at: at + 1_000 }).context.exit).toMatchObject({
      exitCode: 0,
      reason: 'Completed',
    })
  })
  test('sets no timer in an idle loop and fast-forwards on the next event', () => {
    const actor = runScript('trap "" TERM; while true; do sleep 1; done')
      .on({ type: 'script.due' }, { at: at + 1_000 })
      .on({ type: 'script.due' }, { at: at + 2_000 })
    expect(actor.context.idleLoopMs).toBe(1_000)
    expect(actor.effectsOfType('setTimer')).toEqual([])
    const later = actor.on(
      { type: 'container.execute', command: ['touch', '/x'], timeoutMs: 0 },
      { ...fromKubelet, at: at + 7_500 },
    )
    expect(later.effectsOfType('setTimer')[0]).toMatchObject({ key: 'script', afterMs: 500 })
  })
  test('does not take a loop that reads the clock for idle', () => {
    const actor = runScript('until [ $(date +%s) -gt 9999999999 ]; do sleep 1; done')
      .on({ type: 'script.due' }, { at: at + 1_000 })
      .on({ type: 'script.due' }, { at: at + 2_000 })
    expect(actor.effectsOfType('setTimer')).toMatchObject([{ key: 'script', afterMs: 1_000 }])
  })
  test('reports OOMKilled when a process runs out of memory', () => {
    const actor = runScript('tail /dev/zero; exit 0').on({ type: 'script.due' }, { at: at + 300 })
    expect(actor.context.exit).toMatchObject({ exitCode: 0, reason: 'OOMKilled' })
  })
  test('fails with StartError when the command is not in the image', () => {
    const actor = startContainer({ command: ['/no/such/binary'] }, [], 'docker.io/library/busybox:1.36')
    expect(actor.effectsOfType('send')[0]?.event).toMatchObject({
      exitCode: 128,
      reason: 'StartError',
      startedAt: 0,
      message:
        'failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: exec: "/no/such/binary": stat /no/such/binary: no such file or directory: unknown',
    })
  })
  test('serves only the ports that the script listens on', () => {
    const actor = runScript('httpd -p 80 -h /; sleep 100')
    expect(actor.on(probe, fromKubelet).effectsOfType('respond')[0]?.event).toMatchObject({ statusCode: 404 })
    expect(actor.on({ ...probe, kind: 'grpc' }, fromKubelet).effectsOfType('respond')[0]?.event).toMatchObject({
      serving: 'SERVING',
    })
    expect(runScript('nc -l -p 80').on(probe, fromKubelet).effectsOfType('respond')[0]?.event).toMatchObject({
      error: 'EOF',
    })
    expect(
      runScript('sleep 1').on({ type: 'http.request', port: 80, path: '/' }, fromKubelet).effectsOfType('respond')[0]
        ?.event,
    ).toMatchObject({ status: 0 })
    expect(
      runScript('nc -l -p 80 -e sleep 9')
        .on({ type: 'http.request', port: 80, path: '/' }, fromKubelet)
        .effectsOfType('respond'),
    ).toEqual([])
  })
})

describe('exec', () => {
  const exec = (command: readonly string[], timeoutMs = 1_000) => ({ type: 'container.execute', command, timeoutMs })
  test('sees the files and environment of the container', () => {
    const actor = runScript('touch /ok; sleep 100').on(exec(['sh', '-c', 'ls /; echo $COLOR']), fromKubelet)
    expect(actor.effectsOfType('respond')[0]).toMatchObject({
      to: 'kubelet/node-1',
      call: 7,
      event: { reply: { exitCode: 0, stdout: expect.stringMatching(/^bin\n[^]*\nok\n[^]*\nvar\nred\n$/) } },
    })
  })
  test('fails with DeadlineExceeded after its timeout', () => {
    const actor = startContainer().on(exec(['sleep', '10']), fromKubelet)
    const expired = { type: 'exec.expired', pid: 2, timeoutMs: 1_000 }
    expect(actor.effectsOfType('setTimer')).toContainEqual(expect.objectContaining({ key: 'exec 2', afterMs: 1_000 }))
    expect(actor.on(expired).effectsOfType('respond')[0]?.event).toMatchObject({ code: 'DeadlineExceeded' })
    expect(actor.on(expired).on(expired).effectsOfType('respond')).toEqual([])
    expect(actor.on(stop()).on(expired).effectsOfType('respond')).toHaveLength(1)
  })
  test('reads stdin, and runs terminal input line by line', () => {
    const getExecResult = (actor: ReturnType<typeof startContainer>) =>
      (actor.effectsOfType('respond')[0]?.event as CriResponse | undefined)?.reply as ExecResult | undefined
    expect(getExecResult(startContainer().on({ ...exec(['cat']), stdin: 'hello' }, fromKubelet))?.stdout).toBe('hello')
    const opened = startContainer().on({ ...exec(['sh'], 0), tty: true }, fromKubelet)
    const { waitingShellPid: pid, stdout } = getExecResult(opened) as ExecResult
    expect(stdout).toBe('/ # ')
    const terminalInput = (text: string | undefined) => ({ type: 'container.input', pid, text })
    expect(getExecResult(opened.on(terminalInput('echo $COLOR\n'), fromKubelet))).toMatchObject({
      stdout: 'red\n/ # ',
      waitingShellPid: pid,
    })
    const asleep = opened.on(terminalInput('sleep 10\n'), fromKubelet)
    expect(getExecResult(asleep)).toBeUndefined()
    expect(
      asleep.on({ ...terminalInput(undefined), interrupts: true }, fromKubelet).effectsOfType('respond'),
    ).toHaveLength(2)
    const closed = opened.on(terminalInput(undefined), fromKubelet)
    expect(getExecResult(closed)).toEqual({ exitCode: 0, stdout: '', stderr: '' })
    expect(closed.on(terminalInput('ls\n'), fromKubelet).effectsOfType('respond')[0]?.event).toMatchObject({
      code: 'NotFound',
    })
    expect(opened.on(stop()).on(terminalInput('ls\n'), fromKubelet).effectsOfType('respond')).toHaveLength(1)
    expect(createContainer().on(terminalInput('ls\n'), fromKubelet).effectsOfType('respond')[0]?.event).toMatchObject({
      type: 'cri.failed',
    })
  })
  test('attaches to an interactive main process, whose output goes to the log', () => {
    const shell = startContainer({ command: ['sh'], stdin: true, tty: true }, [], 'docker.io/library/busybox:1.36')
    const terminalInput = (text: string) => ({ type: 'container.input', pid: 1, text })
    const afterCd = shell.on(terminalInput('cd /etc; nothing\n'), fromKubelet)
    expect(afterCd.effectsOfType('respond')[0]?.event).toMatchObject({ reply: { waitingShellPid: 1 } })
    expect(afterCd.context.log.map(({ text }) => text).join('')).toBe('/ # sh: nothing: not found\n/etc # ')
    const exited = afterCd.on(terminalInput('exit 3\n'), fromKubelet)
    expect(exited.effectsOfType('respond')[0]?.event).toMatchObject({ reply: { exitCode: 3 } })
    expect(exited.context.exit?.exitCode).toBe(3)
  })
  test.each([
    ['a\n', ['main-process-stdin']],
    ['', []],
  ])('reports discarded stdin when a program that is no shell gets %j', (text, topics) => {
    const origin = { object: 'Pod/default/a', field: 'spec.containers[0]', runsToCompletion: false }
    const actor = startContainer({ stdin: true, origin }).on({ type: 'container.input', pid: 1, text }, fromKubelet)
    expect(actor.effectsOfType('note').map(({ topic }) => topic)).toEqual(topics)
  })
  test('responds when a slow command finishes', () => {
    const actor = startContainer().on(exec(['sleep', '4'], 0), fromKubelet)
    expect(actor.on({ type: 'script.due' }, { at: at + 4_000 }).effectsOfType('respond')[0]?.event).toMatchObject({
      reply: { exitCode: 0 },
    })
  })
  test('fails when the command is not in the image', () => {
    const actor = runScript('sleep 100').on(exec(['/nope']), fromKubelet)
    expect(actor.effectsOfType('respond')[0]?.event).toMatchObject({
      code: 'Unknown',
      error: expect.stringMatching(
        /^failed to exec in container: failed to start exec "[0-9a-f]{64}": OCI runtime exec failed: exec failed: unable to start container process: exec: "\/nope": stat \/nope: no such file or directory: unknown$/,
      ),
    })
  })
  test('also runs while the container stops', () => {
    expect(
      startContainer()
        .on(stop())
        .on(exec(['true']), fromKubelet)
        .effectsOfType('respond'),
    ).toHaveLength(1)
  })
})

test('a container sees writes of other containers to a shared volume', () => {
  const mounts = [{ volume: 'v', containerPath: '/v', readonly: false, files: { k: 'one' } }]
  const actor = runScript('while [ ! -e /v/go ]; do sleep 1; done; echo gone > /v/done; cat /v/k', { mounts })
  const change = {
    type: 'volume.changed',
    key: 'v',
    files: [{ path: '/go', file: { kind: 'file', content: '', size: 0 } }],
  }
  const exited = actor.on(change).on({ type: 'script.due' }, { at: at + 1_000 })
  expect(exited.effectsOfType('send')[0]?.event).toMatchObject({ type: 'volume.changed', key: 'v' })
  expect(exited.context.exit?.log[0]?.text).toBe('one')
  expect(runScript('sleep 9', { mounts }).on(stop()).on(change).state).toBe('stopping.scriptHandlingSigterm')
})

test('a container tells the other holders of its writes, and runs nothing while it learns of theirs', () => {
  const mounts = [{ volume: 'v', containerPath: '/v', readonly: false, files: { k: '' } }]
  const change = {
    type: 'volume.changed',
    key: 'v',
    files: [{ path: '/k', file: { kind: 'file', content: 'a', size: 1 } }],
  }
  const actor = runScript('tail -f /v/k > /v/copy', { mounts })
    .on({ type: 'volume.shared', key: 'v', holders: ['container/node-1/other'] })
    .on(change)
  expect(actor.effectsOfType('send')).toEqual([])
  expect(actor.on({ type: 'tail.due' }).effectsOfType('send')).toContainEqual(
    expect.objectContaining({ to: 'container/node-1/other', isImmediate: true }),
  )
})

test('an exited container gives a restarted runtime the latest files of a volume', () => {
  const mounts = [{ volume: 'v', containerPath: '/v', readonly: false }]
  const files = [{ path: '/k', file: { kind: 'file', content: 'a', size: 1 } }]
  const actor = runScript('echo > /v/k', { mounts }).on({ type: 'volume.changed', key: 'v', files })
  expect(actor.state).toBe('exited')
  expect(actor.on({ type: 'container.inspect' }).effectsOfType('send')).toMatchObject([
    { event: { files, isFullList: true } },
  ])
})

test('a container sees mounts refreshed by the kubelet', () => {
  const mounts = [{ volume: 'v', containerPath: '/v', readonly: true, files: { k: 'one' } }]
  const renewed = { type: 'mounts.renewed', mounts: [{ ...mounts[0], files: { k: 'two' } }] }
  const actor = runScript('sleep 100', { mounts }).on(renewed)
  const read = actor.on({ type: 'container.execute', command: ['cat', '/v/k'], timeoutMs: 0 }, fromKubelet)
  expect(read.effectsOfType('respond')[0]?.event).toMatchObject({ reply: { stdout: 'two' } })
})

test('an unstarted container accepts volume changes and deletion, and refuses connections', () => {
  const actor = createContainer()
  expect(actor.on({ type: 'volume.changed', key: 'v', files: [] }).state).toBe('created')
  expect(actor.on({ type: 'mounts.renewed', mounts: [] }).state).toBe('created')
  const starting = actor.on({ type: 'container.start' })
  expect(starting.on({ type: 'volume.changed', key: 'v', files: [] }).state).toBe('starting')
  expect(starting.on({ type: 'mounts.renewed', mounts: [] }).state).toBe('starting')
  expect(actor.on({ type: 'container.delete' }).done).toBe(true)
  expect(actor.on({ type: 'container.start' }).on({ type: 'container.delete' }).done).toBe(true)
  expect(actor.on(probe, fromKubelet).effectsOfType('respond')[0]?.event).toMatchObject({ error: 'connection refused' })
  expect(
    actor.on({ type: 'http.request', port: 80, path: '/' }, fromKubelet).effectsOfType('respond')[0]?.event,
  ).toMatchObject({
    status: 0,
  })
})

test('a probe response says how long it holds, unless a script gave it', () => {
  const getSteadyForMs = (actor: ReturnType<typeof startContainer>, ageMs: number) =>
    (
      actor.on(probe, { ...fromKubelet, at: at + ageMs }).effectsOfType('respond')[0]?.event as
        | ProbeResponse
        | undefined
    )?.steadyForMs
  const actor = startContainer({}, [{ image: 'app:*', health: [{ afterMs: 9_000, is: 'failing' }] }])
  expect([8_999, 9_000].map((ageMs) => getSteadyForMs(actor, ageMs))).toEqual([1, Infinity])
  expect(getSteadyForMs(startContainer({ command: ['sh', '-c', 'server; sleep 1'] }), 0)).toBeUndefined()
})

test('container.wait is answered once the main process has exited', () => {
  const waiting = startContainer().on({ type: 'container.wait' }, fromKubelet)
  expect(waiting.effects).toEqual([])
  const exited = waiting.on(stop(0))
  const response = { to: fromKubelet.from, call: 7, event: { state: 'EXITED' } }
  expect(exited.effectsOfType('respond')).toMatchObject([response])
  expect(exited.on({ type: 'container.wait' }, fromKubelet).effectsOfType('respond')).toMatchObject([response])
})

describe('stock nginx', () => {
  const startNginx = () => startContainer({ image: 'nginx' }, [], 'docker.io/library/nginx:1')
  test('does not let a probe sleep on a response from before a change of its root', () => {
    const command = ['rm', '/usr/share/nginx/html/50x.html']
    const changed = startNginx().on({ type: 'container.execute', command, timeoutMs: 0 }, fromKubelet)
    expect(changed.on({ type: 'container.wait' }, fromKubelet).effectsOfType('respond')).toHaveLength(1)
    const [reply] = changed.on(probe, { ...fromKubelet, at: at + 100 }).effectsOfType('respond')
    expect(reply?.event).toMatchObject({ rootRevision: 1 })
    expect(changed.on({ type: 'container.wait', rootRevision: 1 }, fromKubelet).effects).toEqual([])
  })
  test('keeps the last 1,000 requests in its log, and streams each to a follower', () => {
    const delivery = { ...fromKubelet, at: at + 100 }
    let actor = startNginx().on({ type: 'log.follow' }, delivery)
    for (let i = 0; i < 1_051; i++) actor = actor.on({ type: 'http.request', port: 80, path: `/${i}` }, delivery)
    expect(JSON.stringify(actor.effects)).toContain('GET /1050 ')
    const paths = actor.on(stop(0)).context.exit?.log.map(({ text }) => text.split(' ')[6])
    expect(paths).toEqual(Array.from({ length: 1_000 }, (_, i) => `/${i + 51}`))
  })
  test('exits when it has found its port taken five times', () => {
    let actor = startNginx()
    for (let attempt = 0; attempt < 5; attempt++) {
      expect(actor.state).toBe('running.warmingUp')
      actor = actor.on({ type: 'socket.refused' }).after('bind retry delay')
    }
    expect(actor.context.exit?.exitCode).toBe(1)
  })
})

test('a container that is not running sends no traffic', () => {
  const responses = createContainer().on({ type: 'network.inspect' }, fromKubelet).effectsOfType('respond')
  expect(responses[0]?.event).toMatchObject({ type: 'network.inspected', network: undefined })
})

test('container.inspect returns the current state', () => {
  const inspect = { type: 'container.inspect' }
  expect(createContainer().on(inspect, fromKubelet).effectsOfType('respond')[0]?.event).toMatchObject({
    state: 'CREATED',
  })
  expect(startContainer().on(inspect, fromKubelet).effectsOfType('respond')[0]?.event).toMatchObject({
    state: 'RUNNING',
    startedAt: at,
  })
  const exited = startContainer().on(stop(0))
  expect(exited.on(inspect, fromKubelet).effectsOfType('respond')[0]?.event).toMatchObject({
    state: 'EXITED',
    exit: { exitCode: 137 },
  })
  expect(
    exited.on({ type: 'container.execute', command: ['true'], timeoutMs: 0 }, fromKubelet).effectsOfType('respond')[0]
      ?.event,
  ).toMatchObject({
    error: 'failed to exec in container: container is in CONTAINER_EXITED state',
  })
  expect(exited.on({ type: 'container.delete' }).done).toBe(true)
})

test('the log includes configured lines only once they are due', () => {
  const actor = startContainer({}, [
    {
      image: '*',
      logs: [
        { afterMs: 0, text: 'up\n' },
        { afterMs: 500, text: 'ready\n' },
      ],
    },
  ])
  const log = (ms: number) =>
    actor.on({ type: 'log.request', containerId: 'c1' }, { ...fromKubelet, at: at + ms }).effectsOfType('respond')[0]
      ?.event
  expect(log(0)).toEqual({ type: 'log.response', lines: [{ at, stream: 'stdout', text: 'up\n' }] })
  expect(log(500)).toMatchObject({ lines: [{}, { at: at + 500 }] })
})

test('with a CPU cost, an HTTP probe waits behind a proxied request, and a TCP probe does not', () => {
  const idle = startContainer({}, [{ image: 'app', requestCpuMs: 20 }])
  const countResponses = (actor: typeof idle) => actor.effectsOfType('respond').length
  const busy = idle.on({ type: 'http.request', port: 80, path: '/' }, fromKubelet)
  const probed = busy.on(probe, fromKubelet)
  expect(
    [idle.on(probe, fromKubelet), busy, probed, busy.on({ ...probe, kind: 'tcp' }, fromKubelet)].map(countResponses),
  ).toEqual([1, 0, 0, 1])
  expect(probed.on({ type: 'cpu.done', id: 1 }).effectsOfType('respond')).toMatchObject([
    { event: { statusCode: 200 } },
  ])
  const responsesOnExit = probed
    .on(stop(0))
    .effectsOfType('respond')
    .map(({ event }) => event)
  expect(responsesOnExit).toContainEqual(expect.objectContaining({ type: 'http.response', status: 0 }))
  expect(responsesOnExit).toContainEqual({ type: 'probe.response', error: 'EOF' })
  expect(busy.on({ type: 'cpu.slowdownChanged', slowdown: 'a' }).context.slowdown).toBe('a')
  expect(busy.on({ type: 'cpu.overloadChanged', reason: 'a' }).context.overload).toBe('a')
  expect(
    busy
      .on(stop(0))
      .effectsOfType('send')
      .map(({ event }) => event.type),
  ).toContain('cpu.remove')
})

test('limits can be changed and the container deleted while it runs or stops', () => {
  const resources = { limits: { cpu: '2' } }
  expect(startContainer().on({ type: 'limits.changed', resources }).context.config.resources).toEqual(resources)
  expect(startContainer().on({ type: 'container.delete' }).done).toBe(true)
  expect(startContainer().on(stop()).on({ type: 'container.delete' }).done).toBe(true)
})

test("a system pod's container is ready while its component runs, and exits with it", () => {
  const starting = startContainer({ annotations: { 'orrery.dev/process.c': 'kube-proxy' } })
  expect(starting.effectsOfType('stream')).toMatchObject([{ to: 'unit/node-1/kube-proxy' }])
  expect(starting.on(probe, fromKubelet).effects).toMatchObject([{ event: { error: 'connection refused' } }])
  const running = starting.on({ type: 'process.started' })
  expect(running.on(probe, fromKubelet).effects).toMatchObject([{ event: { statusCode: 200 } }])
  expect(running.on({ type: 'process.exited', exitCode: 137 }).context.exit?.exitCode).toBe(137)
  expect(running.on(stop(0)).effectsOfType('closeChannel')).toMatchObject([{ channel: 'unit' }])
})

test('stops when a monitored runtime shuts down, but not when it crashes', () => {
  const lose = (reason: string) => startContainer().on({ type: 'peer.lost', address: runtime, reason }).state
  expect([lose('ended'), lose('crashed')]).toEqual(['stopping.shuttingDown', 'running.serving'])
})

test("streams the lines of an image's log when they are due", () => {
  const following = startContainer({}, [{ image: '*', logs: [{ afterMs: 500, text: 'up' }] }]).on(
    { type: 'log.follow' },
    fromKubelet,
  )
  expect(following.effects).toMatchObject([{ stream: 7, event: { lines: [] } }, { afterMs: 500 }])
  expect(following.on({ type: 'log.due' }, { at: at + 500 }).effects).toMatchObject([
    { event: { lines: [{ text: 'up' }] } },
  ])
})

test('a packet is answered after the request time, and only while the program runs', () => {
  const packet = createTestPacket('10.244.0.2')
  expect(getPacketOutcome(createContainer().on(packet))?.kind).toBe('refused')
  const actor = startContainer({}, [{ image: '*', requestMs: 500 }]).on(packet)
  const { afterMs, event = { type: '' } } = actor.effectsOfType('setTimer')[0] ?? {}
  expect([afterMs, getPacketOutcome(actor.on(event))?.kind]).toEqual([500, 'response'])
  expect(getPacketOutcome(actor.on({ type: 'container.stop', graceMs: 0 }).on(event))?.kind).toBe('reset')
})

test('a script resumes with the result of its network request', () => {
  const actor = runScript('nc -z db 80 && exit 3')
  const from = actor.effectsOfType('spawn')[0]?.address ?? ''
  expect(
    actor.on({ type: 'request.finished', result: { ip: '10.96.0.9', hops: [] } }, { from }).context.exit?.exitCode,
  ).toBe(3)
})

test('declared memory is reported up to the limit, and is an OOM kill above it', () => {
  const use = (memoryBytes: number) =>
    startContainer({ resources: { limits: { memory: '1M' } } }, [{ image: '*', memoryBytes }])
  expect(use(1e6).on({ type: 'usage.request' }).effects).toMatchObject([{ event: { usage: { memoryBytes: 1e6 } } }])
  expect(use(1e6 + 1).after('memory allocation time').context.exit).toMatchObject({
    reason: 'OOMKilled',
    exitCode: 137,
  })
})

describe('faults', () => {
  const fault = (name: string, value?: unknown) => ({
    type: 'container.fault',
    description: 'a fault',
    id: 'c1',
    pod: 'default/web',
    name,
    value,
  })
  const pause = fault('isPaused', true)

  test('a crash ends only a process that runs', () => {
    const crash = { type: 'container.crash', exitCode: 3, isOomKill: false }
    expect(startContainer().on(crash).context.exit).toMatchObject({ exitCode: 3, reason: 'Error' })
    expect(createContainer().on(crash).state).toBe('created')
  })
  test('memory adds to that of the profile, and is an OOM kill above the limit', () => {
    const args: Parameters<typeof input> = [
      { resources: { limits: { memory: '1M' } } },
      [{ image: '*', memoryBytes: 999_000 }],
    ]
    expect(startContainer(...args).on(fault('memoryBytes', 1_000)).context.usage?.memoryBytes).toBe(1e6)
    expect(startContainer(...args).on(fault('memoryBytes', 1_001)).context.exit?.reason).toBe('OOMKilled')
    const restarted = createContainer(...args).on(fault('memoryBytes', 1_001))
    expect(restarted.on({ type: 'container.start' }).after('start delay').state).toBe('running.exhaustingMemory')
  })
  test('a paused program handles SIGTERM only when it continues, and SIGKILL at once', () => {
    const stopPaused = () => startContainer().on(pause).on(stop())
    expect(stopPaused().state).toBe('stopping.paused')
    expect(stopPaused().on(fault('isPaused')).state).toBe('stopping.shuttingDown')
    expect(stopPaused().after('grace period').context.exit?.exitCode).toBe(137)
  })
  test('only a TCP probe of a paused program is answered', () => {
    const countResponses = (kind: string) =>
      startContainer()
        .on(pause)
        .on({ ...probe, kind }, fromKubelet)
        .effectsOfType('respond').length
    expect(['http', 'grpc', 'tcp'].map(countResponses)).toEqual([0, 0, 1])
  })
})

test("a container logs the output of the user's program, and exits with its code and crash", () => {
  const running = startContainer({}, [{ image: 'app', program: createScriptedProgram('server.js', () => () => []) }])
  const from = running.effectsOfType('spawn')[0]?.address ?? ''
  const crash = { message: 'Error: boom', place: 'server.js:1:1' }
  const output = [{ stream: 'stderr', text: 'boom\n' }]
  const report = { type: 'process.report', output, writes: [], kills: [], assumptions: [], exitCode: 1, crash }
  expect(running.on(report, { from }).context.exit).toMatchObject({ exitCode: 1, crash, log: output })
})

test("a container keeps the latest step of a program's actor, with the configuration from its first", () => {
  const step = { type: 'actor', sessionId: 'x:0', id: 'x:0', machineId: 'order' }
  const { context } = startContainer({}, [
    { image: 'app', program: createScriptedProgram('server.js', () => () => []) },
  ])
    .on({ type: 'embedded.step', change: { ...step, value: 'a', config: { id: 'order' } } })
    .on({ type: 'embedded.step', change: { ...step, value: 'b' } })
  expect(findActorStep(context.programActors, 'order')?.change).toMatchObject({ value: 'b', config: { id: 'order' } })
})

describe('a container with a dependency', () => {
  const fromCall = { from: 'network-client/node-1/c1/call-1' }
  const failure = { hop: 'service', error: 'timeout', reason: 'no endpoints' }
  const finished = (fields = {}) => ({ type: 'request.finished', result: { ip: '', hops: [], records: [], ...fields } })
  const pause = (value?: true) => ({ type: 'container.fault', name: 'isPaused', value, faultId: 1, description: '' })
  const startServer = () => startContainer({}, [{ image: 'app', dependsOn: [{ url: 'db:5432', paths: ['/'] }] }])
  const atStart = { image: '*', dependsOn: [{ url: 'db:5432', atStart: true }] }

  test('tells the client what its call waits for', () => {
    const stalled = startServer().on(createTestPacket('')).on({ type: 'request.stalled', failure }, fromCall)
    expect(getPacketOutcome(stalled)).toMatchObject({ kind: 'pending', dependency: { reason: 'no endpoints' } })
  })
  test('answers after a pause during its call', () => {
    const paused = startServer().on(createTestPacket('')).on(pause(true)).on(finished(), fromCall)
    expect(getPacketOutcome(paused)).toBeUndefined()
    expect(getPacketOutcome(paused.on(pause()))).toMatchObject({ status: 200 })
  })
  test.each([
    [probe, { statusCode: 503 }, { error: 'EOF' }],
    [{ type: 'http.request', port: 80, path: '/' }, { status: 503 }, { status: 0 }],
  ])('fails $type after a failed call, and at its own exit', (request, failed, closed) => {
    const waiting = startServer().on(request, fromKubelet)
    expect(waiting.on(finished({ failure }), fromCall).effectsOfType('respond')[0]?.event).toMatchObject(failed)
    expect(waiting.on(stop(0)).effectsOfType('respond')[0]?.event).toMatchObject(closed)
  })
  test('listens only after its call at the start', () => {
    const calling = startContainer({}, [atStart])
    expect(getPacketOutcome(calling.on(createTestPacket('')))).toMatchObject({ kind: 'refused' })
    expect(calling.on(finished(), fromCall).state).toBe('running.serving')
  })
  test('completes only after that call', () => {
    const waiting = startContainer({}, [atStart]).on({ type: 'program.exited' })
    expect(waiting.state).toBe('running.callingDependencies')
    expect(waiting.on(finished(), fromCall).context.exit?.exitCode).toBe(0)
    expect(waiting.on(stop()).after('shutdown time').context.exit?.exitCode).toBe(143)
    expect(waiting.on(finished({ failure }), fromCall).context.exit?.exitCode).toBe(1)
  })
  test('makes that call when its script starts the program, or at once if the script is the server', () => {
    const command = ['sh', '-c', 'sleep 1; ./server']
    const sleeping = startContainer({ command }, [atStart])
    expect(sleeping.state).toBe('running.runningScript')
    expect(sleeping.on({ type: 'script.due' }, { at: at + 1_000 }).state).toBe('running.callingDependencies')
    expect(startContainer({ command }, [atStart], 'docker.io/library/busybox:1').state).toBe(
      'running.callingDependencies',
    )
  })
})

expectFullCoverage(containerMachine)
