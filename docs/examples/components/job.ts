/** What the Job controller promises about a Job that needs 3 successes, runs 2 pods at a time, and retries twice. */
import { type Cluster, type ClusterOptions, createCluster, getObjectCondition } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'job',
  description:
    'The Job has completions 3, parallelism 2 and backoffLimit 2. A pod has two containers. Exit codes 42 and 44 are fatal, 1 and 43 count, and others are ignored.',
  initial: 'twoRunning',
  states: {
    twoRunning: {
      on: {
        podSucceeds: 'oneDoneTwoRunning',
        podExitsWith42And1: 'failedNoneRunning',
        podExitsWith1And44: 'failedNoneRunning',
        podFailsWithNoRetries: 'failedWithoutRetry',
      },
    },
    oneDoneTwoRunning: { on: { podSucceeds: 'twoDoneOneRunning', suspend: 'oneDoneNoneRunning' } },
    oneDoneNoneRunning: { on: { resume: 'oneDoneTwoRunning' } },
    twoDoneOneRunning: {
      on: { podFails: { target: 'firstRetry', meta: { answer: 'retry after 10 s' } } },
    },
    firstRetry: { on: { podFails: { target: 'secondRetry', meta: { answer: 'retry after 20 s' } } } },
    secondRetry: {
      on: {
        podExitsWith3And0: { target: 'failureIgnored', meta: { answer: 'retry after 40 s' } },
        podFails: { target: 'backoffLimitExceeded', meta: { answer: 'no retry' } },
      },
    },
    failureIgnored: { on: { podSucceeds: 'complete' } },
    complete: {},
    backoffLimitExceeded: {},
    failedNoneRunning: {},
    failedWithoutRetry: {},
  },
})

/** A container runs until the test writes its exit code to a file. */
const COMMAND = `[sh, -c, 'until [ -s /tmp/code ]; do sleep 4; done; exit $(cat /tmp/code)']`
/** A fatal exit code matches both rules, so their order matters. */
const JOB = `
apiVersion: batch/v1
kind: Job
metadata: { name: work }
spec:
  completions: 3
  parallelism: 2
  backoffLimit: 2
  podFailurePolicy:
    rules:
      - { action: FailJob, onExitCodes: { operator: In, values: [42, 44] } }
      - { action: Ignore, onExitCodes: { operator: NotIn, values: [1, 43] } }
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 2
      containers:
        - { name: first, image: 'busybox:1.37', command: ${COMMAND} }
        - { name: last, image: 'busybox:1.37', command: ${COMMAND} }`

const listUnfinishedPods = (c: Cluster) =>
  c.pods({ namespace: 'default' }).filter(({ phase }) => phase !== 'Succeeded' && phase !== 'Failed')

/** Makes the two containers of a running pod exit with these codes, and returns the pod's name. */
function exitPod(c: Cluster, first: number, last: number): string {
  const name = listUnfinishedPods(c)[0]?.name ?? ''
  c.kubectl(`exec ${name} -c first -- sh -c 'echo ${first} > /tmp/code'`)
  c.kubectl(`exec ${name} -c last -- sh -c 'echo ${last} > /tmp/code'`)
  return name
}

/** Fails the only running pod, and answers with the time from its end to the creation of the next one. */
function failPod(c: Cluster, first: number, last: number): string {
  const name = exitPod(c, first, last)
  const findRetry = () => listUnfinishedPods(c).find((pod) => pod.name !== name)
  c.runUntil(() => findRetry() !== undefined || c.job('work').finished)
  const createdAt = findRetry()?.object.metadata.creationTimestamp
  if (createdAt === undefined) return 'no retry'
  const statuses = c.pod(name).object?.status?.containerStatuses ?? []
  const failedAt = Math.max(...statuses.map(({ state }) => Date.parse(state?.terminated?.finishedAt ?? '')))
  const seconds = (Date.parse(createdAt) - failedAt) / 1000
  // Timestamps have whole seconds, so a delay may appear one second longer.
  return `retry after ${seconds - (seconds % 2)} s`
}

/** Returns a condition on the Job's counts of pods, and on the reason for which it is suspended or has finished. */
const has = (expected: { active: number; succeeded: number; failed: number; reason?: string }) => (c: Cluster) => {
  const job = c.job('work')
  const conditions = ['Suspended', 'Complete', 'Failed'].map((type) => getObjectCondition(job.object, type))
  return (
    conditions.find((condition) => condition?.status === 'True')?.reason === expected.reason &&
    job.succeeded === expected.succeeded &&
    job.failed === expected.failed &&
    job.active === expected.active &&
    listUnfinishedPods(c).length === expected.active &&
    listUnfinishedPods(c).every(({ ready }) => ready)
  )
}

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup() {
    const cluster = createCluster({ nodes: 1, ...clusterOptions })
    cluster.apply(JOB)
    return cluster
  },
  events: {
    podSucceeds: (c) => exitPod(c, 0, 0),
    podFails: (c) => failPod(c, 1, 43),
    podExitsWith3And0: (c) => failPod(c, 3, 0),
    podExitsWith42And1: (c) => exitPod(c, 42, 1),
    podExitsWith1And44: (c) => exitPod(c, 1, 44),
    podFailsWithNoRetries(c) {
      c.kubectl.patch('job/work', { spec: { backoffLimit: 0 } })
      exitPod(c, 0, 1)
    },
    suspend: (c) => c.kubectl.patch('job/work', { spec: { suspend: true } }),
    resume: (c) => c.kubectl.patch('job/work', { spec: { suspend: false } }),
  },
  states: {
    twoRunning: has({ active: 2, succeeded: 0, failed: 0 }),
    oneDoneTwoRunning: has({ active: 2, succeeded: 1, failed: 0 }),
    oneDoneNoneRunning: has({ active: 0, succeeded: 1, failed: 0, reason: 'JobSuspended' }),
    twoDoneOneRunning: has({ active: 1, succeeded: 2, failed: 0 }),
    firstRetry: has({ active: 1, succeeded: 2, failed: 1 }),
    secondRetry: has({ active: 1, succeeded: 2, failed: 2 }),
    failureIgnored: has({ active: 1, succeeded: 2, failed: 2 }),
    complete: has({ active: 0, succeeded: 3, failed: 2, reason: 'CompletionsReached' }),
    backoffLimitExceeded: has({ active: 0, succeeded: 2, failed: 3, reason: 'BackoffLimitExceeded' }),
    failedNoneRunning: has({ active: 0, succeeded: 0, failed: 2, reason: 'PodFailurePolicy' }),
    failedWithoutRetry: has({ active: 0, succeeded: 0, failed: 2, reason: 'BackoffLimitExceeded' }),
  },
  always: {
    'at most 2 pods run, and no more than the successes still needed': (c) =>
      listUnfinishedPods(c).length <= Math.min(2, 3 - c.job('work').succeeded),
  },
  within: '1m',
  stableFor: '5s',
  lookAhead: '20s',
})

export default createModel()
