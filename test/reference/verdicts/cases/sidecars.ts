/** Sidecars and init containers. */
import {
  deployment,
  execAction,
  fileProbe,
  IDLE,
  job,
  onSigterm,
  pod,
  SHARED_MOUNT,
  SHARED_VOLUME,
  SHELL_IMAGE,
  service,
  shell,
  sidecar,
} from '../manifests.ts'
import { deploy, expectCompletion, findContainerStatus, findPodCondition, isRunning, waitUntil } from '../steps.ts'
import type { VerdictCase } from '../types.ts'

export const SIDECAR_CASES: readonly VerdictCase[] = [
  {
    name: 'job-native-sidecar',
    body(s) {
      s.apply(job('sleep 2', {}, { initContainers: [sidecar('proxy', IDLE)] }))
      expectCompletion(s)
    },
  },
  {
    name: 'job-plain-sidecar',
    body(s) {
      s.apply(job('', {}, { containers: [shell('sleep 2'), shell(IDLE, { name: 'proxy' })] }))
      expectCompletion(s)
    },
  },
  {
    name: 'init-waits-for-service',
    body(s) {
      const initContainers = [shell('until wget -qO- http://web; do sleep 2; done', { name: 'wait' })]
      s.apply(pod({}, { initContainers }))
      s.run('20s')
      s.assert.equal(s.pod('app').phase, 'Pending')
      deploy(s, deployment({ replicas: 1 }), service())
    },
  },
  {
    // Only the signal waits for later sidecars, not the hook. The exit code of a sidecar does not fail the pod.
    name: 'sidecars-stop-in-reverse',
    body(s) {
      const lifecycle = { preStop: execAction('echo hook >> /shared/log') }
      const initContainers = [
        sidecar('first', onSigterm('cat /shared/log; exit 3'), { ...SHARED_MOUNT, lifecycle }),
        sidecar('second', onSigterm('sleep 12; echo second >> /shared/log; exit 0'), SHARED_MOUNT),
      ]
      s.apply(pod(shell('sleep 3'), { initContainers, restartPolicy: 'Never', ...SHARED_VOLUME }))
      waitUntil(s, (c) => c.pod('app').phase === 'Succeeded')
      s.assert.deepEqual(
        [s.logs('app', { container: 'first' }), findContainerStatus(s, 'first')?.state?.terminated?.exitCode],
        ['hook\nsecond\n', 3],
      )
    },
  },
  {
    // The sidecar restarts despite the policy of the pod, and the main container waits for it.
    name: 'sidecar-startup-fails',
    body(s) {
      const script = `if [ -f /shared/tried ]; then touch /tmp/ok; fi; touch /shared/tried; ${IDLE}`
      const proxy = sidecar('proxy', script, { ...SHARED_MOUNT, startupProbe: fileProbe({ periodSeconds: 3 }) })
      s.apply(pod(shell(IDLE), { initContainers: [proxy], restartPolicy: 'Never', ...SHARED_VOLUME }))
      waitUntil(s, (c) => isRunning(c, 'proxy'))
      s.assert.deepEqual(
        [s.pod('app').phase, findPodCondition(s, 'Initialized')?.status, findContainerStatus(s, 'proxy')?.ready],
        ['Pending', 'False', false],
      )
      const seconds = waitUntil(s, isRunning)
      s.assert.equal(findContainerStatus(s, 'proxy')?.restartCount, 1)
      s.assert(seconds < 25, 'the first restart of the sidecar was delayed')
    },
  },
  {
    // A sidecar in back-off makes the pod unready, and before 1.37 keeps the only regular container from restarting.
    name: 'sidecar-crash-loop',
    body(s) {
      const proxy = sidecar('proxy', 'until [ -f /shared/crash ]; do sleep 1; done; exit 1', SHARED_MOUNT)
      const main = shell('until [ -f /tmp/exit ]; do sleep 1; done', SHARED_MOUNT)
      s.apply(pod(main, { initContainers: [proxy], ...SHARED_VOLUME }))
      waitUntil(s, (c) => c.pod('app').ready)
      s.exec('app', 'touch /shared/crash')
      waitUntil(s, (c) => findContainerStatus(c, 'proxy')?.restartCount === 3)
      s.run('4s')
      s.exec('app', 'touch /tmp/exit')
      s.run('12s')
      s.assert.deepEqual(
        [
          s.pod('app').phase,
          s.pod('app').ready,
          findPodCondition(s, 'Initialized')?.status,
          findContainerStatus(s)?.restartCount,
        ],
        ['Running', false, 'True', 0],
      )
    },
  },
  {
    // The readiness of a sidecar counts for the pod, but does not delay the main container.
    name: 'sidecar-unready',
    body(s) {
      s.apply(pod(shell(IDLE), { initContainers: [sidecar('proxy', IDLE, { readinessProbe: fileProbe() })] }))
      waitUntil(s, isRunning)
      s.run('8s')
      const { status, message } = findPodCondition(s, 'Ready') ?? {}
      s.assert.deepEqual([status, message], ['False', 'containers with unready status: [proxy]'])
      s.exec('app', 'touch /tmp/ok', { container: 'proxy' })
      s.assert(waitUntil(s, (c) => c.pod('app').ready) < 10, 'the pod stayed unready')
    },
  },
  {
    // A failed init container ends a pod that never restarts, and the earlier sidecar with it.
    name: 'init-fails-after-sidecar',
    body(s) {
      const initContainers = [sidecar('proxy', IDLE), shell('sleep 2; exit 4', { name: 'migrate' })]
      s.apply(pod(shell(IDLE), { initContainers, restartPolicy: 'Never' }))
      waitUntil(s, (c) => c.pod('app').phase === 'Failed')
      s.run('8s')
      s.assert.deepEqual(
        [
          findContainerStatus(s, 'proxy')?.state?.terminated?.exitCode,
          findContainerStatus(s, 'migrate')?.state?.terminated?.exitCode,
          findContainerStatus(s)?.state?.waiting?.reason,
        ],
        [0, 4, 'PodInitializing'],
      )
    },
  },
  {
    // A main container that ignores SIGTERM uses up the grace period. The sidecar then gets two seconds.
    name: 'sidecar-after-grace-period',
    body(s) {
      const initContainers = [sidecar('proxy', onSigterm('sleep 10; exit 0'))]
      const main = { image: SHELL_IMAGE, command: ['sleep', '100000'] }
      s.apply(pod(main, { initContainers, terminationGracePeriodSeconds: 8 }))
      waitUntil(s, (c) => c.pod('app').ready)
      s.kubectl.delete('pod/app', { wait: false })
      const seconds = waitUntil(s, (c) => !c.exists('pods', 'app'))
      s.assert(seconds > 9, 'the sidecar had no time of its own')
      s.assert(seconds < 16, 'the sidecar outlasted the grace period')
    },
  },
]
