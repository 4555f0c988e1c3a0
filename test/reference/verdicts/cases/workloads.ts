/** StatefulSets, DaemonSets, Jobs and CronJobs. */
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { cronJob, daemonSet, job, MISSING_IMAGE, NEW_IMAGE, OLD_IMAGE, statefulSet } from '../manifests.ts'
import { deploy, expectCompletion, SOON, updateImage } from '../steps.ts'
import type { VerdictCase } from '../types.ts'

function requireOrderedStart(s: ScenarioContext): void {
  s.always('db-1 waits for db-0', (c) => !c.exists('pods', 'db-1') || c.pod('db-0').ready)
}

function forbidOverlap(s: ScenarioContext): void {
  s.always('at most one Job is active', (c) => c.cronJob('tick').active <= 1)
  s.run('130s')
}

export const WORKLOAD_CASES: readonly VerdictCase[] = [
  {
    name: 'statefulset-order',
    body(s) {
      requireOrderedStart(s)
      deploy(s, statefulSet())
    },
  },
  {
    name: 'statefulset-parallel-order',
    body(s) {
      requireOrderedStart(s)
      deploy(s, statefulSet({ podManagementPolicy: 'Parallel' }))
    },
  },
  {
    name: 'statefulset-partition',
    body(s) {
      deploy(s, statefulSet({ updateStrategy: { rollingUpdate: { partition: 1 } } }))
      updateImage(s, NEW_IMAGE, 'statefulset/db')
      s.eventually(
        'one pod is updated',
        (c) => c.statefulSet('db').updatedReplicas === 1 && c.statefulSet('db').readyReplicas === 2,
        SOON,
      )
      s.assert.equal(s.pod('db-0').object?.spec.containers[0]?.image, OLD_IMAGE)
    },
  },
  {
    name: 'statefulset-undo',
    body(s) {
      deploy(s, statefulSet())
      updateImage(s, MISSING_IMAGE, 'statefulset/db')
      s.run('30s')
      s.kubectl.rolloutUndo('statefulset/db')
      s.eventually('db recovers', (c) => c.statefulSet('db').rolledOut, SOON)
    },
  },
  {
    name: 'daemonset-update',
    body(s) {
      deploy(s, daemonSet())
      const nodes = s.daemonSet('agent').availableReplicas
      s.always('at most one pod is unavailable', (c) => c.daemonSet('agent').availableReplicas >= nodes - 1)
      updateImage(s, NEW_IMAGE, 'daemonset/agent')
      s.eventually('agent is rolled out', (c) => c.daemonSet('agent').rolledOut, { within: nodes * 60_000 })
    },
  },
  {
    name: 'job-parallel',
    body(s) {
      s.apply(job('sleep 3; echo done', { completions: 4, parallelism: 2 }))
      s.always('at most two pods are active', (c) => c.job('task').active <= 2)
      expectCompletion(s)
      s.assert.equal(s.logs('job/task'), 'done\n')
    },
  },
  {
    name: 'job-backoff',
    body(s) {
      s.apply(job('exit 1', { backoffLimit: 2 }))
      s.eventually('three pods have failed', (c) => c.job('task').finished && c.job('task').failed === 3, SOON)
    },
  },
  {
    name: 'job-deadline',
    body(s) {
      s.apply(job('sleep 100', { activeDeadlineSeconds: 15 }))
      expectCompletion(s)
    },
  },
  {
    name: 'cron-forbid',
    body(s) {
      s.apply(cronJob('sleep 90', 'Forbid'))
      forbidOverlap(s)
    },
  },
  {
    name: 'cron-allow',
    body(s) {
      s.apply(cronJob('sleep 90', 'Allow'))
      forbidOverlap(s)
    },
  },
]
