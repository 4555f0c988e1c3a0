/** Containers that exit, and their back-off. */
import { deployment, execAction, IDLE, pod, SHARED_MOUNT, SHARED_VOLUME, SHELL_IMAGE, shell } from '../manifests.ts'
import {
  deploy,
  findContainerStatus,
  forbidRestarts,
  getObservedGeneration,
  isRunning,
  updateImage,
  waitUntil,
} from '../steps.ts'
import type { VerdictCase } from '../types.ts'

export const RESTART_CASES: readonly VerdictCase[] = [
  {
    name: 'crash-loop',
    body(s) {
      deploy(s, deployment({ replicas: 1 }, shell('sleep 15; exit 1')))
    },
  },
  {
    name: 'restarts-in-70s',
    body(s) {
      s.apply(pod(shell('exit 1')))
      s.run('70s')
      s.assert.equal(s.pod('app').restarts, 3)
    },
  },
  {
    name: 'missing-command',
    body(s) {
      deploy(s, pod({ image: SHELL_IMAGE, command: ['bash', '-c', 'sleep 100000'] }))
    },
  },
  {
    name: 'exit-after-an-hour',
    knownDifference: { kind: 'design', simulated: 'failed', reason: 'Only the simulator looks ahead to the exit.' },
    body(s) {
      deploy(s, pod(shell('sleep 3600')))
      forbidRestarts(s)
    },
  },
  {
    // The status shows the exit until the next sync of the pod, and only then the back-off.
    name: 'status-during-back-off',
    body(s) {
      s.apply(pod(shell('sleep 3; echo broken; exit 2', { terminationMessagePolicy: 'FallbackToLogsOnError' })))
      waitUntil(s, (c) => c.pod('app').restarts === 3)
      waitUntil(s, (c) => !isRunning(c))
      s.run('5s')
      const earlyReason = findContainerStatus(s)?.state?.terminated?.reason
      s.run('20s')
      const status = findContainerStatus(s)
      s.assert.deepEqual(
        [earlyReason, status?.state?.waiting?.reason, status?.lastState?.terminated?.message],
        ['Error', 'CrashLoopBackOff', 'broken\n'],
      )
      s.assert.match(status?.state?.waiting?.message, /^back-off 40s /)
    },
  },
  {
    // A new image starts at once, and that restart begins a new back-off.
    name: 'new-image-ends-back-off',
    body(s) {
      s.apply(pod(shell('exit 1')))
      waitUntil(s, (c) => c.pod('app').restarts === 3)
      s.run('4s')
      updateImage(s, 'busybox:1.37', 'pod/app')
      s.assert(waitUntil(s, (c) => c.pod('app').restarts >= 4) < 20, 'the new image waited for the old back-off')
      s.assert(waitUntil(s, (c) => c.pod('app').restarts >= 5) > 7, 'the new image had no back-off')
      s.assert.equal(getObservedGeneration(s), '2')
    },
  },
  {
    // An init container is retried with back-off, and the pod stays Pending.
    name: 'init-container-retries',
    body(s) {
      const script = 'echo try >> /shared/log; [ $(wc -l < /shared/log) -ge 3 ]'
      s.apply(
        pod(shell(IDLE), { initContainers: [shell(script, { name: 'init', ...SHARED_MOUNT })], ...SHARED_VOLUME }),
      )
      const seconds = waitUntil(s, isRunning)
      s.assert.deepEqual([findContainerStatus(s, 'init')?.restartCount, findContainerStatus(s)?.restartCount], [2, 0])
      s.assert(seconds > 10 && seconds < 35, 'the second retry did not wait for about ten seconds')
    },
  },
  {
    // With OnFailure, a container that has succeeded stays down while its neighbour is retried.
    name: 'on-failure-restarts-one',
    body(s) {
      const containers = [shell('exit 0'), shell('sleep 1; exit 1', { name: 'second' })]
      s.apply(pod({}, { containers, restartPolicy: 'OnFailure' }))
      waitUntil(s, (c) => findContainerStatus(c, 'second')?.restartCount === 2)
      const main = findContainerStatus(s)
      s.assert.deepEqual(
        [s.pod('app').phase, main?.restartCount, main?.state?.terminated?.reason, s.pod('app').ready],
        ['Running', 0, 'Completed', false],
      )
    },
  },
  {
    // A new image restarts the container through its hook. Only the volume survives.
    name: 'new-image-keeps-volume',
    body(s) {
      const lifecycle = { preStop: execAction('touch /shared/hook /tmp/hook') }
      s.apply(pod(shell(IDLE, { ...SHARED_MOUNT, lifecycle }), SHARED_VOLUME))
      waitUntil(s, (c) => c.pod('app').ready)
      updateImage(s, 'busybox:1.37', 'pod/app')
      waitUntil(s, (c) => c.pod('app').restarts === 1 && isRunning(c))
      s.assert.deepEqual(
        [s.exec('app', 'ls /shared; ls /tmp').stdout, findContainerStatus(s)?.lastState?.terminated?.exitCode],
        ['hook\n', 0],
      )
    },
  },
]
