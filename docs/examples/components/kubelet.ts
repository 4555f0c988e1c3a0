/** What the kubelet promises about the probes, the restarts and the termination of a container. */
import { type Cluster, type ClusterOptions, createCluster } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'kubelet',
  description: 'The probes have a failureThreshold of 3. The grace period is 20 s, of which preStop takes 8 s.',
  initial: 'absent',
  states: {
    absent: {
      on: {
        create: 'starting',
        failOneOfThreeWithNeverPolicy: 'failed',
        succeedWithOnFailurePolicy: 'succeeded',
        failWithOnFailurePolicy: 'restarted',
        terminateWithOnFailurePolicy: 'restarted',
        succeedWithAlwaysPolicy: 'restarted',
      },
    },
    failed: {},
    succeeded: {},
    restarted: { on: { backOff: { meta: { answer: '10s 20s 40s 80s' } } } },
    starting: { on: { failLivenessThreeTimes: { meta: { answer: 'no effect' } }, passStartupProbe: 'ready' } },
    ready: {
      on: {
        failLivenessTwice: { meta: { answer: 'no effect' } },
        failLivenessThreeTimes: { target: 'startingAgain', meta: { answer: 'restarted' } },
        failReadinessTwice: { meta: { answer: 'no effect' } },
        failReadinessThreeTimes: { target: 'ready', meta: { answer: 'briefly unready' } },
        delete: 'runningPreStop',
        deleteWithShortGrace: 'preStopCutShort',
      },
    },
    startingAgain: {
      on: {
        failFirstTwoProbes: { target: 'ready', meta: { answer: 'no restart' } },
        failFirstThreeProbes: { target: 'startingAgain', meta: { answer: 'restarted' } },
      },
    },
    runningPreStop: { after: { 8000: 'gotSigterm' } },
    // A container always gets two seconds between SIGTERM and SIGKILL.
    preStopCutShort: { after: { 4000: 'killedAfterGrace' } },
    gotSigterm: { after: { 12000: 'killedAfterGrace' }, on: { exit: 'removedAtOnce' } },
    killedAfterGrace: {},
    removedAtOnce: {},
  },
})

const shell = (script: string) => ['sh', '-c', script]
function create(c: Cluster, templates: object[], fields: object) {
  const containers = templates.map((template, index) => ({ name: `web-${index}`, image: 'busybox:1.36', ...template }))
  c.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec: { containers, ...fields } })
}
/** The containers exit in turn. They run so long that a back-off which counted from the start would be too short. */
function createExiting(restartPolicy: string, ...exitCodes: number[]) {
  const containers = exitCodes.map((code, index) => ({ command: shell(`sleep ${20 + 5 * index}; exit ${code}`) }))
  return (c: Cluster) => create(c, containers, { restartPolicy })
}

/** Each run of this probe takes its exit code from the first line of a file, and removes that line. */
const createProbe = (file: string) => ({
  exec: { command: shell(`test -s ${file} || exit 0; code=$(head -n 1 ${file}); sed -i 1d ${file}; exit $code`) },
  periodSeconds: 1,
})
const CONTAINER = {
  command: shell(`trap 'echo SIGTERM' TERM; until test -f /tmp/exit; do sleep 1 & wait; done`),
  startupProbe: { exec: { command: shell('test -f /tmp/started') }, periodSeconds: 1, failureThreshold: 600 },
  livenessProbe: { ...createProbe('/tmp/liveness'), terminationGracePeriodSeconds: 1 },
  readinessProbe: createProbe('/tmp/readiness'),
  lifecycle: { preStop: { exec: { command: shell('sleep 8') } } },
}

const exec = (c: Cluster, script: string) => c.kubectl(`exec web -- sh -c '${script}'`)
const listStatuses = (c: Cluster) => c.pod('web').object?.status?.containerStatuses ?? []
const readStatus = (c: Cluster) => listStatuses(c).at(0)
const readExitCodes = (c: Cluster) =>
  listStatuses(c)
    .map(({ state }) => state?.terminated?.exitCode)
    .join()
const isRunning = (c: Cluster) => readStatus(c)?.state?.running !== undefined
const isStarting = (c: Cluster) => isRunning(c) && readStatus(c)?.started === false && !c.pod('web').ready
const isTerminating = (c: Cluster) => isRunning(c) && c.pod('web').object?.metadata.deletionTimestamp !== undefined
const readReady = (c: Cluster) => c.pod('web').object?.status?.conditions?.find(({ type }) => type === 'Ready')

/** Sets the next exit codes of a probe, and tells what happens to the pod within 12 seconds. */
const probe = (kind: string, codes: string) => (c: Cluster) => {
  const restarts = c.pod('web').restarts
  const since = readReady(c)?.lastTransitionTime
  exec(c, `printf "%s\\n" ${codes} > /tmp/${kind}`)
  c.run('12s')
  if (c.pod('web').restarts > restarts || !isRunning(c)) return 'restarted'
  exec(c, `rm /tmp/${kind}`)
  return readReady(c)?.lastTransitionTime === since ? 'no effect' : 'briefly unready'
}

/** Passes the startup probe of a new container, and sets the first exit codes of both other probes. */
const probeFromStart = (codes: string) => (c: Cluster) => {
  const restarts = c.pod('web').restarts
  const hasRestarted = () => c.pod('web').restarts > restarts || !isRunning(c)
  exec(c, `printf "%s\\n" ${codes} > /tmp/liveness; cp /tmp/liveness /tmp/readiness; touch /tmp/started`)
  c.runUntil(() => c.pod('web').ready || hasRestarted())
  const hasFailuresLeft = c.kubectl.attempt('exec web -- test -s /tmp/readiness').exitCode === 0
  if (hasFailuresLeft) return 'ready or restarted too early'
  c.run('12s')
  return hasRestarted() ? 'restarted' : 'no restart'
}

/** Waits for four more restarts, and returns how long the container was down before each. */
function measureBackOff(c: Cluster): string {
  const waits = [10, 20, 40, 80].map((expected, index) => {
    c.runUntil(() => c.pod('web').restarts === index + 2 && isRunning(c))
    const { state, lastState } = readStatus(c) ?? {}
    const waitMs = Date.parse(state?.running?.startedAt ?? '') - Date.parse(lastState?.terminated?.finishedAt ?? '')
    // Timestamps have whole seconds, and the kubelet looks at a waiting container only every 10 to 15 seconds.
    const isOnTime = waitMs / 1000 >= expected - 1 && waitMs / 1000 <= expected + 17
    return `${isOnTime ? expected : waitMs / 1000}s`
  })
  return waits.join(' ')
}

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup: () => createCluster({ nodes: 1, ...clusterOptions }),
  events: {
    failOneOfThreeWithNeverPolicy: createExiting('Never', 0, 2, 0),
    succeedWithOnFailurePolicy: createExiting('OnFailure', 0),
    failWithOnFailurePolicy: createExiting('OnFailure', 1),
    terminateWithOnFailurePolicy: createExiting('OnFailure', 143),
    succeedWithAlwaysPolicy: createExiting('Always', 0),
    backOff: measureBackOff,
    create: (c) => create(c, [CONTAINER], { terminationGracePeriodSeconds: 20 }),
    passStartupProbe: (c) => exec(c, 'touch /tmp/started'),
    // A success in between must reset the count.
    failLivenessTwice: probe('liveness', '1 2 0 1 2'),
    failReadinessTwice: probe('readiness', '1 2 0 1 2'),
    failLivenessThreeTimes: probe('liveness', '1 2 42'),
    failReadinessThreeTimes: probe('readiness', '1 2 42'),
    // No success lies between these failures and those of the previous container, which must not count.
    failFirstTwoProbes: probeFromStart('1 2'),
    failFirstThreeProbes: probeFromStart('1 2 42'),
    delete: (c) => c.kubectl('delete pod web --wait=false'),
    deleteWithShortGrace: (c) => c.kubectl('delete pod web --wait=false --grace-period=2'),
    exit: (c) => exec(c, 'touch /tmp/exit'),
  },
  states: {
    absent: (c) => !c.exists('pods', 'web'),
    failed: (c) => c.pod('web').phase === 'Failed' && c.pod('web').restarts === 0 && readExitCodes(c) === '0,2,0',
    succeeded: (c) => c.pod('web').phase === 'Succeeded' && c.pod('web').restarts === 0,
    restarted: (c) => c.pod('web').phase === 'Running' && c.pod('web').restarts > 0,
    starting: isStarting,
    startingAgain: isStarting,
    ready: (c) => c.pod('web').ready,
    runningPreStop: (c) => isTerminating(c) && !c.logs('web').includes('SIGTERM'),
    preStopCutShort: isTerminating,
    gotSigterm: (c) => isTerminating(c) && c.logs('web').includes('SIGTERM'),
    killedAfterGrace: (c) => !c.exists('pods', 'web'),
    removedAtOnce: { condition: (c) => !c.exists('pods', 'web'), within: '5s' },
  },
  within: '1m',
  stableFor: '2s',
  timerTolerance: '3s',
  lookAhead: 0,
})

export default createModel()
