import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { startTraffic } from '#runtime/cluster/traffic/traffic'
import { isBanner } from '#runtime/diagrams/sequence'
import { renderTimelineSvg } from '#runtime/diagrams/timeline/render-svg'
import type { TimelineDiagram, TimelineLane } from '#runtime/diagrams/timeline/types'
import { summarizeApplication } from '#runtime/inspection/application/application'
import { listTracedVersions } from '#runtime/inspection/lifecycle/trace'
import { drawSequence, drawTimeline } from '#runtime/inspection/pictures/draw'
import { shortenNames } from '#runtime/inspection/pictures/rows/names'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import { recordTrace, TraceRecorder } from '#runtime/inspection/recording/recorder'
import { explainStep } from '#runtime/inspection/summaries/summary'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { web } from '../../../docs/examples/lessons/web.ts'

const deployed = createCluster({ nodes: 3 })
deployed.apply(web)
deployed.waitForReady({ stableFor: '5s' })

function trace(script: (cluster: Cluster) => void, cluster = deployed.fork()) {
  return recordTrace(cluster, () => script(cluster))
}
const listStates = (lane: TimelineLane | undefined) => lane?.segments.map(({ label, tone }) => `${label}/${tone}`)
const findSection = ({ sections }: TimelineDiagram, title: string) => sections.find((each) => each.title === title)

test('a rolling update shows both revisions, and never fewer than three ready pods', () => {
  const diagram = selectTimeline(
    trace((cluster) => {
      cluster.kubectl.setImage('deployment/web', { web: 'nginx:1.28' })
      cluster.run('30s')
    }),
  )
  expect(diagram.sections.map(({ title }) => title)).toEqual(['Nodes', 'Deployment default/web'])
  const { lanes = [], plots = [] } = diagram.sections[1] ?? {}
  expect(lanes.map(({ version }) => version)).toEqual(['A', 'A', 'A', 'B', 'B', 'B'])
  expect(listStates(lanes[0])).toEqual(['Running, nginx:1.27/healthy', 'Terminating/ending', 'Completed/completed'])
  expect(listStates(lanes[5])).toEqual([
    'Pending/waiting',
    'Pending/starting',
    'ContainerCreating/starting',
    'Running (not ready)/starting',
    'Running, nginx:1.28/healthy',
  ])
  const counts = plots[0]?.samples.slice(0, -1).map(([, values]) => values.join('+'))
  expect(counts).toEqual(['3+0', '3+1', '2+1', '2+2', '1+2', '1+3', '0+3'])
})

test('a picture gives a pod its short name and a tooltip, and JSON its real name', () => {
  const name = deployed.get('pods')[0]?.metadata.name
  const recorded = trace((cluster) => cluster.kubectl(`delete pod ${name}`))
  const svg = drawTimeline(recorded)
  for (const picture of [svg, ...drawTimeline(recorded, { slide: true })]) {
    expect(picture).toContain('>web-A1</text>')
    // Only the key has the real name.
    const texts = picture.match(/<text.*?<\/text>/g)?.join() ?? ''
    expect(texts).toContain(`web-A1=${name}`)
    expect(texts.replace(`web-A1=${name}`, '')).not.toContain(name)
  }
  expect(svg).toContain(`<title>pods/default/${name}</title>`)
  expect(drawSequence(recorded)).toContain(`web-A1=${name}`)
  expect(drawTimeline(recorded, { format: 'json' })).not.toContain('web-A1')
})

test('a name is shortened before any punctuation', () => {
  const name = deployed.get('pods')[0]?.metadata.name
  const recorded = trace((cluster) => cluster.kubectl(`delete pod ${name}`))
  expect(shortenNames(recorded, `Why ${name}? It is ${name}. See '${name}', not ${name}.web.`)).toBe(
    `Why web-A1? It is web-A1. See 'web-A1', not ${name}.web.`,
  )
})

test('a pod keeps its short name while a live trace grows', () => {
  const cluster = deployed.fork()
  const names = cluster.get('pods').map(({ metadata }) => metadata.name)
  const recorder = new TraceRecorder(cluster)
  cluster.run('1s')
  const live = new ClusterTrace().append(recorder.takeChunk())
  expect(shortenNames(live, names.join(' '))).toMatch(/^web-A\d web-A\d web-A\d$/)
  const last = names.find((name) => shortenNames(live, name) === 'web-A3') ?? ''
  cluster.kubectl(`delete pod ${last}`)
  expect(shortenNames(live.append(recorder.takeChunk()), last)).toBe('web-A3')
})

test('the loss of a node shows the fault, the time until it is noticed, and the failed requests', () => {
  let summary = ''
  const recorded = trace((cluster) => {
    const traffic = cluster.traffic('http://web', { perSecond: 1 })
    cluster.faults.powerOff('node-2')
    cluster.run('70s')
    summary = `${traffic.failed} of ${traffic.failed + traffic.succeeded} failed: web`
  })
  const diagram = selectTimeline(recorded)
  expect(diagram.marks).toMatchObject([{ kind: 'fault', label: 'power off node-2' }])
  expect(listStates(findSection(diagram, 'Nodes')?.lanes[1])).toEqual([
    'Ready/healthy',
    'Off, still Ready/starting',
    'Off, NotReady/failed',
  ])
  expect(summary).toMatch(/^[1-9]/)
  expect(findSection(diagram, 'Requests per second')?.plots).toMatchObject([{ label: summary }])
  const pod = findSection(diagram, 'Deployment default/web')?.lanes.find(({ detail }) => detail === 'node-2')
  expect(listStates(pod)).toEqual(['Running/healthy', 'Running (not ready)/failed'])
  const late = selectTimeline(recorded, { since: diagram.endMs - 1_000 })
  expect([late.marks, listStates(findSection(late, 'Nodes')?.lanes[1])]).toEqual([[], ['Off, NotReady/failed']])
  expect(() => drawTimeline(recorded, { since: 1e9 })).toThrow('the run lasts from')
  expect(() => drawTimeline(recorded, { namespace: 'shop' })).toThrow('no pod in namespace "shop"; choose from')
})

test('a patch is marked as a command, and an apply only once', () => {
  const { marks } = selectTimeline(
    trace((cluster) => {
      cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } })
      cluster.kubectl.patch('configmap/a', { data: { b: 'c' } })
    }),
  )
  expect(marks).toMatchObject([
    { label: 'kubectl apply ConfigMap/a' },
    { kind: 'command', label: expect.stringMatching(/^kubectl patch configmap\/a/) },
  ])
})

test('a partition from several hosts is one mark, which says from which', () => {
  const { marks } = selectTimeline(
    trace(({ faults }) => {
      faults.partition('node-1', '*')
      faults.heal('node-1')
      for (const peer of ['cp-1', 'node-1']) faults.partition('node-3', peer)
      faults.partition('node-2', 'cp-1')
      faults.powerOff('node-2')
    }),
  )
  expect(marks.map(({ label }) => label)).toEqual([
    'partition node-1 from all other hosts',
    'heal the partition of node-1 from all other hosts',
    'partition node-3 from cp-1 and node-1',
    'partition node-2 from cp-1',
    'power off node-2',
  ])
})

test('a large cluster is counted by state', () => {
  const recorded = trace(
    (cluster) => {
      cluster.apply(web.replace('replicas: 3', 'replicas: 41'))
      cluster.run('10s')
    },
    createCluster({ nodes: 0, fakeNodes: 11 }),
  )
  expect(selectTimeline(recorded).sections).toMatchObject([
    { plots: [{ label: '11 nodes, by state' }], lanes: [] },
    { plots: [{ label: '41 pods, by state' }], lanes: [] },
  ])
  expect(drawTimeline(recorded)).not.toContain('NaN')
})

test('a label to the left of its line states its time, and a lane shows its last node', () => {
  const lanes = ['db-0', `${'a-stateful-set-with-a-long-name-'.repeat(3)}0`].map((label) => ({
    label,
    detail: 'node-1 → node-2',
    segments: [],
  }))
  const svg = renderTimelineSvg({
    startMs: 0,
    endMs: 5_000,
    changesMs: [],
    marks: [0, 5_000].map((atMs) => ({ atMs, step: 0, kind: 'command', label: 'kubectl cordon' })),
    sections: [{ title: 'Pods', plots: [], lanes }],
  })
  expect(svg).toMatch(/>kubectl cordon<.*>at 5\.000s: kubectl cordon →</s)
  expect(svg).toMatch(/>node-1 → node-2<.*>…[^<]*node-2</s)
})

test('the end of a fault is a recovery, and a write that reports a failure is marked', () => {
  const recorded = trace((cluster) => {
    cluster.faults.powerOff('node-2')
    cluster.run('1m')
    cluster.faults.powerOn('node-2')
    cluster.faults.inject({ kind: 'fail-http', pods: 'deployment/web', status: 503, duration: '1s' })
    cluster.run('2s')
    cluster.faults.crash('kubelet/node-1')
  })
  const kinds = ['fault', 'recovery', 'fault', 'recovery', 'fault']
  const { messages } = selectSequence(recorded)
  expect(selectTimeline(recorded).marks.map(({ kind }) => kind)).toEqual(kinds)
  expect(messages.filter((row) => isBanner(row) && row.kind !== 'wait').map(({ kind }) => kind)).toEqual(kinds)
  expect(messages.find(({ isFailure }) => isFailure)?.label).toContain('Ready=Unknown')
  expect(drawTimeline(recorded)).not.toMatch(/class="recovery".*style=/)
  expect(drawSequence(recorded)).toContain('>node-lifecycle-<')
})

test('a restart begins a segment, even if the pod was never ready', () => {
  const recorded = trace((cluster) => {
    cluster.apply(`
      apiVersion: v1
      kind: Pod
      metadata: { name: slow, annotations: { orrery.dev/behaviour: 'readyAfter: 90s' } }
      spec:
        containers:
          - name: web
            image: nginx
            readinessProbe: { httpGet: { port: 80 } }
            livenessProbe: { httpGet: { port: 80 }, periodSeconds: 3 }`)
    cluster.run('20s')
  })
  const states = listStates(findSection(selectTimeline(recorded), 'Pods in default')?.lanes[0])
  expect(states).toEqual(
    expect.arrayContaining(['Running (not ready)/starting', 'Running (not ready), 1 restart/failed']),
  )
})

test('the requests of a check are plotted by Service, without warm-up requests and connectivity tests', () => {
  const recorded = trace((cluster) => {
    for (let i = 0; i < 2; i++) cluster.request('tcp://kubernetes:9')
    const label = 'default/web:80'
    startTraffic(cluster, 'http://web', { requests: 4 }, { label, warmUpRequests: 0 })
    startTraffic(cluster, 'http://10.244.1.99', { requests: 2 }, { label, warmUpRequests: 1 })
    cluster.run('5s')
  })
  expect(findSection(selectTimeline(recorded), 'Requests per second')?.plots).toMatchObject([
    { label: '1 of 5 failed: default/web:80' },
  ])
})

test('traffic through an Ingress is named by its host, and by its path if the host has several', () => {
  const cluster = createCluster({ nodes: 2, ingress: true })
  cluster.apply(web)
  cluster.kubectl('create ingress shop --rule=shop.example.com/=web:80 --rule=admin.example.com/*=typo:80')
  cluster.waitForReady({ stableFor: '2s' })
  const recorded = trace(() => {
    for (const url of ['shop.example.com', 'shop.example.com/cart?id=1', 'admin.example.com/users'])
      cluster.traffic(`http://${url}`, { requests: 2 })
    cluster.run('2s')
  }, cluster)
  expect(findSection(selectTimeline(recorded), 'Requests per second')?.plots.map(({ label }) => label)).toEqual([
    '0 of 2 failed: / at shop.example.com',
    '2 of 2 failed: /cart at shop.example.com',
    '2 of 2 failed: admin.example.com',
  ])
  const { step = -1 } = recorded.trafficResults.findLast(({ target }) => target === 'admin.example.com') ?? {}
  expect(explainStep(recorded, step)?.question).toBe('Why did this request to admin.example.com fail?')
  const { nodes, edges } = summarizeApplication(recorded, step)
  expect(nodes.map(({ name }) => name)).toEqual(['web', 'shop', 'typo'])
  expect(edges.filter(({ isFailing }) => isFailing)).toMatchObject([{ to: 'services/default/typo' }])
})

test('the built-in ingress controller is drawn only on request', () => {
  const cluster = createCluster({ nodes: 1, ingress: true })
  const recorded = trace(() => {
    cluster.kubectl('scale deployment/ingress-nginx-controller -n ingress-nginx --replicas=3')
    cluster.run('20s')
  }, cluster)
  const object = 'ingress-nginx/deployment/ingress-nginx-controller'
  expect(selectTimeline(recorded).sections.map(({ title }) => title)).toEqual(['Nodes'])
  expect(selectTimeline(recorded, { object }).sections).toHaveLength(2)
  expect(listTracedVersions(recorded, 'pods')).toEqual([])
  expect(listTracedVersions(recorded, 'pods', { object })).not.toEqual([])
})

test('traffic whose only finished request has failed is plotted', () => {
  const recorded = trace((cluster) => {
    const traffic = cluster.traffic('http://web:81', { perSecond: 0.1 })
    cluster.runUntil(() => traffic.failed > 0)
  })
  expect(findSection(selectTimeline(recorded), 'Requests per second')?.plots).toMatchObject([
    { label: '1 of 1 failed: web' },
  ])
})

test('the label of a load includes its amount', () => {
  const diagram = selectTimeline(trace((cluster) => cluster.load('deployment/web', { cpu: '460m' })))
  expect(renderTimelineSvg(diagram)).toMatch(/load deployment\/web: cpu=460m<\/(text|tspan)>/)
})

test('each interval with failed requests links to one, whose explanation begins with its fault', () => {
  const recorded = trace((cluster) => {
    startTraffic(cluster, 'http://web', { perSecond: 2 })
    cluster.run('3s')
    cluster.faults.inject({ kind: 'fail-http', pods: 'deployment/web', count: 'all', status: 503 })
    cluster.run('3s')
  })
  const { sections } = selectTimeline(recorded, {}, { isInteractive: true })
  const links = sections.flatMap(({ plots }) => plots).flatMap((plot) => plot.links ?? [])
  expect(links).toHaveLength(3)
  for (const { step } of links) {
    const lines = explainStep(recorded, step)?.lines.map(({ text }) => text)
    expect(lines?.join('\n')).toMatch(/^fault: .*Hop service: .*Failed at .*The client saw HTTP 503$/s)
  }
})
