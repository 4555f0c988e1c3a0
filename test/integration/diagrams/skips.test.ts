/** Every observer sees the skips of idle time that the run made. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { whyCommand } from '#cli/commands/why'
import { getLoadBalancerAddress } from '#machines/cloud/provider/messages'
import { SKIP_EVENT, type TraceRecord } from '#runtime/actor-system/observation/trace'
import { LiveSession } from '#runtime/cluster/control/live-session'
import { createCluster } from '#runtime/cluster/create'
import { TimeScale } from '#runtime/diagrams/timeline/scale'
import { listChanges } from '#runtime/inspection/changes/changes'
import { createActorLane } from '#runtime/inspection/pictures/component-lanes'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { ClusterTimeline } from '#runtime/inspection/recording/timeline'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { web } from '../../../docs/examples/lessons/web.ts'

const deployed = createCluster({ nodes: 3 })
deployed.apply(web)
deployed.waitForReady({ stableFor: '5s' })

const cluster = deployed.fork()
const records: TraceRecord[] = []
cluster.trace$.subscribe((record) => records.push(record))
const timeline = new ClusterTimeline(cluster)
const live = new LiveSession(cluster, () => undefined)
const trace = recordTrace(cluster, () => {
  cluster.run('10m')
  cluster.kubectl.scale('deployment/web', 4)
  cluster.run('2d')
  cluster.kubectl.scale('deployment/web', 5)
  cluster.run('10s')
})
const skips = cluster.system.recordedOperations
  .slice(deployed.system.recordedOperations.length)
  .flatMap(({ at, operation }) => (operation.op === 'skip' ? { fromMs: at, toMs: operation.toMs } : []))

test('trace$, a recorded trace and a live one have one record for each skip', () => {
  expect(skips.length).toBeGreaterThan(2)
  const emitted = records.filter(({ event }) => event.type === SKIP_EVENT)
  expect(emitted).toMatchObject(skips.map(({ fromMs, toMs }) => ({ at: fromMs, event: { toMs } })))
  expect(trace.listSkips()).toMatchObject(skips)
  expect(new ClusterTrace().append(live.takeChunk()).listSkips()).toMatchObject(skips)
})

test('the lane of a load balancer does not show a skip as one long health check', () => {
  const cloud = createCluster({ nodes: 1, cloud: 'gcp' })
  cloud.kubectl('create service loadbalancer web --tcp=80')
  const idle = recordTrace(cloud, () => cloud.run('30m'))
  const { segments } = createActorLane(idle, getLoadBalancerAddress('default/web'))
  const long = segments.filter(({ startMs, endMs }) => endMs < Infinity && endMs - startMs > 60_000)
  expect(long).not.toEqual([])
  for (const { label } of long) expect(label).toMatch(/, with idle time skipped$/)
})

test('a skip is neither a fault, a change nor a cause', () => {
  const steps = new Set(trace.listSkips().map(({ step }) => step))
  expect(trace.markers.filter(({ kind }) => kind === 'fault')).toEqual([])
  expect(listChanges(trace).filter(({ step }) => steps.has(step))).toEqual([])
  expect(trace.steps.filter(({ cause }) => steps.has(cause))).toEqual([])
})

test('the terminal timeline and the sequence diagram have one row for the two days, and none for the ten minutes', () => {
  const text = expect.stringMatching(/^skipped 1d23h5\dm\S* of idle time$/)
  expect(timeline.entries.filter(({ kind }) => kind === 'skip')).toMatchObject([{ text }])
  expect(selectSequence(trace).messages.filter(({ kind }) => kind === 'skip')).toMatchObject([{ label: text }])
})

test('an idle day after two busy minutes takes half of the axis, and does not blur the request rates', () => {
  const failing = deployed.fork()
  const recorded = recordTrace(failing, () => {
    const traffic = failing.traffic('http://web', { perSecond: 1 })
    failing.faults.powerOff('node-2')
    failing.run('70s')
    failing.faults.powerOn('node-2')
    failing.run('50s')
    traffic.stop()
    failing.run('24h')
  })
  const diagram = selectTimeline(recorded)
  expect(new TimeScale(diagram, 0, 100).toX(diagram.startMs + 120_000)).toBeCloseTo(50, 0)
  const [first, second] = diagram.sections.find(({ title }) => title === 'Requests per second')?.plots[0]?.samples ?? []
  expect(Number(second?.[0]) - Number(first?.[0])).toBeCloseTo(1_000)
})

test('the CLI logs the skips of a run, repeats them in a replay, and explains what came after them', async () => {
  const directory = createTempDirectory()
  const [file, runLog, replayLog] = [
    join(directory, 'day.ts'),
    join(directory, 'run.jsonl'),
    join(directory, 'replay.jsonl'),
  ]
  writeFileSync(
    file,
    `import { scenario } from 'kube-orrery'
    export default scenario('a day', { nodes: 1 }, ({ apply, run, waitForReady }) => {
      run('1d')
      apply(${JSON.stringify(web)})
      waitForReady()
    })`,
  )
  const listSkips = (log: string) =>
    readFileSync(log, 'utf8')
      .split('\n')
      .filter((line) => line.includes(SKIP_EVENT))
  const { token } = JSON.parse((await runCliCommand(runCommand(), file, '--json', '--log', runLog)).out)
  const replay = await runCliCommand(replayCommand(), token, file, '--log', replayLog)
  expect(replay.out).toMatch(/clock +skipped 23h.*PASS/s)
  expect(listSkips(runLog)).not.toEqual([])
  expect(listSkips(replayLog)).toEqual(listSkips(runLog))
  const why = await runCliCommand(whyCommand(), 'deployment/web', token)
  expect(why.out).toMatch(/1d\S* +kubectl apply/)
  expect(why.out).not.toContain('skip')
})
