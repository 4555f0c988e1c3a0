/** Liveness, readiness and startup probes. */
import { deployment, fileProbe, httpProbe, IDLE, onSigterm, pod, SHELL_IMAGE, service, shell } from '../manifests.ts'
import {
  deploy,
  findContainerStatus,
  findPodCondition,
  forbidRestarts,
  getFirstPodName,
  isRunning,
  listEventReasons,
  SOON,
  waitUntil,
} from '../steps.ts'
import type { VerdictCase } from '../types.ts'

const SLOW_START = `sleep 35; touch /tmp/ok; ${IDLE}`

export const PROBE_CASES: readonly VerdictCase[] = [
  {
    name: 'liveness-slow-start',
    body(s) {
      s.apply(pod(shell(SLOW_START, { livenessProbe: fileProbe() }), { terminationGracePeriodSeconds: 5 }))
      forbidRestarts(s)
      s.run('1m')
    },
  },
  {
    name: 'startup-probe',
    body(s) {
      s.apply(pod(shell(SLOW_START, { livenessProbe: fileProbe(), startupProbe: fileProbe({ failureThreshold: 20 }) })))
      forbidRestarts(s)
      s.eventually('the pod is ready', (c) => c.pod('app').ready, SOON)
    },
  },
  {
    name: 'probe-wrong-port',
    body(s) {
      deploy(s, deployment({ replicas: 1 }, { ports: [{ containerPort: 80 }], readinessProbe: httpProbe('/', 8080) }))
    },
  },
  {
    name: 'probe-wrong-path',
    body(s) {
      deploy(s, deployment({ replicas: 1 }, { readinessProbe: httpProbe('/healthz') }))
    },
  },
  {
    name: 'unready-leaves-service',
    body(s) {
      deploy(s, deployment({}, shell(`touch /tmp/ok; ${IDLE}`, { readinessProbe: fileProbe() })), service())
      s.exec(getFirstPodName(s), 'rm /tmp/ok')
      s.eventually(
        'one endpoint is ready',
        (c) => {
          const slices = c
            .get('endpointslices', { namespace: 'default' })
            .filter(({ metadata }) => metadata.name.startsWith('web'))
          const endpoints = slices.flatMap((slice) => slice.endpoints ?? [])
          return endpoints.filter(({ conditions }) => conditions?.ready).length === 1
        },
        SOON,
      )
    },
  },
  {
    // A command that times out fails the probe, whose own grace period then applies.
    name: 'liveness-timeout-grace',
    body(s) {
      const livenessProbe = {
        exec: { command: ['sleep', '5'] },
        initialDelaySeconds: 5,
        periodSeconds: 5,
        failureThreshold: 1,
        terminationGracePeriodSeconds: 4,
      }
      s.apply(pod({ image: SHELL_IMAGE, command: ['sleep', '100000'], livenessProbe }))
      waitUntil(s, isRunning)
      const seconds = waitUntil(s, (c) => c.pod('app').restarts === 1)
      s.assert(seconds > 7 && seconds < 25, 'the restart did not follow the grace period of the probe')
      const terminated = findContainerStatus(s)?.lastState?.terminated
      s.assert.deepEqual([terminated?.exitCode, terminated?.reason], [137, 'Error'])
      s.assert.deepEqual(listEventReasons(s, /Killing|Unhealthy|BackOff/), ['Killing', 'Unhealthy'])
    },
  },
  {
    // The readiness probe runs as soon as the startup probe has succeeded.
    name: 'readiness-follows-startup',
    body(s) {
      const startupProbe = fileProbe({ periodSeconds: 2, failureThreshold: 30 })
      const readinessProbe = fileProbe({ periodSeconds: 90 })
      s.apply(pod(shell(`sleep 10; touch /tmp/ok; ${IDLE}`, { startupProbe, readinessProbe })))
      waitUntil(s, (c) => findContainerStatus(c)?.started === true)
      s.assert(waitUntil(s, (c) => c.pod('app').ready) < 5, 'the readiness probe waited for its period')
    },
  },
  {
    // A terminating pod keeps its readiness probe, but not its liveness probe.
    name: 'probes-while-terminating',
    body(s) {
      const probe = fileProbe({ periodSeconds: 2, failureThreshold: 2 })
      const script = `touch /tmp/ok; ${onSigterm('sleep 8; rm /tmp/ok; sleep 100')}`
      s.apply(
        pod(shell(script, { livenessProbe: probe, readinessProbe: probe }), { terminationGracePeriodSeconds: 40 }),
      )
      waitUntil(s, (c) => c.pod('app').ready)
      s.kubectl.delete('pod/app', { wait: false })
      s.run('4s')
      const wasReady = findPodCondition(s, 'Ready')?.status
      s.run('22s')
      const hasLivenessFailed = s.events('pod/app').some(({ message }) => message?.startsWith('Liveness'))
      s.assert.deepEqual(
        [wasReady, findPodCondition(s, 'Ready')?.status, isRunning(s), hasLivenessFailed],
        ['True', 'False', true, false],
      )
    },
  },
  {
    // Readiness needs three successes in a row, and ends with the first failure.
    name: 'readiness-thresholds',
    body(s) {
      const readinessProbe = fileProbe({ periodSeconds: 6, successThreshold: 3, failureThreshold: 1 })
      s.apply(pod(shell(IDLE, { readinessProbe })))
      waitUntil(s, isRunning)
      s.run('5s')
      s.exec('app', 'touch /tmp/ok')
      const untilReady = waitUntil(s, (c) => c.pod('app').ready)
      s.exec('app', 'rm /tmp/ok')
      const untilUnready = waitUntil(s, (c) => !c.pod('app').ready)
      s.assert(untilReady > 10 && untilReady < 21, 'readiness did not take three probes')
      s.assert(untilUnready < 9, 'one failure did not end readiness')
    },
  },
  {
    // The first probe of each kind after the initial delay is the next tick of its period.
    name: 'initial-delay-waits-for-tick',
    body(s) {
      const readinessProbe = fileProbe({ initialDelaySeconds: 10, periodSeconds: 40 })
      s.apply(pod(shell(`touch /tmp/ok; ${IDLE}`, { readinessProbe })))
      waitUntil(s, isRunning)
      const seconds = waitUntil(s, (c) => c.pod('app').ready)
      s.assert(seconds > 30, 'the probe ran before its tick')
      s.assert(seconds < 45, 'the probe ran after its tick')
    },
  },
  {
    // A container that its startup probe kills fails a pod that never restarts, unless it exits with 0.
    name: 'startup-probe-ends-pod',
    body(s) {
      const startupProbe = fileProbe({ periodSeconds: 2, failureThreshold: 2 })
      s.apply(pod(shell(IDLE, { startupProbe }), { restartPolicy: 'Never' }))
      waitUntil(s, (c) => findContainerStatus(c)?.state?.terminated !== undefined)
      s.run('8s')
      s.assert.deepEqual(
        [s.pod('app').phase, s.pod('app').restarts, findPodCondition(s, 'Ready')?.reason],
        ['Succeeded', 0, 'PodCompleted'],
      )
    },
  },
  {
    // A probe whose command does not exist reports an error, which is no failure, so nothing restarts.
    name: 'liveness-command-missing',
    body(s) {
      const livenessProbe = { exec: { command: ['/bin/check-health'] }, periodSeconds: 2, timeoutSeconds: 4 }
      s.apply(pod(shell(IDLE, { livenessProbe })))
      waitUntil(s, isRunning)
      s.run('20s')
      s.assert.deepEqual([s.pod('app').restarts > 0, listEventReasons(s, /Killing|Unhealthy/)], [false, ['Unhealthy']])
    },
  },
]
