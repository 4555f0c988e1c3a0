/** Further tests that aim at the rules of the engine, through each kind of test. */
import { describe, expect, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { matchers } from '#cli/public-api/vitest/all-matchers'
import type { Cluster } from '#runtime/cluster/cluster'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { checkScenario, runModel } from '#runtime/public-api/testing'
import { executeScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { deployed, runBody, webDeployment } from '../fixtures.ts'
import {
  applying,
  checkDeploy,
  cronJob,
  HTTP_PROBE,
  isWebUp,
  joinDocuments,
  pod,
  runBesideWeb,
  runManifest,
  service,
  summarize,
  TOO_LARGE,
} from '../verdict-fixtures.ts'

describe('a scenario with a late problem', () => {
  test('fails when an exec readiness probe starts to fail', () => {
    const body: ScenarioBody = ({ apply, waitForReady, always }) => {
      apply(pod('failsAfter: 5h', { readinessProbe: { exec: { command: ['healthcheck'] } } }))
      waitForReady()
      always('db is ready', (c) => c.pod('db').ready)
    }
    expect(runBesideWeb(body)).toBe('failed')
  })

  test('fails when a scripted fault starts after two days', () => {
    expect(
      runBesideWeb(
        ({ faults }) => void faults.inject({ kind: 'delete', pods: 'deployment/web', start: { after: '48h' } }),
      ),
    ).toBe('failed')
  })

  test('fails when a nightly Job triggers a request fault', () => {
    const body: ScenarioBody = ({ apply, always, faults }) => {
      apply(cronJob('0 3 * * *'))
      faults.inject({ kind: 'fail-request', verb: 'create', resource: 'pods', status: 500, times: 1 })
      always('pods can be created', (c) => !c.get('events').some(({ reason }) => reason === 'FailedCreate'))
    }
    expect(runBesideWeb(body)).toBe('failed')
  })

  test('fails when a Deployment that cannot be scheduled reaches its deadline after an hour', () => {
    const body: ScenarioBody = ({ apply, always }) => {
      const large = webDeployment('resources: {requests: {cpu: 100}}').replaceAll('web', 'big')
      apply(large.replace('replicas: 1', 'progressDeadlineSeconds: 3600'))
      always('it progresses', (c) => !JSON.stringify(c.get('deploy', 'big')).includes('DeadlineExceeded'))
    }
    expect(runBesideWeb(body)).toBe('failed')
  })

  test('fails when slow traffic meets a server that breaks after six hours', () => {
    const body: ScenarioBody = ({ apply, waitForReady, traffic, always }) => {
      apply(joinDocuments(pod('failsAfter: 6h'), service('db')))
      waitForReady()
      const requests = traffic('http://db', { perSecond: 1 })
      always('no request fails', () => requests.failed === 0)
    }
    expect(runBesideWeb(body)).toBe('failed')
  })

  test('fails when a toleration of twelve hours ends on a node that stays off', () => {
    const tolerations = [{ operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 43_200 }]
    const body: ScenarioBody = ({ apply, waitForReady, always, faults }) => {
      apply(pod('', {}, { tolerations, nodeName: 'node-1' }))
      waitForReady()
      always('db stays', (c) => c.pod('db').object?.metadata.deletionTimestamp === undefined)
      faults.powerOff('node-1')
    }
    expect(summarize(executeScenario(scenario('test', { nodes: 2 }, body)))).toBe('failed')
  })

  test('fails when a crash after three hours hides behind an unschedulable pod', () => {
    const body: ScenarioBody = ({ apply, always }) => {
      apply(joinDocuments(pod('exitAfter: 180m; exitCode: 1'), TOO_LARGE.replace('"name":"db"', '"name":"big"')))
      always('db never restarts', (c) => c.pod('db').restarts === 0)
    }
    expect(runBesideWeb(body)).toBe('failed')
  })

  test('is inconclusive if its always is never true, however far it looks', () => {
    const body: ScenarioBody = ({ always }) => void always('db is ready', (c) => c.pod('db').object?.spec.hostNetwork)
    expect(summarize(runBody(body, { lookAhead: '1h' }))).toBe('inconclusive')
  })
})

describe('a correct scenario passes without a warning beside', () => {
  const AUTOSCALER = `{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web},
    spec: {maxReplicas: 5, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}}`
  const CLAIM = `{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
    spec: {storageClassName: '', accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`
  const losingTheSpareNode: ScenarioBody = ({ cluster, faults }) =>
    void faults.powerOff(cluster.deployment('web').pods[0]?.nodeName === 'node-1' ? 'node-2' : 'node-1')
  const sendingTraffic: ScenarioBody = ({ apply, run, traffic, always }) => {
    apply(service('web'))
    run('5s')
    const requests = traffic('http://web')
    always('no request fails', () => requests.failed === 0)
  }
  const twentyReplicas: ScenarioBody = ({ apply }) =>
    void apply(
      joinDocuments(
        webDeployment().replaceAll('web', 'api').replace('replicas: 1', 'replicas: 20'),
        cronJob('0 0 * * 0'),
      ),
    )

  test.each<[string, ScenarioBody, ClusterOptions?]>([
    ['a node that stays off', losingTheSpareNode, { nodes: 2 }],
    ['an idle autoscaler', applying(AUTOSCALER), { nodes: 1, metricsServer: true }],
    ['an autoscaler without metrics', applying(AUTOSCALER)],
    [
      'steady probes',
      applying(
        pod('', { readinessProbe: HTTP_PROBE, livenessProbe: { exec: { command: ['true'] } } }),
        cronJob('0 3 * * *'),
      ),
    ],
    ['steady traffic', sendingTraffic],
    ['three control planes and a nightly Job', applying(cronJob('0 3 * * *')), { nodes: 1, controlPlanes: 3 }],
    [
      'one of three control planes that stays off',
      ({ faults }) => void faults.powerOff('cp-3'),
      { nodes: 1, controlPlanes: 3 },
    ],
    ['a claim that stays pending', applying(CLAIM)],
    ['a cloud load balancer', applying(service('web', 'LoadBalancer')), { nodes: 1, cloud: 'aws' }],
    [
      'a container that sleeps in a loop',
      applying(pod('', { image: 'busybox', command: ['sh', '-c', 'while true; do sleep 30; done'] })),
    ],
    ['twenty replicas and a weekly Job', twentyReplicas],
  ])('%s', (_, body, cluster = undefined) => expect(runBesideWeb(body, cluster)).toBe('passed'))
})

test('a Job that runs every hour gets no warning, although it uses up the steps', () =>
  expect(runBesideWeb(applying(cronJob('0 * * * *')))).toBe('passed'))

test('no request is skipped while a condition reads the servers', () => {
  const body: ScenarioBody = ({ apply, run, traffic, always }) => {
    apply(joinDocuments(service('web'), pod('', {}, { activeDeadlineSeconds: 3 * 3_600 })))
    run('5s')
    const requests = traffic('http://web', { perSecond: 2 })
    always('web serves most requests', () => (Object.values(requests.servers)[0] ?? 0) >= requests.succeeded / 2)
  }
  expect(runBesideWeb(body)).toBe('passed, look-ahead')
})

describe('a search', () => {
  test('with random faults passes without a warning if nothing is pending', () => {
    const steady = scenario('steady', { nodes: 1 }, ({ apply, always, run }) => {
      apply(webDeployment())
      always('web is not scaled', (c) => c.deployment('web').desiredReplicas === 1)
      run('1m')
    })
    expect(summarize(checkScenario(steady, { seeds: 2, faults: ['crash'], every: '15s' }))).toBe('passed')
  })
})

describe('a model', () => {
  const run = async (manifest: string, options: object) =>
    summarize(
      await runModel({
        machine: createMachine({ initial: 'empty', states: { empty: { on: { add: 'added' } }, added: {} } }),
        setup: () => deployed.fork(),
        events: { add: (cluster: Cluster) => cluster.apply(manifest) },
        states: { empty: (c: Cluster) => !c.exists('pod', 'db'), added: (c: Cluster) => c.exists('pod', 'db') },
        ...options,
      }),
    )

  test('fails when its pod reaches a deadline after twenty hours', async () => {
    const always = { hasNotFailed: (c: Cluster) => c.pod('db').phase !== 'Failed' }
    expect(await run(pod('', {}, { activeDeadlineSeconds: 72_000 }), { always })).toBe('failed')
  })

  test('gets only the warning about the reference while the kubelet retries a pod that lacks a ConfigMap', async () => {
    const waiting = pod('', { envFrom: [{ configMapRef: { name: 'missing' } }] })
    expect(await run(waiting, { always: { isWebUp } })).toBe(
      'passed, Pod/default/db needs the ConfigMap default/missing',
    )
  })
})

describe('toAlwaysSatisfy', () => {
  function match(manifest: string, condition: (c: Cluster) => boolean | undefined, options: object) {
    const warn = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
    const cluster = deployed.fork()
    cluster.apply(manifest)
    const { pass } = matchers.toAlwaysSatisfy.call({} as never, cluster, condition, options)
    const warnings = warn.mock.calls.length
    warn.mockRestore()
    return { pass, warnings }
  }
  const hasNoRestart = (c: Cluster) => c.pod('db').restarts === 0

  test("does not look ahead with lookAhead: '0s'", () =>
    expect(match(pod('exitAfter: 120m; exitCode: 1'), hasNoRestart, { lookAhead: '0s' })).toEqual({
      pass: true,
      warnings: 0,
    }))

  test('fails at a crash after 30 hours with lookAhead: 48h', () =>
    expect(match(pod('exitAfter: 1800m; exitCode: 1'), hasNoRestart, { lookAhead: '48h' })).toEqual({
      pass: false,
      warnings: 0,
    }))

  test('names its own option in the advice on a late failure', () => {
    const cluster = deployed.fork()
    cluster.apply(pod('exitAfter: 30m; exitCode: 1'))
    const { message } = matchers.toAlwaysSatisfy.call({} as never, cluster, hasNoRestart)
    expect(message()).toContain('need not stay true that long, set "lookAhead" in the options of toAlwaysSatisfy.')
  })
})

describe('orrery run', () => {
  test('fails when a liveness probe kills a server that exits with 0', async () =>
    expect(await runManifest(pod('failsAfter: 2h', { image: 'nginx', livenessProbe: HTTP_PROBE }))).toBe('failed'))

  test('fails when a failed Job is removed at once', async () => {
    const failing = cronJob('0 3 * * *', 'exit 1').replace(
      'backoffLimit: 0',
      'backoffLimit: 0, ttlSecondsAfterFinished: 0',
    )
    expect(await runManifest(failing)).toMatch(/^failed/)
  })

  test('passes a pod that completes after an hour', async () =>
    expect(await runManifest(pod('exitAfter: 60m', {}, { restartPolicy: 'OnFailure' }))).toBe('passed'))
})

describe('the manifest check', () => {
  test('fails a long Job beside one that runs every minute', () => {
    const frequent = cronJob('* * * * *').replace('name: report', 'name: poll')
    expect(checkDeploy(joinDocuments(frequent, cronJob('0 3 * * *', 'sleep 7200; exit 1')))).toMatch(/^failed/)
  })

  test('passes a server beside a nightly Job of two hours', () =>
    expect(checkDeploy(joinDocuments(webDeployment(), cronJob('0 3 * * *', 'sleep 7200')))).toBe('passed'))
})
