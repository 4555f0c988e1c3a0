import { beforeEach, describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { matchers } from '#cli/public-api/vitest/all-matchers'
import { addStorageWriteListener } from '#machines/control-plane/kube-apiserver/storage/write-listeners'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { setUpCluster } from '#runtime/cluster/install/set-up'
import { createRealCluster } from '#runtime/cluster/real/real-cluster'
import { listIgnoredOptions } from '#runtime/cluster/real-connection/support'
import { passes } from '#runtime/testing/engine/evaluation/passes'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { type RunScenarioOptions, runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { ScriptedConnection } from '#test/support/scripted-connection'

let server: ScriptedConnection
let cluster: Cluster
beforeEach(() => {
  server = new ScriptedConnection()
  server.write(flag('on'))
  cluster = createRealCluster(server, {})
})

const named = (name: string) => ({ name, namespace: 'default' })
const flag = (value: string, name = 'flag') => ({
  apiVersion: 'v1' as const,
  kind: 'ConfigMap' as const,
  metadata: named(name),
  data: { value },
})
const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: named('one') }
const podSpec = { containers: [{ name: 'web', image: 'nginx' }] }
const pod = (ready: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: named('web'),
  spec: podSpec,
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: ready }] },
})
const deployment = (availableReplicas: number) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: named('web'),
  spec: { replicas: 2 },
  status: { availableReplicas },
})
const isOn = (c: Cluster) => c.get('configmaps', 'flag')?.data?.['value'] === 'on'
const writeAt = (atMs: number, ...objects: ApiObject[]) =>
  server.at(atMs, () => objects.forEach((each) => server.write(each)))
const setStatusAt = (atMs: number, status: ScriptedConnection['status']) =>
  server.at(atMs, () => Object.assign(server, { status }))

/** Returns the status and the diagnostics of a run, as text. */
function play(body: (context: ScenarioContext) => unknown, options: RunScenarioOptions = {}): string {
  const verdict = runScenario(
    scenario('test', {}, (context) => void body(context)),
    { cluster, within: '20s', stableFor: '10s', ...options },
  )
  const diagnostics = [...verdict.failures, ...verdict.inconclusive, ...verdict.warnings]
  return [verdict.status, ...diagnostics.flatMap(({ message, details }) => [message, ...details])].join(' | ')
}

describe('queries', () => {
  test('mirror a custom resource on first use, with the versions of the server', () => {
    server.write(widget)
    expect(server.watches.has('Widget')).toBe(false)
    const seen: string[] = []
    cluster.watch$('wd').subscribe(({ type, object }) => seen.push(`${type} ${object.metadata.resourceVersion}`))
    writeAt(500, widget)
    cluster.run('1s')
    expect(seen).toEqual(['ADDED 7003', 'MODIFIED 7004'])
    expect(cluster.get('widget', 'one')?.metadata.resourceVersion).toBe('7004')
  })

  test('never see a resource as it was before its first list', () => {
    server.write(widget)
    writeAt(500, flag('off'))
    const outcome = play(({ always }) => {
      always('first', (c) => isOn(c) || c.exists('widget', 'one'))
      always('second', (c) => isOn(c) || c.exists('widget', 'one'))
    })
    expect(outcome).toBe('passed')
  })

  test('explain a timeout without watching every kind', () => {
    server.write(pod('False'))
    expect(play((s) => s.eventually('ready', (c) => c.pod('web').ready))).toMatch(
      /^failed.*It read: +Pod default\/web: ready = false.*Blocked by/,
    )
    expect(server.watches.has('Widget')).toBe(false)
  })

  test('list summaries, and count a control plane that accepts every pod as a worker', () => {
    const role = 'node-role.kubernetes.io/control-plane'
    const controlPlane = (name: string, taints: object[]) => ({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name, labels: { [role]: '' } },
      spec: { taints },
    })
    server.write(controlPlane('open', []))
    server.write(controlPlane('tainted', [{ key: role, effect: 'NoSchedule' }]))
    server.write(pod('True'))
    expect(cluster.nodes()).toMatchObject([{ name: 'open', pods: [] }])
    writeAt(500, pod('False'))
    expect(play((s) => s.always('ready', (c) => c.pods().every(({ ready }) => ready)))).toMatch(/^failed/)
    expect(cluster.pods()).toContain(cluster.pod('web'))
  })

  test('know a Job that has failed and expired', () => {
    const time = '2027-01-15T08:00:00Z'
    const status = { conditions: [{ type: 'Failed', status: 'True', lastTransitionTime: time }] }
    const job = {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { ...named('once'), deletionTimestamp: time },
      spec: { ttlSecondsAfterFinished: 0 },
      status,
    }
    server.write(job)
    server.write(job, true)
    expect(play((s) => s.waitForReady({ within: '2s' }))).toMatch(/^failed.*once/)
    expect(cluster.job('once').finished).toBe(true)
  })

  test.each([undefined, 'default'])('give the readiness of all workloads (namespace: %s)', (namespace) => {
    const wait = () => play((s) => s.eventually('ready', (c) => c.workloads({ namespace }).ready))
    server.write({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'default' } })
    server.write(pod('False'))
    writeAt(25_000, pod('True'))
    expect(wait()).toMatch(/^failed.*unready = Pod.default.web/)
    expect(wait()).toBe('passed')
  })

  test('tell the output filter of a Secret that the test has not read', () => {
    const kinds: unknown[] = []
    addStorageWriteListener((object) => kinds.push((object as ApiObject).kind))
    server.write({ ...flag('c2VjcmV0'), kind: 'Secret' })
    cluster.run(1)
    expect(kinds).toContain('Secret')
  })
})

describe('time', () => {
  test('the default window passes without a Lease, and nothing looks ahead', () => {
    server.write(deployment(2))
    writeAt(70_000, deployment(0))
    expect(
      play((s) => s.always('two', (c) => c.deployment('web').availableReplicas === 2), { stableFor: undefined }),
    ).toBe('passed')
    expect(cluster.now).toBe(60_000)
  })

  test.each<[string, (context: ScenarioContext) => unknown]>([
    ['run', (s) => s.run('10s')],
    ['runUntil', (s) => s.runUntil(() => false, { within: '10s' })],
    ['eventually', (s) => s.eventually('on', isOn)],
    ['always', (s) => s.always('on', isOn)],
    ['waitForReady', (s) => s.waitForReady({ stableFor: '10s' })],
    ['kubectl', (s) => s.kubectl('get pods', { within: '10s' })],
  ])('a slow script does not shorten %s', (_, wait) => {
    server.write(pod('True'))
    server.onCommand = () => undefined
    play((s) => [server.spend(30_000), wait(s)])
    expect(cluster.now).toBe(40_000)
  })

  test('a command waits for an open window', () => {
    play((s) => [s.eventually('on', isOn), s.kubectl('get pods'), s.kubectl('delete pod web')])
    expect(server.commands.map(({ atMs }) => atMs)).toEqual([0, 10_000])
  })

  test('settles needs no etcd', () => {
    server.write(pod('True'))
    expect(play(() => undefined, { settles: true })).toBe('passed')
  })
})

describe('always', () => {
  test('fails on a transient state of one kind, also during a command', () => {
    server.write(deployment(2))
    server.onCommand = () => undefined
    writeAt(500, deployment(1), deployment(2))
    const outcome = play((s) => [
      s.always('two', (c) => c.deployment('web').availableReplicas === 2),
      s.kubectl('rollout status deploy/web'),
    ])
    expect(outcome).toMatch(/^failed.*availableReplicas = 1 \(was 2\)/)
  })

  test.each([
    [[flag('off'), widget], /^inconclusive.*fresh list did not confirm.*widgets.example.com, configmaps/],
    [[flag('off')], /^failed.*violated/],
  ])('needs fresh lists to confirm a violation across kinds (%#)', (writes, expected) => {
    writeAt(500, ...writes)
    expect(play((s) => s.always('either', (c) => c.exists('widget', 'one') || isOn(c)))).toMatch(expected)
    expect(cluster.get('widgets')).toEqual([])
  })

  test('keeps the objects of a kind that only the confirmation has read', () => {
    server.write({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: named('app') })
    writeAt(500, flag('off'), widget)
    const holds = (c: Cluster) => (c.exists('widget', 'one') ? c.exists('serviceaccounts', 'app') : isOn(c))
    expect(play((s) => s.always('either', holds))).toMatch(/^inconclusive.*fresh list/)
    expect(cluster.exists('serviceaccounts', 'app')).toBe(true)
  })

  test('fails on a transient state that an assertion finds in a whole view', () => {
    server.write(deployment(2))
    writeAt(500, deployment(1), deployment(2))
    const hasTwo = passes((c) => expect(c.deployment('web')).toMatchObject({ availableReplicas: 2 }))
    expect(play((s) => s.always('two', hasTwo))).toMatch(/^failed/)
  })

  test.each([
    [4_000, /^passed/],
    [7_000, /not within 5s.*returned true only after 7s/s],
  ])('counts the %i ms that a condition spends outside the cluster towards a limit', (durationMs, expected) => {
    const createCondition = () => {
      let remainingMs = durationMs
      return (c: Cluster): boolean => {
        server.spend(remainingMs)
        remainingMs = 0
        return isOn(c)
      }
    }
    expect(play((s) => s.eventually('on', createCondition(), { within: '5s' }))).toMatch(expected)
    expect(play((s) => s.runUntil(createCondition(), { within: '5s' }))).toMatch(expected)
  })

  test('cannot end while the connection is interrupted', () => {
    setStatusAt(1_000, 'silent')
    setStatusAt(11_000, 'connected')
    const outcome = play((s) => {
      const handle = s.always('on', isOn)
      s.run('3s')
      handle.stop()
      s.run('20s')
    })
    expect(outcome).toMatch(/^inconclusive.*was interrupted/)
  })

  test('loses no write that arrives while its end is confirmed', () => {
    writeAt(500, flag('off'))
    expect(play((s) => [s.always('on', isOn).stop(), s.runUntil((c) => !isOn(c))])).toBe('passed')
  })

  test('conformsTo sees each write', () => {
    writeAt(500, flag('off'), flag('on'))
    expect(play(requireLifecycle)).toMatch(/^failed.*off.*on/)
  })
})

test('a label selector must match on a real cluster too', () => {
  const playWith = (labelSelector: string) =>
    play((s) => s.always('few', (c) => c.get('configmaps', { labelSelector }).length < 2), { stableFor: 0 })
  server.write({ ...flag('on'), metadata: { ...named('flag'), labels: { app: 'web' } } })
  cluster.run('1s')
  expect(playWith('app=web')).toMatch(/^passed/)
  expect(playWith('app=wbe')).toMatch(/^inconclusive.*never matched any ConfigMap/s)
})

function requireLifecycle({ conformsTo }: ScenarioContext): void {
  const machine = createMachine({ initial: 'on', states: { on: { on: { turn: 'off' } }, off: {} } })
  conformsTo('configmaps', machine, { state: ({ data }) => data?.['value'] ?? '' })
}

describe('a watch that cannot resume', () => {
  test.each<[string, (context: ScenarioContext) => unknown]>([
    ['always', (s) => s.always('on', isOn)],
    ['sometimes', (s) => s.sometimes('off', (c) => !isOn(c))],
    ['runUntil', (s) => s.runUntil((c) => !isOn(c), { within: '10s' })],
    ['watch$', (s) => [s.watch$('configmaps').subscribe(), s.run('10s')]],
    ['conformsTo', requireLifecycle],
  ])('makes %s inconclusive', (_, body) => {
    server.at(5_000, () => server.relist('ConfigMap'))
    expect(play(body)).toMatch(/^inconclusive.*watch of configmaps could not resume/)
  })

  test.each([
    ['ConfigMap', 15_000],
    ['Secret', 10_000],
  ])('of %s ends the window at %d ms', (kind, endMs) => {
    server.at(5_000, () => server.relist(kind))
    expect(play((s) => s.eventually('on', isOn, { within: '1s' }))).toBe('passed')
    expect(cluster.now).toBe(endMs)
  })

  test('does not extend a limit', () => {
    server.at(5_000, () => server.relist('ConfigMap'))
    writeAt(12_000, flag('off'))
    expect(play((s) => s.eventually('off', (c) => !isOn(c), { within: '10s' }))).toMatch(/^inconclusive.*not resume/)
  })

  test.each(['False', 'True'])('makes waitForReady inconclusive (ready: %s)', (ready) => {
    server.write(pod(ready))
    server.at(5_000, () => server.relist('Pod'))
    expect(play((s) => s.waitForReady({ within: '10s' }))).toMatch(/^inconclusive.*watch of pods could not resume/)
  })

  test('spares a later wait, and an always of another kind', () => {
    server.write(pod('False'))
    server.at(5_000, () => server.relist('Pod'))
    expect(play((s) => [s.always('on', isOn), s.run('6s'), s.waitForReady()])).toMatch(/^failed.*not ready/)
  })
})

describe('writes that an interruption delays from 2.1s to 3.9s', () => {
  const isOff = (c: Cluster) => !isOn(c)

  test.each<[string, string, (context: ScenarioContext) => unknown]>([
    ['a limit before it', 'failed', (s) => s.eventually('off', isOff, { within: '1s' })],
    ['a limit in it', 'inconclusive', (s) => s.eventually('off', isOff, { within: '3s' })],
    ['a limit after it', 'passed', (s) => s.eventually('off', isOff, { within: '4s' })],
    ['runUntil', 'inconclusive', (s) => s.runUntil(isOff, { within: '3s' })],
    ['a longer runUntil', 'passed', (s) => s.runUntil(isOff, { within: '4s' })],
    ['waitForReady', 'inconclusive', (s) => s.waitForReady({ within: '3s' })],
    ['a command', 'inconclusive', (s) => s.kubectl('wait pod/web --for=condition=Ready', { within: '3s' })],
    ['a window that would end in it', 'failed', (s) => [s.eventually('on', isOn, { stableFor: '3s' }), s.run('9s')]],
    ['an always that holds', 'passed', (s) => s.always('exists', (c) => c.exists('configmaps', 'flag'))],
    ['an always that is violated', 'failed', (s) => s.always('on', isOn)],
    ['an assertion', 'passed', (s) => [s.run('3s'), s.assert(isOff(cluster))]],
  ])('%s: %s', (_, status, body) => {
    server.write(pod('False'))
    server.onCommand = () => undefined
    isOn(cluster)
    server.at(2_100, () => {
      server.emit({ type: 'interruption' })
      server.spend(1_800)
      server.emit({ type: 'heartbeat' })
      server.write(flag('off'))
      server.write(pod('True'))
    })
    expect(play(body)).toMatch(new RegExp(`^${status}`))
  })
})

describe.each(['silent', 'broken'] as const)('a %s connection', (status) => {
  test.each<[string, (context: ScenarioContext) => unknown]>([
    ['a pass', (s) => s.always('on', isOn)],
    ['a timeout', (s) => s.eventually('off', (c) => !isOn(c), { within: '10s' })],
    ['an assertion', (s) => [s.run('10s'), s.assert(!isOn(cluster))]],
  ])('prevents %s', (_, body) => {
    setStatusAt(9_000, status)
    expect(play(body)).toMatch(/^inconclusive.*(was interrupted|token has expired)/)
  })
})

describe('commands', () => {
  test.each(['example.com/v1', 'example.com/v2'])(
    'apply a custom resource of %s without a placeholder',
    (apiVersion) => {
      cluster.apply(JSON.stringify({ ...widget, apiVersion, spec: { any: 1 } }))
      expect(server.commands.map(({ stdin = '' }) => JSON.parse(stdin).items)).toMatchObject([[{ apiVersion }]])
    },
  )

  test('leave unknown fields to a server of an unknown release', () => {
    const manifest = JSON.stringify({ ...flag('on'), future: true })
    expect(() => cluster.apply(manifest)).toThrow('future')
    const newer = new ScriptedConnection()
    newer.server.version = 'v1.99.0'
    createRealCluster(newer, {}).apply(manifest)
    expect(newer.commands[0]?.stdin).toContain('future')
  })

  test('name the object that was rejected', () => {
    server.onCommand = () => ({
      exitCode: 1,
      stdout: 'configmap/a created\n',
      failures: [{ reason: 'Invalid', message: 'no' }],
    })
    expect(() => cluster.apply([flag('on', 'a'), flag('on', 'b')])).toThrow(
      expect.objectContaining({ rejections: [expect.objectContaining({ object: 'ConfigMap/default/b' })] }),
    )
  })

  test('wait for a Helm hook', () => {
    const hook = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...named('hook'), annotations: { 'helm.sh/hook': 'pre-install' } },
      spec: podSpec,
    }
    server.at(5_000, () => server.write({ ...hook, status: { phase: 'Succeeded' } }))
    cluster.apply([flag('on'), hook].map((each) => JSON.stringify(each)).join('\n---\n'))
    expect(server.commands.map(({ atMs }) => atMs)).toEqual([0, 5_000])
  })

  test('follow output until it is quiet', () => {
    server.onCommand = (_, id) => void server.emit({ type: 'line', id, line: 'hello' })
    expect(cluster.kubectl('logs -f web')).toBe('hello\n')
    expect(cluster.now).toBeLessThan(91_000)
  })

  test('have no result if kubectl ignores an interruption', () => {
    server.onCommand = () => undefined
    server.interrupt = () => undefined
    expect(play((s) => s.kubectl('get pods', { within: '1s' }))).toMatch(/^inconclusive.*kubectl did not end/)
  })

  test('send a request', () => {
    server.onRequest = ({ name }) => ({ type: 'api.response', code: name === 'flag' ? 200 : 404 })
    const get = (name: string) => cluster.kubectl.request({ verb: 'get', resource: 'configmaps', ...named(name) })
    expect(get('flag').code).toBe(200)
    expect(() => get('other')).toThrow('kubectl get')
  })
})

describe('refusals', () => {
  test.each<[string, (context: ScenarioContext) => unknown]>([
    ['faults.powerOff', (s) => s.faults.powerOff('node-1')],
    ['etcd.status', () => cluster.etcd.status()],
    ['cluster.fork', (s) => s.fork()],
    ['cluster.actors', (s) => s.actors()],
    ['cluster.recording', () => cluster.recording],
    ['cluster.cloud', () => cluster.cloud],
    ['the actor of an object', (s) => s.deployment('web').actor],
    ['pod().machine', (s) => s.pod('web').machine('a')],
    ['the namespace "shop"', (s) => s.exists('pod', 'web', { namespace: 'shop' })],
    ['the namespace "kube-system"', (s) => s.exists('namespace', 'kube-system')],
    ['the namespace "other"', (s) => s.workloads({ namespace: 'other' })],
    ['componentstatuses cannot be queried', (s) => s.get('componentstatuses')],
    ['cluster.actor', (s) => s.eventually('runs', (c) => c.actor('kubelet/node-1').getSnapshot().value === 'running')],
    [
      'the cluster does not serve Gadget',
      (s) => s.apply(JSON.stringify({ ...widget, apiVersion: 'other.io/v1', kind: 'Gadget' })),
    ],
  ])('%s is inconclusive even if it is caught', (name, use) => {
    expect(play((s) => expect(() => use(s)).toThrow(name))).toContain(`inconclusive | ${name}`)
  })

  test('provided creates only what lies in the namespace of the test, and vouches for the rest', () => {
    const manifests = [{ ...pod('True'), spec: { ...podSpec, priorityClassName: 'urgent' } }]
    const provided = { 'secret/a': ['url'], 'pvc/a': [], 'shop/secret/b': [], 'priorityclass/urgent': [], 'sc/a': [] }
    setUpCluster(cluster, { manifests, provided })
    const applied = JSON.stringify(server.commands)
    expect(applied.match(/(?<=kind\W+)[A-Z]\w+/g)?.filter((kind) => kind !== 'List')).toEqual([
      'Secret',
      'PersistentVolumeClaim',
      'Pod',
    ])
    expect(applied).not.toContain('storageClassName')
  })

  test('a manifest in another namespace is named, and nothing is applied', () => {
    const manifests = [flag('on'), { ...flag('on'), metadata: { name: 'prices', namespace: 'shop' } }]
    expect(play((s) => s.apply(manifests))).toMatch(/^inconclusive.*ConfigMap.shop.prices.*remove the namespace/)
    expect(server.commands).toEqual([])
  })

  test('a refusal before the run counts too', () => {
    expect(() => cluster.fork()).toThrow('cluster.fork')
    expect(play((s) => s.always('on', isOn))).toMatch(/^inconclusive.*cluster.fork/)
  })

  test('a program is refused, and any other image profile is ignored', () => {
    expect(listIgnoredOptions({ images: [{ image: 'app' }] })).toEqual(['images'])
    expect(() => listIgnoredOptions({ images: [{ image: 'app', program: {} as never }] })).toThrow('the program for')
  })

  test('fake nodes are refused, unless there are none', () => {
    expect(() => listIgnoredOptions({ fakeNodes: 1 })).toThrow('the option fakeNodes is not available')
    expect(listIgnoredOptions({ fakeNodes: 0 })).toEqual([])
  })

  test('apiOnly is ignored, because a whole cluster serves the API too', () => {
    expect(listIgnoredOptions({ apiOnly: true })).toEqual(['apiOnly'])
  })

  test('options are listed or refused', () => {
    const { real } = createRealCluster(new ScriptedConnection(), { nodes: 5, seed: 2, images: [], controllers: [] })
    expect(real?.ignored).toEqual(['nodes', 'seed'])
    expect(() => createRealCluster(server, { machines: [createMachine({})] })).toThrow('the option machines')
  })
})

test('the matchers pass and fail without a fork or a replay', () => {
  expect.extend(matchers)
  server.write(pod('True'))
  const outcome = play(() => {
    expect(cluster).toBecomeReady({ stableFor: '2s' })
    expect(cluster).toAlwaysSatisfy(isOn)
    expect(cluster).not.toHaveEvent('Killing')
    expect(cluster.pod('web')).toHaveCondition('Ready')
    expect(cluster).toEventuallySatisfy((c) => !isOn(c), { within: '1s' })
  })
  expect(outcome).toMatch(/^failed.*to satisfy.*within 1s.*It read/s)
})

test('a matcher that is undecided makes its test inconclusive', () => {
  expect.extend(matchers)
  writeAt(500, flag('off'), widget)
  const outcome = play(() => expect(cluster).toAlwaysSatisfy((c) => c.exists('widget', 'one') || isOn(c)))
  expect(outcome).toMatch(/^inconclusive.*fresh list did not confirm/)
})
