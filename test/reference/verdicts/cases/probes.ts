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
          const slices = c.get('endpointslices', 'default').filter(({ metadata }) => metadata.name.startsWith('web'))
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
    knownDifference: {
      kind: 'design',
      simulated: 'failed',
      reason: 'A simulated cluster is new, and a kubelet that is younger than the period delays the first probe.',
    },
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
]
