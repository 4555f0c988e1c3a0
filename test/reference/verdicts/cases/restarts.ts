/** Containers that exit, and their back-off. */
import { deployment, pod, SHELL_IMAGE, shell } from '../manifests.ts'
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
]
