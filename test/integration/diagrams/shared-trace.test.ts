/** The diagrams of one moment share a trace, which builds and redacts the details of a step when they are read. */
import { inspect } from 'node:util'
import { describe, expect, test, vi } from 'vitest'
import { assign, createMachine } from 'xstate'
import { tryCall } from '#actor-model/base/try-call'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { TraceRecorder } from '#runtime/inspection/recording/recorder'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { drawLifecycle, drawSequence, drawTimeline } from '#runtime/public-api/diagrams'

/** In a selector, it appears in the details of steps long before anything makes it a secret. */
const VALUE = 'x7kq92mzt4'

const idle = createCluster({ nodes: 1 })
const deploy = (cluster: Cluster): void => {
  cluster.kubectl(`get pods --selector app=${VALUE}`)
  cluster.kubectl('create deployment web --image=nginx')
  cluster.waitForReady()
}
const deployed = idle.fork()
deploy(deployed)

const readDetails = (trace: ClusterTrace): string[] => trace.steps.map((_, i) => JSON.stringify(trace.getDetails(i)))
const createSecret = (cluster: Cluster) => cluster.kubectl(`create secret generic db --from-literal=key=${VALUE}`)

/** Records a run twice: with details that are built at each step, and with details that are built when they are read. */
function recordBothWays(run: (cluster: Cluster) => void) {
  const cluster = idle.fork()
  const eager = new TraceRecorder(cluster)
  const lazy = new TraceRecorder(cluster, { defersDetails: true })
  run(cluster)
  const expected = readDetails(new ClusterTrace().append(eager.takeChunk()))
  return { cluster, expected, trace: new ClusterTrace().append(lazy.takeLazyChunk()) }
}

describe('details that are read later', () => {
  test('equal those that are built at once, through a rollout, traffic and a failure', () => {
    const { expected, trace } = recordBothWays((cluster) => {
      deploy(cluster)
      cluster.kubectl('expose deployment web --port=80')
      cluster.kubectl('run client --image=busybox --restart=Never -- wget -qO- web')
      cluster.run('5s')
      cluster.system.operate({ op: 'powerOff', host: 'node-1' })
      cluster.run('2s')
    })
    expect(expected.join()).toContain(VALUE)
    expect(readDetails(trace)).toEqual(expected)
  })

  test("show what the user's context held at the step, although the user's code has changed it since", () => {
    const items = ['first']
    const holder = createMachine({ id: 'holder', context: {}, on: { take: { actions: assign(() => ({ items })) } } })
    const { expected, trace } = recordBothWays((cluster) => {
      cluster.spawn(holder).send({ type: 'take' })
      cluster.run('1s')
    })
    items.push('second')
    expect(expected.join()).toContain('["first"]')
    expect(readDetails(trace)).toEqual(expected)
  })

  test('still hide a value that has become a public name since', () => {
    const { cluster, expected, trace } = recordBothWays((recorded) => {
      deploy(recorded)
      createSecret(recorded)
    })
    getRedactor(cluster).addPublicName(VALUE)
    expect(expected.join()).toContain('app=<redacted>')
    expect(readDetails(trace)).toEqual(expected)
  })

  test('cannot be reached by serializing, copying or printing the trace', () => {
    const cluster = idle.fork()
    const recorder = new TraceRecorder(cluster, { defersDetails: true })
    cluster.kubectl(`get pods --selector app=${VALUE}`)
    createSecret(cluster)
    const chunk = recorder.takeLazyChunk()
    const trace = new ClusterTrace().append(chunk)
    const print = (value: unknown) =>
      inspect(value, { depth: null, showHidden: true, getters: true, maxArrayLength: null, maxStringLength: null })
    const { details } = chunk
    const texts = [
      JSON.stringify(trace),
      print(details),
      print({ ...details }),
      print(tryCall(() => structuredClone(details))),
    ]
    expect(readDetails(trace).join()).toContain('app=<redacted>')
    expect([...texts, ...readDetails(trace)].filter((text) => text.includes(VALUE))).toEqual([])
  })
})

describe('the diagrams of one moment', () => {
  test('share a replay, even with questions in between, and equal those of a fresh one', () => {
    const draw = (cluster: Cluster) => drawSequence(cluster, { object: 'deployment/web', messages: true })
    const expected = draw(deployed.fork())
    const cluster = deployed.fork()
    drawTimeline(cluster)
    cluster.why('deployment/web')
    const step = vi.spyOn(Object.getPrototypeOf(cluster.system), 'step')
    drawSequence(cluster, { actors: ['scheduler'] })
    expect(draw(cluster)).toBe(expected)
    cluster.why('deployment/web')
    expect(step).not.toHaveBeenCalled()
    step.mockRestore()
  })

  test('are not affected by a state function that changes its object', async () => {
    const cluster = deployed.fork()
    const expected = await drawLifecycle(cluster, 'pods', { format: 'mermaid' })
    const state = (object: object): string => String(Reflect.deleteProperty(object, 'status'))
    await drawLifecycle(cluster, 'pods', { format: 'mermaid', state })
    expect(await drawLifecycle(cluster, 'pods', { format: 'mermaid' })).toBe(expected)
  })

  test('show what has happened since the previous diagram', () => {
    const cluster = deployed.fork()
    expect(drawSequence(cluster)).not.toContain('checkpoint')
    cluster.note('checkpoint')
    expect(drawSequence(cluster)).toContain('checkpoint')
  })

  test.each<[string, (cluster: Cluster) => unknown]>([
    ['that the test has learned since, with no step', (cluster) => getRedactor(cluster).learnValue(VALUE)],
    [
      'of a Secret that was created and deleted since',
      (cluster) => [createSecret(cluster), cluster.kubectl('delete secret db')],
    ],
  ])('hide a value %s', (_, change) => {
    const cluster = deployed.fork()
    const read = () => readDetails(cluster.history.traceForDiagrams()).join()
    expect(read()).toContain(VALUE)
    change(cluster)
    expect(read().includes(VALUE)).toBe(false)
  })

  test('lose their trace when another cluster is drawn, so that only one stays in memory', () => {
    const [first, second] = [idle.fork(), idle.fork()]
    const trace = first.history.traceForDiagrams()
    expect(first.history.traceForDiagrams() === trace).toBe(true)
    second.history.traceForDiagrams()
    expect(first.history.traceForDiagrams() === trace).toBe(false)
  })
})
