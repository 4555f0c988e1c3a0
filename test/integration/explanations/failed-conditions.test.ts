import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { traceCluster } from '#cli/inspector/report'
import { toRecordedFailure } from '#cli/testing/runs/recorded-failure'
import { ReadLog } from '#runtime/cluster-state/queries/read-log'
import { listChanges } from '#runtime/inspection/changes/changes'
import { explainRun, findDefaultSelection, findOpeningStep } from '#runtime/inspection/summaries/summary'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { forkCluster } from './ask.ts'
import { web } from './questions.ts'

/** Each run also has a broken workload that no condition reads. */
const base = forkCluster()
base.apply(`${web({ replicas: 2 })}\n{ apiVersion: v1, kind: Namespace, metadata: { name: other } }`)
base.apply(web({ name: 'junk' }).replace('nginx', 'missing'), { namespace: 'other' })
base.run('10s')

const run = (body: ScenarioBody) => runScenario(scenario('test', {}, body), { cluster: base.fork(), lookAhead: '1m' })
const within = '5s'

const addThirdPod: ScenarioBody = ({ always, kubectl }) => {
  always('at most two pods', (c) => c.deployment('web').pods.length <= 2)
  kubectl.scale('deployment/web', 3)
}

test.each<[string, ScenarioBody, RegExp]>([
  [
    'a field of a view',
    addThirdPod,
    /s\)\n {2}It read: {5}Deployment default\/web: pods.length = 3 \(was 2\)\n {2}Changed by: {2}replicaset-controller created Pod default\/web-.*\n {2}Because: {5}kubectl scale/,
  ],
  [
    'a list that loses an object',
    ({ always, kubectl }) => {
      always('two pods', (c) => c.get('pods', { namespace: 'default' }).length === 2)
      kubectl.scale('deployment/web', 1)
    },
    /the whole list of pods in default: items.length = 1 \(was 2\)\n.*Changed by: .*Pod default\/web-.*\n.*Because: +kubectl scale/,
  ],
  [
    'the contents of an object',
    ({ always, kubectl }) => {
      always('no label', (c) => c.get('deployments', 'web')?.metadata.labels?.['a'] === undefined)
      kubectl.label('deployment/web', { a: 'b' })
    },
    /web: metadata.labels.a = "b"\n +Changed by: +kubectl .*Deployment default\/web/,
  ],
  [
    'an invariant that never held',
    ({ always }) => void always('one pod', (c) => c.deployment('web').replicas === 1),
    /replicas = 2\n {2}The condition was never true.$/,
  ],
  [
    'a wait for a blocked object',
    ({ kubectl, cluster }) => {
      kubectl.setImage('deployment/web', { web: 'missing' })
      cluster.runUntil((c) => c.deployment('web').rolledOut, { within })
    },
    /rolledOut = false\n {2}Blocked by: .*Deployment default\/web[^]*Why is Deployment default\/web[^]*image/,
  ],
  [
    'a wait for an object that nothing blocks',
    ({ kubectl, eventually }) => {
      kubectl.scale('deployment/web', 3)
      eventually('four', (c) => c.deployment('web').availableReplicas === 4, { within })
    },
    /availableReplicas = 3 \(was 2\)\n {2}Changed by: .*\n {2}Because: +kubectl scale/,
  ],
  [
    'a wait whose value went on changing after it became false',
    ({ kubectl, eventually }) => {
      kubectl.scale('deployment/web', 4)
      eventually('two', (c) => c.deployment('web').availableReplicas === 2, { within })
    },
    /availableReplicas = 4 .*\n {2}Changed by: .*, which made the condition false\n/,
  ],
  [
    'a condition that reads no object',
    ({ eventually }) => eventually('late', (c) => c.now < 0, { within }),
    /It read: +no API object, so the simulator cannot tell the cause($|\nWARN)/,
  ],
  [
    'the object of a view, without the fields that the view itself reads',
    ({ always }) => void always('paused', (c) => c.deployment('web').object?.spec.paused === true),
    /It read: +Deployment default\/web: spec.paused = undefined\n/,
  ],
  [
    'the pod of a view at which every has stopped',
    ({ always, kubectl, cluster }) => {
      always('no label', (c) =>
        c.deployment('web').pods.every((pod) => pod.object.metadata.labels?.['a'] === undefined),
      )
      kubectl.label(`pod/${cluster.deployment('web').pods[1]?.name}`, { a: 'b' })
    },
    /pods.length = 2\n +Pod default\/web-\S+: metadata.labels.a = undefined\n +Pod default\/web-\S+: metadata.labels.a = "b"\n/,
  ],
  [
    'equal items of a list in one line',
    ({ always }) =>
      void always('done', (c) => c.get('pods', { namespace: 'default' }).some((p) => p.status?.phase === 'Succeeded')),
    /items.length = 2\n +Pod default\/web-\S+ and 1 more: status.phase = "Running"\n +The condition was never/,
  ],
  [
    'only the last of many different items',
    ({ always }) => void always('x', (c) => c.get('namespaces').some(({ metadata }) => metadata.uid === 'x')),
    /items.length = 5\n +Namespace kube-public: .*\n +Namespace kube-system: .*\n +Namespace other: .*\n +… and 2 more with other values\n/,
  ],
  [
    'the unusual item of a filter, without its name as a field',
    ({ always, kubectl }) => {
      for (const name of 'abcdefghi')
        kubectl(`create configmap ${name} --from-literal=n=${Math.floor(name.charCodeAt(0) / 2)}`)
      always(
        'none',
        (c) =>
          c
            .get('configmaps', { namespace: 'default' })
            .filter(({ metadata, data }) => metadata.name.length === 1 && data?.['n'] === '48').length === 0,
      )
    },
    /ConfigMap default\/h and 1 more: data.n = "52"\n +ConfigMap default\/a: data.n = "48"\n +ConfigMap default\/kube-root-ca.crt: .*\n +… and 4 more/,
  ],
  [
    'the present object, and not that of an earlier view',
    ({ always, kubectl, cluster }) => {
      const before = cluster.deployment('web')
      kubectl.scale('deployment/web', 3)
      always('same', (c) => before.object?.spec.replicas === c.deployment('web').object?.spec.replicas)
    },
    /Deployment default\/web: spec.replicas = 3\n/,
  ],
  [
    'a name, if nothing else was read',
    ({ always }) =>
      void always('x', (c) => c.get('deployments', { namespace: 'default' }).some((d) => d.metadata.name === 'x')),
    /Deployment default\/web: metadata.name = "web"/,
  ],
  [
    'an Event',
    ({ always }) => void always('hot', (c) => c.events('deployment/web').some(({ reason }) => reason === 'Hot')),
    /Event default\/web\S*: reason = "ScalingReplicaSet"/,
  ],
  [
    'no fields if proxies change the result',
    ({ always, cluster }) => {
      const [first] = cluster.deployment('web').pods
      always('other', (c) =>
        c.get('pods', { namespace: 'default' }).every((pod) => pod.metadata.name !== '' && pod !== first?.object),
      )
    },
    /items.length = 2\n +The condition was never/,
  ],
  [
    'a command in the condition',
    ({ eventually }) =>
      eventually('b', (c) => c.deployment('web').available && c.exec('deploy/web', 'echo a').stdout === 'b', {
        within,
      }),
    /available = true\n +kubectl exec .*deploy\/web.*: exitCode = 0, stdout = "a\\n"/,
  ],
  [
    'a request in the condition',
    ({ eventually }) => eventually('up', (c) => c.request('http://absent').status === 200, { within }),
    /It read: +the request to absent:80\/ failed: no record.*$/,
  ],
  ['an assertion', ({ assert }) => assert.equal(1, 2), /expected 1 to be 2$/],
])('a failure explains %s, and no other workload', (_, body, expected) => {
  const text = formatDiagnostics(run(body))
  expect(text).toMatch(expected)
  expect(text).not.toContain('junk')
})

test('a wait outside a test shows what it read', () => {
  expect(() => base.fork().runUntil((c) => c.exists('secrets', 'key'), { within: 0 })).toThrow(
    /\n {2}It read: +Secret default\/key: exists = false$/,
  )
})

test('a wait does not call the items of a list its blockers', () => {
  expect(() => base.fork().runUntil((c) => c.get('pods').length === 0, { within: 0 })).toThrow(
    /items.length = \d+\n {2}These problems of listed objects may be unrelated:\n.*junk/,
  )
})

test('the summary of a command is about its target', () => {
  const cluster = base.fork()
  cluster.kubectl.scale('deployment/web', 3)
  const trace = cluster.history.trace()
  const { step = -1 } = listChanges(trace).findLast(({ kind }) => kind === 'command') ?? {}
  const { object, actor } = findDefaultSelection(trace, step, false)
  expect(object).toBe('deployments.apps/default/web')
  expect(actor).toMatch(/^kubectl/)
})

test('the HTML report has the same explanation', () => {
  const { cluster, failures } = run(addThirdPod)
  const [failure] = failures
  const trace = new ClusterTrace().append(traceCluster(cluster, failure && toRecordedFailure('test', failure)))
  const { lines = [] } = explainRun(trace, findOpeningStep(trace)) ?? {}
  expect(lines.at(-1)?.label).toBe('Changed by')
  expect(lines.map(({ text }) => text)).toEqual(failure?.explanation?.lines.map(({ text }) => text))
})

test.each([
  ['configmap', 'mode', 'data.mode = "slow"'],
  ['configmap', 'a.b', 'data["a.b"] = undefined'],
  ['configmap', 'password', 'data.password = (not shown: may be secret)'],
  ['configmap', 'url', 'data.url = (not shown: may be secret)'],
  ['secret', 'mode', 'data.mode = (not shown: may be secret)'],
])('a failure names the field of a %s that was read: %s', (kind, key, expected) => {
  const result = run(({ kubectl, eventually }) => {
    const literals = '--from-literal=mode=slow --from-literal=password=abc --from-literal=url=db://a:b@c'
    kubectl(`create ${kind === 'secret' ? 'secret generic' : kind} app ${literals}`)
    eventually('fast', (c) => c.get(kind as 'configmaps', 'app')?.data?.[key] === 'fast', { within })
  })
  expect(formatDiagnostics(result)).toContain(`default/app: ${expected}`)
})

const context = {
  count: 1,
  mode: 'slow',
  jobs: new Map([['a', 1]]),
  tokens: ['abc'],
  headers: { Authorization: 'abc', other: 'Bearer abc' },
  cached: { kind: 'Secret', data: { mode: 'abc' } },
}

test.each<[string, (data: typeof context) => unknown]>([
  ['context.count = 1', ({ count }) => count],
  ['context.mode = "slow"', ({ mode }) => mode],
  ['context.jobs = (not plain data)', ({ jobs }) => jobs.get('a')],
  ['context.tokens[0] = (not shown: may be secret)', ({ tokens }) => tokens[0]],
  ['context.headers.Authorization = (not shown: may be secret)', ({ headers }) => headers.Authorization],
  ['context.headers.other = (not shown: may be secret)', ({ headers }) => headers.other],
  ['context.cached.data.mode = (not shown: may be secret)', ({ cached }) => cached.data.mode],
])("a failure names the field of an actor's context that was read: %s", (expected, read) => {
  const result = run(({ cluster, always }) => {
    const actor = cluster.spawn(createMachine({ id: 'door', context, initial: 'shut', states: { shut: {} } }))
    always('zero', () => actor.getSnapshot().matches('shut') && read(actor.getSnapshot().context) === 0)
  })
  expect(formatDiagnostics(result)).toContain(`: state = shut, ${expected}\n`)
})

const HIDDEN = 'stdout = (not shown: may be secret)'

test.each([
  ['--from=secret/app', `exec deploy/web -- sh -c 'echo $V | cut -c 5-; exit 1'`, `1 (NonZeroExitCode), ${HIDDEN}`],
  ['--from=secret/app', 'exec deploy/web -- true', '0, stdout = ""'],
  ['--from=secret/app', 'get deploy/web -o jsonpath={.spec.replicas}', '0, stdout = "2"'],
  ['PASSWORD=mine1234', 'exec deploy/web -- echo a', `0, ${HIDDEN}`],
  ['V=mine1234', 'get deploy/web -o jsonpath={..containers[0].env[*].value}', `0, ${HIDDEN}`],
  ['V=plain', 'exec deploy/web -- printenv V', '0, stdout = "plain\\n"'],
  ['V=plain', 'get secret/app -o jsonpath={.data.v}', `0, ${HIDDEN}`],
  ['V=plain', 'get configmap/absent', '1 (NotFound), stdout = ""'],
])('with the variables %s, a wait without an output filter describes %s', (variables, line, expected) => {
  const cluster = base.fork()
  cluster.kubectl('create secret generic app --from-literal=v=mine1234')
  cluster.kubectl(`set env deployment/web ${variables}`)
  cluster.kubectl.rolloutStatus('deployment/web')
  cluster.run('10s')
  const wait = () => cluster.runUntil((c) => c.kubectl.attempt(line).stdout === 'b', { within: 0 })
  expect(wait).toThrow(`exitCode = ${expected}`)
  expect(wait).not.toThrow('1234')
})

test('a failed request is no traffic whose counters were never read', () => {
  const result = run(({ cluster, assert }) => assert.ok(cluster.request('http://kubernetes:81').failure))
  expect(formatDiagnostics(result)).toBe('')
})

test('harm that is reported after an outage is traced to its start', () => {
  const result = run(({ always, cluster, faults }) => {
    always('two ready', (c) => c.deployment('web').readyReplicas === 2)
    faults.inject({ kind: 'power', host: cluster.deployment('web').pods[0]?.nodeName ?? '', duration: '1s' })
    cluster.run('30s')
  })
  expect(formatDiagnostics(result)).toMatch(/Because: +node-\d lost power\n +node-\d was powered on/)
})

test('a condition that advances time is not called again for its report', () => {
  const cluster = base.fork()
  const condition = () => {
    cluster.kubectl('get nodes')
    return cluster.get('deployments', 'web')?.spec.replicas === 9
  }
  const log = new ReadLog(cluster.reader)
  log.record(condition)
  const { now } = cluster
  expect(log.describeFailure().join()).toContain('exists = true')
  expect(cluster.now).toBe(now)
})

test('a finished pod stays in pods but not in activePods, and a failure counts it', () => {
  const verdict = run(({ cluster, faults, eventually }) => {
    faults.inject({ kind: 'shutdown', host: cluster.deployment('web').pods[0]?.nodeName ?? '', duration: '30s' })
    cluster.run('1m')
    eventually('two active pods', (c) => c.deployment('web').activePods.length === 2)
    eventually('two pods', (c) => c.deployment('web').pods.length === 2, { within })
  })
  expect(formatDiagnostics(verdict)).toContain(
    'web: pods.length = 3 (1 of them finished; to leave out finished pods, read activePods)',
  )
})

test('a terminating pod is not active', () => {
  const cluster = base.fork()
  const name = cluster.deployment('web').pods[0]?.name
  cluster.kubectl(`delete pod ${name} --wait=false`)
  const { pods, activePods } = cluster.deployment('web')
  expect(pods.filter((pod) => !activePods.includes(pod))).toMatchObject([{ name }])
})

test('an invariant about the active pods of a deleted workload is inconclusive', () => {
  const verdict = run(({ always, kubectl }) => {
    always('at most two pods', (c) => c.deployment('web').activePods.length <= 2)
    kubectl('delete deployment web')
  })
  expect(verdict.inconclusive).toMatchObject([{ message: expect.stringContaining('had been removed') }])
})
