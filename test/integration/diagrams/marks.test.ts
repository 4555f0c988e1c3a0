/** What timelines, sequences and causes say about commands and verdicts. */
import { expect, test } from 'vitest'
import { enableHelm } from '#cli/helm/program'
import { traceCluster } from '#cli/inspector/report'
import { createCluster } from '#runtime/cluster/create'
import { renderTimelineSvg } from '#runtime/diagrams/timeline/render-svg'
import { listChanges } from '#runtime/inspection/changes/changes'
import { render } from '#runtime/inspection/explanations/explain'
import { TraceSnapshot } from '#runtime/inspection/explanations/trace-snapshot'
import { selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { drawSequence, drawTimeline, recordTrace } from '#runtime/public-api/diagrams'
import { formatExplanation } from '#runtime/public-api/index'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { isHelmInstalled } from '#test/support/helm'
import { checkWrites } from '#test/support/picture-oracle/writes'
import { skipUnlessInstalled } from '#test/support/prerequisites'

const web = (image: string, replicas: number) => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: web } }
  template: { metadata: { labels: { app: web } }, spec: { containers: [{ name: app, image: '${image}' }] } }`

enableHelm()
const booted = createCluster({ nodes: 1 })
booted.apply(web('nginx:1', 4))
booted.waitForReady()

const listLabels = (trace: ClusterTrace) => selectTimeline(trace).marks.map(({ label }) => label)
const withoutTooltips = (svg: string) => svg.replaceAll(/<title>.*?<\/title>/g, '')

test('the causes of a failure name each field of an apply', () => {
  const release = scenario('release', {}, ({ apply, run, always }) => {
    always('three are up', (c) => c.deployment('web').availableReplicas >= 3)
    apply(web('nginx:2', 1))
    run('5s')
  })
  expect(formatDiagnostics(runScenario(release, { cluster: booted.fork() }))).toContain(
    'kubectl scaled Deployment default/web from 4 to 1, and set the image to app=nginx:2',
  )
})

test('reads are left out, and a rollback is called one however it is made', () => {
  const cluster = booted.fork()
  cluster.kubectl('set image deployment/web app=nginx:2')
  const trace = recordTrace(cluster, () => {
    cluster.kubectl('rollout status deployment/web')
    cluster.kubectl('get pods')
    cluster.kubectl('delete deployment web --dry-run=server')
    cluster.kubectl('rollout undo deployment/web')
    cluster.apply(web('nginx:3', 2))
    cluster.kubectl('set image deployment/web app=nginx:1')
  })
  expect(listLabels(trace)).toEqual([
    'rollback: kubectl rollout undo deployment/web',
    'kubectl apply Deployment/web: scale from 4 to 2, set image app=nginx:3',
    'rollback: kubectl set image deployment/web app=nginx:1',
  ])
  const sequence = drawSequence(trace, { format: 'mermaid' })
  expect(sequence).not.toMatch(/rollout status|get pods|dry-run/)
  expect(sequence).toContain('rollback: set image app=nginx:1')
})

test("Helm's upgrades name their fields, and its rollbacks have marks of their own", async (context) => {
  skipUnlessInstalled(context, 'helm', isHelmInstalled())
  const cluster = booted.fork()
  const release = 'shop docs/examples/chart --no-hooks'
  cluster.helm(`install ${release} --wait`)
  const check = checkWrites(cluster)
  const trace = recordTrace(cluster, () => {
    cluster.helm('history shop')
    cluster.helm(`upgrade ${release} --set replicas=1 --wait`)
    cluster.helm('rollback shop --no-hooks --wait')
    cluster.helm.attempt(`upgrade ${release} --set image=registry.invalid/a --atomic --timeout 10s`)
  })
  expect(await check(trace)).toEqual([])
  expect(listLabels(trace)).toEqual([
    expect.stringMatching(/^helm upgrade .*: scale from \d to 1$/),
    'helm rollback shop --no-hooks --wait',
    expect.stringMatching(/^failed: helm upgrade .*: set image \w+=registry.invalid\/a/),
    'helm rollback shop (automatic, as the upgrade failed)',
  ])
  expect(drawSequence(trace, { format: 'mermaid' })).toContain('rollback: scale Deployment shop from 1 to')
  expect(formatExplanation(cluster.why('deployment/shop'))).toMatch(/--atomic.*helm rollback.*rollback: helm set/s)
})

test('a label without room is listed below the timeline, or counted', () => {
  const cluster = booted.fork()
  const trace = recordTrace(cluster, () => {
    for (let i = 0; i < 36; i++) cluster.kubectl(`create configmap c${i}`)
    cluster.run('3s')
  })
  const page = withoutTooltips(drawTimeline(trace))
  expect(page.match(/create configmap/g)).toHaveLength(35)
  expect(page).toContain('and 1 more')
  const slide = withoutTooltips(drawTimeline(trace, { slide: true })[0] ?? '')
  expect(slide).toContain(`and ${36 - (slide.match(/create configmap/g)?.length ?? 0)} more`)
})

test('a state that no bar has room for is named in the legend', () => {
  const draw = (endMs: number) => {
    const segments = [
      { label: 'Running', startMs: 0, endMs: 1_000, step: 0, tone: 'healthy' },
      { label: 'Init', startMs: 1_000, endMs, step: 0, tone: 'starting' },
      { label: 'Running', startMs: endMs, endMs: 3_000, step: 0, tone: 'healthy' },
    ] as const
    const sections = [{ title: 'web', plots: [], lanes: [{ label: 'web-1', segments }] }]
    return renderTimelineSvg({ startMs: 0, endMs: 3_000, changesMs: [], marks: [], sections })
  }
  expect(draw(1_010)).toContain(', such as Init<')
  expect(draw(2_000)).not.toContain('such as')
})

test.each([
  ['error', 'failure', 'FAIL: slow'],
  ['warning', 'warning', 'WARN: slow'],
  ['info', 'warning', 'INFO: slow'],
] as const)('a finding with the severity %s is a mark of the kind %s', (severity, kind, label) => {
  const chunk = traceCluster(booted, { name: 'drain', messages: ['slow'], kind: 'invariant', severity })
  expect(selectTimeline(new ClusterTrace().append(chunk)).marks.at(-1)).toMatchObject({ kind, label })
})

test('redaction neither hides an edit nor makes a rollback of one', () => {
  const cluster = booted.fork()
  const trace = recordTrace(cluster, () => {
    cluster.kubectl('scale deployment/web --replicas=0')
    for (const variable of ['URL=db://a:hunter1@db', 'URL-', 'URL=db://a:hunter2@db A=1', 'URL=db://a:hunter3@db A-'])
      cluster.kubectl(`set env deployment/web ${variable}`)
    for (const a of ['hunter4', 'hunter5'])
      cluster.apply(`{ apiVersion: v1, kind: ConfigMap, metadata: { name: c }, data: { a: ${a} } }`)
    cluster.kubectl('create secret generic late --from-literal=a=hunter4 --from-literal=b=hunter5')
  })
  const labels = listLabels(trace)
  expect(labels.filter((label) => label.includes('rollback'))).toEqual([
    'rollback: kubectl set env deployment/web URL-',
  ])
  expect(labels).toContain('kubectl apply ConfigMap/c: update data.a')
  expect(drawSequence(trace) + drawTimeline(trace)).not.toContain('hunter')
})

test("a Secret's value that names the item of a list stays out of the field's path", () => {
  const cluster = booted.fork()
  const trace = recordTrace(cluster, () => {
    cluster.kubectl('create secret generic users --from-literal=a=hunter1 --from-literal=b=hunter2')
    for (const variables of ['hunter1=a', 'hunter1- hunter2=a']) cluster.kubectl(`set env deployment/web ${variables}`)
  })
  const edits = listChanges(trace).filter(({ isUserEdit, key }) => isUserEdit && key.startsWith('deployments'))
  expect(edits.map(({ label }) => label)).toEqual([
    expect.stringMatching(/^add .*env\[<redacted>\]$/),
    expect.stringMatching(/^update .*env\[<redacted>\]$/),
  ])
  expect(drawSequence(trace) + drawTimeline(trace)).not.toContain('hunter')
})

test('the removal of a failed atomic installation has a mark, and is no rollback', (context) => {
  skipUnlessInstalled(context, 'helm', isHelmInstalled())
  const cluster = booted.fork()
  const trace = recordTrace(cluster, () => {
    cluster.helm.attempt(
      'install shop docs/examples/chart --no-hooks --set image=registry.invalid/a --atomic --timeout 5s',
    )
  })
  expect(listLabels(trace)).toEqual([
    expect.stringMatching(/^failed: helm install /),
    'helm uninstall shop (automatic, as the installation failed)',
  ])
})

test('an explanation with more edits than lines names them all', () => {
  const cluster = booted.fork()
  const labels = Array.from({ length: 20 }, (_, i) => `key${i}=a`)
  const trace = recordTrace(cluster, () => {
    for (const label of labels) cluster.kubectl(`label deployment/web ${label}`)
  })
  const changes = listChanges(trace).filter(({ isUserEdit }) => isUserEdit)
  const explanation = render(new TraceSnapshot(trace, Infinity), '', { question: 'Why?', changes, notes: [] })
  expect(explanation.lines).toHaveLength(12)
  for (const label of labels) expect(formatExplanation(explanation)).toContain(`added the label ${label}`)
})

test('ReplicaSets that are scaled to the same count from opposite sides have separate rows', () => {
  const cluster = booted.fork()
  cluster.apply(web('nginx:1', 3))
  cluster.waitForReady()
  const trace = recordTrace(cluster, () => {
    cluster.kubectl('set image deployment/web app=nginx:2')
    cluster.kubectl('rollout status deployment/web')
  })
  const sequence = drawSequence(trace, { format: 'mermaid' })
  expect(sequence).toContain('scale ReplicaSet web-A from 3 to 2')
  expect(sequence).toContain('scale ReplicaSet web-B from 1 to 2')
})

test("a quota's charge is the API server's write, and the pod that needs it is its controller's", () => {
  const cluster = booted.fork()
  cluster.kubectl('create quota q --hard=pods=5')
  cluster.run('5s')
  const trace = recordTrace(cluster, () => {
    cluster.kubectl('scale deployment/web --replicas=6')
    cluster.run('1s')
  })
  const listWriters = (resource: string, topic: string) =>
    listChanges(trace)
      .filter((change) => change.key.startsWith(`${resource}/`) && change.topic === topic)
      .map(({ component }) => component)
  expect(listWriters('resourcequotas', 'status')).toEqual(['kube-apiserver'])
  expect(listWriters('pods', 'create')).toEqual(['replicaset-controller'])
  expect(new Set(listWriters('pods', 'rejection'))).toEqual(new Set(['replicaset-controller']))
})
