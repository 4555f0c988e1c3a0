/** Lifecycle hooks and grace periods. */
import {
  execAction,
  fileProbe,
  IDLE,
  onSigterm,
  pod,
  SHARED_MOUNT,
  SHARED_VOLUME,
  SHELL_IMAGE,
  shell,
} from '../manifests.ts'
import { deploy, findContainerStatus, findPodCondition, isRunning, listEventReasons, waitUntil } from '../steps.ts'
import type { VerdictCase } from '../types.ts'

export const HOOK_CASES: readonly VerdictCase[] = [
  {
    name: 'post-start-fails',
    body(s) {
      deploy(s, pod(shell(IDLE, { lifecycle: { postStart: execAction('exit 1') } })))
    },
  },
  {
    name: 'pre-stop-delays',
    body(s) {
      deploy(s, pod({ lifecycle: { preStop: { exec: { command: ['sleep', '15'] } } } }))
      s.kubectl.delete('pod/app', { wait: false })
      s.run('10s')
      s.assert(s.exists('pods', 'app'))
      s.eventually('the pod is gone', (c) => !c.exists('pods', 'app'), { within: '20s' })
    },
  },
  {
    name: 'ignores-sigterm',
    body(s) {
      deploy(s, pod({ image: SHELL_IMAGE, command: ['sleep', '100000'] }))
      s.kubectl.delete('pod/app', { wait: false })
      s.eventually('the pod is gone', (c) => !c.exists('pods', 'app'), { within: '20s' })
    },
  },
  {
    // The hook delays the next container, and before 1.36 every update of the status.
    name: 'post-start-blocks',
    body(s) {
      const containers = [
        shell(IDLE, { ...SHARED_MOUNT, lifecycle: { postStart: execAction('sleep 30; touch /shared/hook') } }),
        shell(`ls /shared; ${IDLE}`, { name: 'second', ...SHARED_MOUNT }),
      ]
      s.apply(pod({}, { containers, ...SHARED_VOLUME }))
      s.run('25s')
      const duringHook = [
        s.pod('app').phase,
        findContainerStatus(s)?.state?.waiting?.reason,
        findPodCondition(s, 'PodReadyToStartContainers')?.status,
      ]
      waitUntil(s, (c) => c.pod('app').ready)
      s.run('2s')
      s.assert.equal(s.logs('app', { container: 'second' }), 'hook\n')
      s.assert.deepEqual(duringHook, ['Pending', 'ContainerCreating', 'False'])
    },
  },
  {
    // After a hook has used up the grace period, the container still gets SIGTERM and two seconds.
    name: 'pre-stop-outlasts-grace',
    body(s) {
      const lifecycle = { preStop: execAction('sleep 100') }
      s.apply(pod(shell(onSigterm('sleep 1; exit 7'), { lifecycle }), { terminationGracePeriodSeconds: 10 }))
      waitUntil(s, (c) => c.pod('app').ready)
      s.kubectl.delete('pod/app', { wait: false })
      const seconds = waitUntil(s, (c) => c.pod('app').phase !== 'Running')
      s.assert.deepEqual([s.pod('app').phase, findContainerStatus(s)?.state?.terminated?.exitCode], ['Failed', 7])
      s.assert(seconds > 8 && seconds < 18, 'the hook did not end with the grace period')
    },
  },
  {
    // A failed liveness probe runs the hook, and restarts the container even though it exits with 0.
    name: 'pre-stop-on-liveness',
    body(s) {
      const lifecycle = {
        postStart: { sleep: { seconds: 0 } },
        preStop: execAction('echo hook >> /shared/log; exit 1'),
      }
      const script = `touch /tmp/ok; ${onSigterm('echo signal >> /shared/log; exit 0')}`
      const container = shell(script, { ...SHARED_MOUNT, lifecycle, livenessProbe: fileProbe({ periodSeconds: 2 }) })
      s.apply(pod(container, { restartPolicy: 'OnFailure', ...SHARED_VOLUME }))
      waitUntil(s, isRunning)
      s.run('2s')
      s.exec('app', 'rm /tmp/ok')
      s.run('25s')
      s.assert.deepEqual([s.pod('app').phase, s.pod('app').restarts], ['Running', 1])
      s.assert.equal(s.exec('app', 'cat /shared/log').stdout, 'hook\nsignal\n')
      s.assert.deepEqual(listEventReasons(s, /Hook/), ['FailedPreStopHook'])
    },
  },
  {
    // The container is killed through its preStop hook, and a pod that never restarts keeps the exit code.
    name: 'post-start-fails-once',
    body(s) {
      const lifecycle = { postStart: execAction('sleep 2; exit 1'), preStop: execAction('touch /tmp/hook') }
      const script = onSigterm('ls /tmp; exit 5')
      s.apply(pod(shell(script, { lifecycle }), { restartPolicy: 'Never' }))
      waitUntil(s, (c) => c.pod('app').phase === 'Failed')
      s.run('3s')
      s.assert.deepEqual(
        [findContainerStatus(s)?.state?.terminated?.exitCode, s.logs('app'), listEventReasons(s, /Hook|Killing/)],
        [5, 'hook\n', ['FailedPostStartHook', 'Killing']],
      )
    },
  },
  {
    // This fails: a second deletion with a shorter grace period does not hasten the end of a stopping container.
    name: 'grace-period-shortened',
    body(s) {
      s.apply(pod({ image: SHELL_IMAGE, command: ['sleep', '100000'] }, { terminationGracePeriodSeconds: 70 }))
      waitUntil(s, (c) => c.pod('app').ready)
      s.kubectl.delete('pod/app', { wait: false })
      s.run('5s')
      s.kubectl('delete pod/app --wait=false --grace-period=10')
      s.assert(waitUntil(s, (c) => !c.exists('pods', 'app')) < 30, 'the first grace period still applied')
    },
  },
  {
    // A pod that is past its deadline is stopped with its hook and its grace period.
    name: 'deadline-runs-pre-stop',
    body(s) {
      const lifecycle = { preStop: execAction('touch /tmp/hook') }
      s.apply(pod(shell(onSigterm('ls /tmp; exit 0'), { lifecycle }), { activeDeadlineSeconds: 10 }))
      waitUntil(s, (c) => c.pod('app').phase === 'Failed')
      s.run('8s')
      s.assert.deepEqual(
        [s.pod('app').object?.status?.reason, findContainerStatus(s)?.state?.terminated?.exitCode, s.logs('app')],
        ['DeadlineExceeded', 0, 'hook\n'],
      )
    },
  },
]
