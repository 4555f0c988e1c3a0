/** What the inspector shows for a component: the lit pass of its chart, and the explanation below it. */
import { assert, describe, expect, test } from 'vitest'
import { getLoadBalancerAddress } from '#machines/cloud/provider/messages'
import { createCluster } from '#runtime/cluster/create'
import { findMainFlow } from '#runtime/diagrams/statechart/fit'
import { markLatestPass } from '#runtime/diagrams/statechart/latest-pass'
import { listChanges } from '#runtime/inspection/changes/changes'
import type { Explanation } from '#runtime/inspection/changes/types'
import { explainChange, explainObject } from '#runtime/inspection/explanations/explain'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import {
  findStatesAroundChange,
  listActiveStates,
  listVisitedStates,
} from '#runtime/inspection/summaries/component-state'
import { findComponentWork } from '#runtime/inspection/summaries/component-work'
import { explainActorWork, explainComponentWork } from '#runtime/inspection/summaries/explain-work'
import { listRouteTargets } from '#runtime/inspection/summaries/route-targets'
import { explainRun } from '#runtime/inspection/summaries/summary'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'
import { defineController } from '#runtime/public-api/index'
import { buildPod } from '#runtime/testing/graph/manifests'
import { sampleRows } from '#test/support/soak'

const controller = defineController({
  for: { group: 'example.com', kind: 'Site' },
  reconcile(site, { client }) {
    if (!site.metadata.labels) client.update({ ...site, metadata: { ...site.metadata, labels: { seen: 'yes' } } })
  },
})
const cluster = createCluster({
  cloud: 'gcp',
  nodePools: [{ name: 'web', size: 1, minSize: 1, maxSize: 2 }],
  controllers: [controller],
})
const timesMs = { restarted: 0, pending: 0, ordered: 0, stopped: 0 }
const trace = recordTrace(cluster, () => {
  cluster.apply({ apiVersion: 'example.com/v1', kind: 'Site', metadata: { name: 'blog' } })
  cluster.kubectl('run web --image=nginx:1.27')
  cluster.kubectl('expose pod web --port=80 --type=LoadBalancer')
  cluster.kubectl('create deployment other --image=nginx:1.27')
  cluster.run('45s')
  cluster.faults.crash('pod/web')
  cluster.run('5s')
  // This wakes the worker of the other pod, which finds nothing to do.
  cluster.kubectl('annotate pods -l app=other seen=yes')
  cluster.run('5s')
  timesMs.restarted = cluster.now
  cluster.apply(buildPod('port', { ports: [{ containerPort: 80, hostPort: 80 }] }))
  cluster.apply(buildPod('rival', { ports: [{ containerPort: 80, hostPort: 80 }] }))
  cluster.run('1s')
  timesMs.pending = cluster.now
  cluster.run('24s')
  timesMs.ordered = cluster.now - 1
  cluster.faults.stop('kubelet/node-1')
  cluster.faults.crash('kube-controller-manager/cp-1')
  cluster.run('35s')
  timesMs.stopped = cluster.now
})
const getStep = (moment: keyof typeof timesMs) => trace.findStepAt(timesMs[moment])
const format = ({ question, lines }: Explanation) => [question, ...lines.map(({ text }) => text)].join('\n')

/** Lists the steps that the lit arrows lead to, without the skipped ones. */
function listLitSteps(trace: ClusterTrace, address: string, step: number): string[] {
  const actor = trace.findActor(address, step)
  const statechart = trace.statecharts.get(trace.actors[actor]?.machine ?? '')
  const flow = statechart && findMainFlow(statechart, '')
  assert(flow)
  const { layout, overlay } = markLatestPass(
    flow,
    statechart,
    listVisitedStates(trace, actor, step),
    listActiveStates(trace, actor, step),
    findStatesAroundChange(trace, actor, step),
  )
  const reached = overlay.takenTransitions.map((id) => layout.edges[id]?.target)
  return layout.nodes.filter(({ id, isSkipped }) => reached.includes(id) && !isSkipped).map(({ title }) => title)
}

test.each([
  ['kubelet/node-1', 'restarted', 'Start container'],
  ['cluster-autoscaler/cloud', 'ordered', 'Grow one pool'],
  ['deployment-controller/cp-1/default/other', 'restarted', 'Create ReplicaSet'],
  ['site-controller/cp-1', 'restarted', 'Call the API server'],
  ['site-controller/cp-1', 'stopped', 'Call the API server'],
] as const)('the chart of %s (%s) lights "%s", and not the idle pass after it', (address, moment, title) => {
  const step = getStep(moment)
  expect(listLitSteps(trace, findComponentWork(trace, address, step).address, step)).toContain(title)
})

test.each([
  ['kubelet/node-1', 'restarted', /^Why is Pod default\/web ready\?.*crash pod\/web/s],
  ['containerd/node-1', 'restarted', /^Why did this happen to Pod default\/web: start container.*crash pod\/web/s],
  ['kube-proxy/node-1', 'restarted', /^Why did kube-proxy\/node-1 update its rules\?.*1 ready endpoint/s],
  ['netfilter/node-1', 'restarted', /^Why did netfilter\/node-1 get new rules\?.*1 ready endpoint/s],
  ['coredns/network', 'restarted', /it has handled \d+ messages; the latest was ".+" from kube-apiserver at/],
  ['storage/network', 'restarted', /had no work in this run yet$/],
  ['kube-apiserver/cp-1', 'restarted', /^Why did kube-apiserver\/cp-1 get the request "patch pods.*kubectl annotate/s],
  ['etcd/cp-1', 'restarted', /^Why did etcd\/cp-1 store a write to Pod default\/other.*kubectl annotate/s],
  ['kube-controller-manager/cp-1', 'restarted', /^Why does Endpoint.*crash pod\/web/s],
  ['cloud-controller-manager/cp-1', 'restarted', /^Why did Service default\/web change.*kubectl expose/s],
  ['cloud-api/cloud', 'restarted', /^Why was the cloud asked to create or update the load balancer.*kubectl expose/s],
  ['site-controller/cp-1', 'restarted', /^Why did Site default\/blog change \(add label seen=yes\)/],
  ['kube-scheduler/cp-1', 'restarted', /^Why did Pod default\/other-\S+ change \(bind to node-1\)/],
  ['kube-scheduler/cp-1', 'ordered', /^Why is Pod default\/rival Pending\?.*free ports/s],
  ['cluster-autoscaler/cloud', 'ordered', /^Why did cluster-autoscaler ask the cloud to add 1 node.*rival/s],
  [
    'cluster-autoscaler/cloud',
    'restarted',
    /^What has cluster-autoscaler\/cloud done\?\nit has handled \d+ messages; the latest was/,
  ],
  ['cluster-autoscaler/cloud', 'pending', /^Why is Pod default\/rival Pending/],
  ['kubelet/node-1', 'stopped', /^Why is kubelet\/node-1 not running\?.*was stopped/s],
] as const)('Why explains the work of %s (%s)', (address, moment, expected) => {
  expect(format(explainComponentWork(trace, address, getStep(moment)))).toMatch(expected)
})

test.each([
  ['deployment-controller/cp-1/default/other', 'restarted', /^Why .*ReplicaSet default\/other/],
  [getLoadBalancerAddress('default/web'), 'restarted', /Service default\/web/],
  ['kubelet/node-1', 'restarted', /^Why is kubelet\/node-1 in the state/],
  ['kubelet/node-1', 'stopped', /^Why is kubelet\/node-1 not running/],
] as const)('Why explains the chart of the actor %s (%s)', (address, moment, expected) => {
  expect(explainActorWork(trace, address, getStep(moment)).question).toMatch(expected)
})

test.each([
  ['first start', 0, 'has not started yet'],
  ['restart', 1, 'ended with Error'],
])('after a %s, Why says that the status lags, until the kubelet has reported it', (_, index, status) => {
  const changes = listChanges(trace).filter(({ key }) => key === 'pods/default/web')
  const start = changes.filter(({ topic }) => topic === 'start')[index]
  const report = changes.find(({ id, kind }) => start && id > start.id && kind === 'write')
  assert(start && report)
  const lines = explainObject(trace, 'pod/web', start.step).lines.slice(-2)
  expect(lines.map(({ text }) => text)).toEqual([
    expect.stringMatching(/^kubelet started container web/),
    expect.stringMatching(`^the kubelet has not reported the container's latest start yet, .* ${status}`),
  ])
  expect(format(explainObject(trace, 'pod/web', report.step))).not.toContain('has not reported')
})

test('a removal is explained by its deletion, and not only by what allowed it to complete', () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.kubectl('run web --image=nginx:1.27')
  cluster.run('10s')
  const trace = recordTrace(cluster, () => {
    cluster.faults.powerOff('node-1')
    cluster.kubectl('delete pod web --wait=false')
    cluster.faults.powerOn('node-1')
    cluster.run('15s')
  })
  const removal = listChanges(trace).find(({ key, topic }) => key === 'pods/default/web' && topic === 'removal')
  assert(removal)
  expect(format(explainChange(trace, removal))).toMatch(/kubectl delete pod web.*completed the deletion/s)
})

test('a component that has had no work says so', () => {
  expect(format(explainComponentWork(trace, 'kube-scheduler/cp-1', 0))).toBe(
    'What has kube-scheduler/cp-1 done?\nit has had no work in this run yet',
  )
})

type Cluster = ReturnType<typeof createCluster>

/** Records a run. `play` names the moments that the tests ask about. */
function record(
  options: Parameters<typeof createCluster>[0],
  play: (run: Cluster, mark: (name: string) => void) => void,
) {
  const run = createCluster(options)
  const moments = new Map<string, number>()
  const recorded = recordTrace(run, () => play(run, (name) => moments.set(name, run.now - 1)))
  const at = (moment: string) => recorded.findStepAt(moments.get(moment) ?? Number.NaN)
  const why = (address: string, moment: string) => format(explainComponentWork(recorded, address, at(moment)))
  return { recorded, at, why }
}

describe('workloads that end', () => {
  const images = [
    { image: 'missing', pull: 'missing' },
    { image: 'batch', exitAfter: '1s', exitCode: 1 },
  ] as const
  const { recorded, at, why } = record({ nodes: 1, images: [...images] }, (run, mark) => {
    run.kubectl('run kept --image=nginx')
    run.run('6s')
    run.kubectl('run gone --image=nginx')
    run.run('3s')
    run.kubectl('delete pod gone')
    run.run('3s')
    mark('deleted')
    run.apply(`
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: slow}
      spec:
        minReadySeconds: 20
        selector: {matchLabels: {app: slow}}
        template: {metadata: {labels: {app: slow}}, spec: {containers: [{name: slow, image: nginx}]}}`)
    const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'report', image: 'batch' }] } }
    run.apply({
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: 'report' },
      spec: { backoffLimit: 0, template },
    })
    run.run('40s')
    mark('failed')
    run.kubectl('run typo --image=missing')
    run.run('5s')
    mark('pulled')
  })

  test.each([
    ['kubelet/node-1', 'deleted', /^Why was Pod default\/gone deleted/],
    ['containerd/node-1', 'deleted', /^Why did this happen to Pod default\/gone: exit 0\?/],
    ['containerd/node-1', 'pulled', /^Why did containerd\/node-1 try to pull \S*missing.*run typo.*could not pull/s],
    // The Deployment has become available since, but that only reports the progress of an older change.
    ['kube-controller-manager/cp-1', 'failed', /^Why is Job default\/report not complete/],
  ])('the latest work of %s (%s) is not that of an older actor', (address, moment, expected) => {
    expect(why(address, moment)).toMatch(expected)
  })

  test('a Job that fails without an active pod does not light "Delete pods"', () => {
    const lit = listLitSteps(recorded, 'job-controller/cp-1/default/report', at('failed'))
    expect(lit).toContain('Write status')
    expect(lit).not.toContain('Delete pods')
  })
})

test.each(sampleRows([4, 8], 1))(
  'an autoscaler with at most %i replicas lights its scaling, and not its later readings',
  (max) => {
    const { recorded, at } = record({ nodes: 1, metricsServer: true }, (run, mark) => {
      run.kubectl('create deployment web --image=nginx')
      run.kubectl('set resources deployment/web --requests=cpu=100m')
      run.kubectl(`autoscale deployment web --min=1 --max=${max} --cpu-percent=50`)
      run.load('deployment/web', { cpu: '300m' })
      run.run('120s')
      mark('scaled')
    })
    const address = 'horizontal-pod-autoscaler-controller/cp-1/default/web'
    expect(listLitSteps(recorded, address, at('scaled'))).toContain('Scale target')
    expect(explainActorWork(recorded, address, at('scaled')).question).toMatch(/Deployment default\/web change \(scale/)
  },
)

describe('the loss of a control plane node', () => {
  const { recorded, why } = record({ nodes: 1, controlPlanes: 3 }, (run, mark) => {
    run.kubectl('create configmap first')
    run.run('10s')
    mark('healthy')
    run.faults.powerOff('cp-2')
    run.run('8s')
    mark('leaderless')
    run.run('20s')
    mark('recovered')
  })

  test.each([
    ['load-balancer/lb', 'healthy', /it has handled \d+ messages/],
    [
      'load-balancer/lb',
      'recovered',
      /no new connections to kube-apiserver\/cp-2\?\ncp-2 lost power\n.*health checks$/,
    ],
    ['kube-controller-manager/cp-1', 'leaderless', /on standby\?\ncp-2 lost power\n.*waits for the Lease/],
  ])('Why explains %s (%s)', (address, moment, expected) => {
    expect(why(address, moment)).toMatch(expected)
  })

  test('a standby does not wait for the Lease of a replica that leads', () => {
    expect(why('kube-controller-manager/cp-1', 'healthy')).not.toContain('Lease')
  })

  test('the time before the last heartbeat is no wait for that heartbeat', () => {
    const labels = selectSequence(recorded).messages.map(({ label }) => label)
    expect(labels[labels.indexOf('last heartbeat') - 1]).toMatch(/^\d+s later$/)
  })
})

describe('a cloud load balancer', () => {
  const address = getLoadBalancerAddress('default/web')
  const { recorded, at, why } = record({ nodes: 2, cloud: 'gcp' }, (run, mark) => {
    run.kubectl('create deployment web --image=nginx --replicas=2')
    run.kubectl('expose deployment web --port=80 --type=LoadBalancer')
    run.kubectl('run solo --image=nginx')
    run.kubectl('expose pod solo --port=80 --type=LoadBalancer')
    run.kubectl(['patch', 'service/solo', '-p', '{"spec": {"externalTrafficPolicy": "Local"}}'])
    run.run('110s')
    run.kubectl('delete pod solo')
    run.run('30s')
    mark('deleted')
    run.faults.powerOff('node-1')
    run.run('14s')
    mark('failing')
    run.run('50s')
    mark('out')
    run.faults.powerOn('node-1')
    run.run('30s')
    mark('back')
  })

  test.each([
    ['web', 'out', /Service default\/web take node-1 out\?\nnode-1 lost power\n3 health checks of port 10256 failed/],
    ['web', 'back', /take node-1 in\?\nnode-1 lost power\nnode-1 .*\na health check of port 10256 passed/],
    ['solo', 'deleted', /Service default\/solo take node-\d out\?.*kubectl delete pod solo.*health checks/s],
  ])('Why explains the health checks for %s (%s)', (service, moment, expected) => {
    expect(why(getLoadBalancerAddress(`default/${service}`), moment)).toMatch(expected)
  })

  test('a node that still counts as healthy has its failed checks', () => {
    const [dead, alive] = listRouteTargets(recorded, address, at('failing'))
    expect(dead).toMatchObject({ name: 'node-1', state: 'healthy', failedChecks: expect.toBeOneOf([1, 2]) })
    expect(alive?.failedChecks).toBeUndefined()
  })

  test('of several changes in one step, Why explains the selected one', () => {
    const changes = listChanges(recorded).filter(({ isBackground }) => !isBackground)
    const first = changes.find(({ step, key }, i) => changes[i + 1]?.step === step && changes[i + 1]?.key !== key)
    assert(first)
    expect(explainRun(recorded, first.step, first.id)?.lines.at(-1)?.change).toBe(first.id)
    expect(explainRun(recorded, first.step)?.lines.at(-1)?.change).not.toBe(first.id)
  })
})
