import * as nodeAssert from 'node:assert'
import { format, inspect } from 'node:util'
import { assert, describe, expect, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { UsageError } from '#actor-model/options/usage-error'
import { matchers } from '#cli/public-api/vitest/all-matchers'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { runModel } from '#runtime/testing/model/run-model'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { deployed, runBody } from '../../testing/engine/fixtures.ts'

const CHANGED = 'since you queried it'
const podName = deployed.deployment('web').pods[0]?.name ?? ''
const scale = ({ kubectl }: Pick<Cluster, 'kubectl'>, replicas: number) => kubectl.scale('deployment/web', replicas)
const play = (body: ScenarioBody) =>
  runScenario(scenario('test', {}, body), { cluster: deployed.fork(), within: '10s', stableFor: '2s', lookAhead: 0 })

describe('a field that has changed since its view was made', () => {
  const cluster = deployed.fork()
  const web = cluster.deployment('web')
  const pod = cluster.pod(podName)
  const node = cluster.node('node-1')
  const job = cluster.job('task')
  const cronJob = cluster.cronJob('report', { namespace: 'kube-public' })
  const { availableReplicas } = web
  scale(cluster, 0)
  cluster.kubectl('create job task --image=busybox -- echo')
  cluster.kubectl("create cronjob report -n kube-public --image=busybox --schedule='* * * * *' -- sleep 999")
  cluster.runUntil((c) => c.job('task').complete && c.cronJob('report', { namespace: 'kube-public' }).active === 1)
  cluster.kubectl('cordon node-1')

  test('is a usage error that shows both cures', () => {
    expect(() => web.availableReplicas).toThrow(
      new UsageError(
        '"availableReplicas" has changed from 1 to 0 since you queried it, and the result of a query does not update. ' +
          "For the present value, query again: cluster.deployment('web').availableReplicas. " +
          "For the earlier value, copy it at that time: const { availableReplicas } = cluster.deployment('web')",
      ),
    )
    expect([availableReplicas, cluster.deployment('web').availableReplicas]).toEqual([1, 0])
  })

  test('tells a condition to make its own query', () => {
    expect(() => cluster.runUntil(() => web.availableReplicas === 1)).toThrow(
      "does not update. Query inside the condition: cluster.deployment('web').availableReplicas. Copy the field beforehand only",
    )
  })

  test.each<[string, () => unknown]>([
    ["cluster.deployment('web').pods", () => web.pods],
    [`cluster.pod('${podName}').ready`, () => pod.ready],
    ["cluster.node('node-1').unschedulable", () => node.unschedulable],
    ["cluster.job('task').complete", () => job.complete],
    ["cluster.job('task').pods", () => job.pods],
    ["cluster.cronJob('report', { namespace: 'kube-public' }).active", () => cronJob.active],
  ])('names the query %s', (query, read) => expect(read).toThrow(`query again: ${query}.`))

  test.each<[string, () => unknown]>([
    ['a spread', () => ({ ...web })],
    ['JSON', () => JSON.stringify(web)],
    ['toMatchObject', () => expect(web).toMatchObject({ availableReplicas: 1 })],
    ['toHaveCondition', () => matchers.toHaveCondition.call({} as never, pod, 'Ready')],
  ])('is refused in %s', (_, read) => expect(read).toThrow(CHANGED))

  test('leaves the other fields, the object and console.log usable', () => {
    expect([web.image, web.object?.spec.replicas, web.actor.id]).toEqual(['nginx', 1, expect.any(String)])
    expect(node).toMatchObject({ ready: true })
    expect(matchers.toHaveCondition.call({} as never, node, 'Ready')).toMatchObject({ pass: true })
    expect(inspect(web)).toContain('availableReplicas: 1')
  })

  test('is found in the view of the cloud', () => {
    const cloudy = createCluster({ cloud: 'aws', nodes: 0 })
    const { cloud } = cloudy
    cloudy.addNode()
    cloudy.runUntil((c) => c.cloud.instances.some(({ name }) => name === 'node-1'))
    expect(() => cloud.instances).toThrow('query again: cluster.cloud.instances.')
    expect(cloud.loadBalancers).toEqual([])
  })
})

test('the pods of a view have changed once one of them is written, and not when another object is', () => {
  const cluster = deployed.fork()
  const web = cluster.deployment('web')
  cluster.kubectl('create configmap other')
  expect(web.pods).toEqual(deployed.deployment('web').pods)
  cluster.kubectl.label(`pod/${podName}`, { a: 'b' })
  expect(() => web.pods).toThrow(`"pods" has changed ${CHANGED}`)
})

describe('a condition that reads an earlier view', () => {
  test.each<[string, ScenarioBody]>([
    [
      'always',
      (s) => {
        const web = s.deployment('web')
        s.always('x', () => web.availableReplicas === 1)
        scale(s, 0)
      },
    ],
    [
      'always, beside a present value',
      (s) => {
        const web = s.deployment('web')
        s.always('x', (c) => c.node('node-1').ready && web.availableReplicas === 1)
        scale(s, 0)
      },
    ],
    [
      'eventually',
      (s) => {
        const web = s.deployment('web')
        scale(s, 2)
        s.eventually('x', () => web.availableReplicas === 1)
      },
    ],
    [
      'runUntil',
      (s) => {
        const web = s.deployment('web')
        scale(s, 2)
        s.runUntil(() => web.availableReplicas === 2)
      },
    ],
    [
      'a later evaluation of the condition that made it',
      (s) => {
        let web: ReturnType<Cluster['deployment']> | undefined
        s.always('x', (c) => (web ??= c.deployment('web')).desiredReplicas === 1)
        scale(s, 0)
      },
    ],
  ])('is refused at the change in %s', (_, body) => expect(() => play(body)).toThrow(CHANGED))

  test('passes without a warning while the field stays, and idle time is skipped as for a query', () => {
    const watch = (isEarlier: boolean) => {
      const cluster = deployed.fork()
      const web = cluster.deployment('web')
      const body: ScenarioBody = (s) => {
        s.always('x', (c) => (isEarlier ? web : c.deployment('web')).available)
        s.run('10m')
      }
      expect(runBody(body, { cluster, lookAhead: 0 }).result).toMatchObject({ failures: [], warnings: [] })
      return cluster.system.counts
    }
    expect(watch(true)).toEqual(watch(false))
  })

  test('may block after it has made the view itself', () => {
    const { status } = play((s) => {
      scale(s, 2)
      s.eventually('x', (c) => {
        const web = c.deployment('web')
        c.exec('deployment/web', 'sleep 4')
        return web.availableReplicas === 2 && web.pods.length === 2
      })
    })
    expect(status).toBe('passed')
  })

  test('is compared with the fork under test, if the view is older than that', async () => {
    const web = deployed.deployment('web')
    const outcome = runModel({
      machine: createMachine({ initial: 'up', states: { up: { on: { stop: 'down' } }, down: {} } }),
      setup: () => deployed.fork(),
      events: { stop: (c) => scale(c, 0) },
      states: { '*': (c) => c.node('node-1').ready && web.desiredReplicas === 1 },
      stableFor: 0,
      lookAhead: 0,
    })
    await expect(outcome).rejects.toThrow(CHANGED)
    expect(web.desiredReplicas).toBe(1)
  })
})

test('a view that a test makes on another cluster stays with that cluster', () => {
  const { status } = play((s) => {
    scale(s, 2)
    s.assert.equal(s.deployment('web').desiredReplicas, deployed.deployment('web').desiredReplicas + 1)
  })
  expect(status).toBe('passed')
})

describe('a field that a view lacks', () => {
  const view = deployed.pod(podName)

  test.each(['podIP', 'restartCount', 'length', 'x'])('is refused: %s', (field) => {
    expect(() => Reflect.get(view, field)).toThrow(
      `the summary cluster.pod('${podName}') has no field "${field}". Its fields are: name, namespace, labels, nodeName, ip, image, phase, statusText, ready, restarts, actor, container, machine, object.`,
    )
  })

  test('is refused with the way to it, if the API object has it', () => {
    expect(() => Reflect.get(view, 'spec')).toThrow('has no field "spec". Use "object?.spec".')
  })

  test('is not read by toHaveCondition if the object is missing', () => {
    const match = () => matchers.toHaveCondition.call({} as never, deployed.pod('absent'), 'Ready')
    expect(match).toThrow('the object does not exist')
  })

  const other = deployed.deployment('web')

  test.each<[string, () => unknown]>([
    ['toBe', () => expect(view).toBe(other)],
    ['toEqual', () => expect(view).toEqual(other)],
    ['toStrictEqual', () => expect([view]).toStrictEqual([other])],
    ['toMatchObject', () => expect(view).toMatchObject({ ready: false })],
    ['toContainEqual', () => expect([view]).toContainEqual(expect.objectContaining({ ready: false }))],
    ['toHaveProperty', () => expect(view).toHaveProperty('ready', false)],
    ['toBeUndefined', () => expect(view).toBeUndefined()],
    ['toBeOneOf', () => expect(view).toBeOneOf([other])],
    ['toHaveBeenCalledWith', () => expect(recordCall(view)).toHaveBeenCalledWith(other)],
    ["Chai's deepEqual", () => assert.deepEqual<unknown>(view, other)],
    ["Chai's include", () => assert.include(view, { ready: false })],
    ["Node's deepEqual", () => nodeAssert.deepEqual(view, other)],
    ["Node's deepStrictEqual", () => nodeAssert.deepStrictEqual(view, other)],
    ["Node's strictEqual", () => nodeAssert.strictEqual(view, other)],
  ])('does not hide the failure of %s', (_, check) => {
    expect(check).toThrow(expect.objectContaining({ name: expect.stringMatching(/^(Assertion)?Error$/) }))
  })

  test.each(['asymmetricMatch', 'inspect', 'href'])('may be probed by other libraries: %s', (field) => {
    expect(Reflect.get(view, field)).toBeUndefined()
  })

  test('may be probed by await, JSON and formatters', { tags: 'update' }, async () => {
    expect(await view).toBe(view)
    expect(JSON.parse(JSON.stringify(view))).toMatchObject({ ready: true })
    expect(format('%s %o', view, view)).toContain('ready: true')
    expect(deployed.cloud).toMatchInlineSnapshot(`
      {
        "instances": [],
        "loadBalancers": [],
        "routes": [],
      }
    `)
  })
})

function recordCall(argument: unknown) {
  const spy = vi.fn()
  spy(argument)
  return spy
}

describe('the status of a container', () => {
  const booted = deployed.fork()
  booted.apply(`{apiVersion: v1, kind: Pod, metadata: {name: api}, spec: {
    initContainers: [{name: migrate, image: busybox, command: ['true']}, {name: proxy, image: envoy, restartPolicy: Always}],
    containers: [{name: app, image: nginx}]}}`)
  const beforeScheduling = booted.pod('api').container('app')
  booted.runUntil((c) => c.pod('api').ready)

  test('is found for every kind of container', () => {
    const cluster = booted.fork()
    const body = { spec: { ephemeralContainers: [{ name: 'debug', image: 'busybox', command: ['sleep', '600'] }] } }
    const target = { resource: 'pods', name: 'api', subresource: 'ephemeralcontainers' } as const
    cluster.kubectl.request({ verb: 'patch', patchType: 'strategic', ...target, body })
    cluster.runUntil((c) => c.pod('api').container('debug')?.state?.running !== undefined)
    const pod = cluster.pod('api')
    expect(pod.container('migrate')?.state?.terminated?.exitCode).toBe(0)
    expect(['proxy', 'app'].map((name) => pod.container(name)?.image)).toEqual([
      expect.stringContaining('envoy'),
      expect.stringContaining('nginx'),
    ])
  })

  test.each([
    ['restarts', '"restartCount"'],
    ['statusText', '"state?.waiting?.reason"'],
    ['phase', '"state?.running"'],
    ['status', '"state?.running"'],
    ['exitCode', '"state?.terminated?.exitCode"'],
  ])('refuses %s with its cure', (field, cure) => {
    const read = (c: Cluster): unknown => Reflect.get(c.pod('api').container('app') ?? {}, field)
    expect(() => Reflect.get(booted.pod('api').container('app') ?? {}, field)).toThrow(cure)
    expect(() => booted.fork().runUntil((c) => read(c) === 1, { within: '1s' })).toThrow(cure)
  })

  test('equals the plain status', () => {
    const pod = booted.pod('api')
    const plain = structuredClone(pod.object?.status?.containerStatuses?.[0])
    expect(pod.container('app')).toEqual(plain)
    expect(pod.container('app')).toMatchObject({ name: 'app', restartCount: 0 })
    nodeAssert.deepStrictEqual(pod.container('app'), plain)
  })

  test('is undefined before the kubelet reports it, and without the pod', () => {
    expect([beforeScheduling, booted.pod('missing').container('app')]).toEqual([undefined, undefined])
  })

  test('is an error for a name that the pod lacks', () => {
    expect(() => booted.pod('api').container('ap')).toThrow(
      new UsageError('the pod default/api has no container "ap". Its containers are: migrate, proxy, app.'),
    )
  })

  test('is an error once it has changed, whereas that of another container is not', () => {
    const cluster = booted.fork()
    const pod = cluster.pod('api')
    cluster.faults.crash('pod/api')
    cluster.runUntil((c) => c.pod('api').container('app')?.restartCount === 1)
    expect(() => pod.container('app')).toThrow(CHANGED)
    expect(pod.container('proxy')?.restartCount).toBe(0)
  })

  test('refuses a field that has changed since the status was kept, and gives the others', () => {
    const cluster = booted.fork()
    const kept = cluster.pod('api').container('app')
    cluster.faults.crash('pod/api')
    cluster.runUntil((c) => c.pod('api').container('app')?.restartCount === 1)
    expect(() => kept?.restartCount).toThrow('"restartCount" of the container app has changed since you queried it')
    expect(() => cluster.runUntil(() => kept?.restartCount === 0)).toThrow(CHANGED)
    expect([kept?.name, kept?.image]).toEqual(['app', cluster.pod('api').container('app')?.image])
  })

  test('is shown when a wait for it fails', () => {
    const wait = () =>
      booted.fork().runUntil((c) => c.pod('api').container('app')?.restartCount === 1, { within: '1s' })
    expect(wait).toThrow(/restartCount\W+0/)
  })
})
