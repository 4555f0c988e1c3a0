/** The recipes of docs/guides/faults.md. Each is a scenario for a variant of the application. */
import { type Cluster, type HorizontalPodAutoscaler, type ScenarioContext, scenario } from 'kube-orrery'
import { type AppSettings, createApp, createReportJob } from './app.ts'

const CLUSTER = { nodes: 2, metricsServer: true, images: [{ image: 'registry.example/web', readyAfter: '10s' }] }

const recipe = (name: string, body: (context: ScenarioContext) => void) => (settings: AppSettings) =>
  scenario(name, CLUSTER, (context) => {
    context.apply(createApp(settings))
    context.waitForReady({ stableFor: 0 })
    // kube-proxy can take a second to route to a pod that has become ready.
    context.run('1s')
    body(context)
  })

const countRestarts = (cluster: Cluster): number =>
  cluster.deployment('web').pods.reduce((sum, pod) => sum + pod.restarts, 0)

export const hang = recipe('the liveness probe catches a hang', ({ faults, eventually }) => {
  faults.inject({ kind: 'pause', pods: 'deployment/web' })
  eventually('a container restarts', (c) => countRestarts(c) > 0, { within: '2m' })
})

export const registryOutage = recipe('a drain needs no registry', ({ faults, kubectl, eventually }) => {
  faults.inject({ kind: 'fail-image-pull', image: 'registry.example/*' })
  kubectl.drain('node-1')
  eventually('web is available', (c) => c.deployment('web').available, { within: '2m' })
})

export const slowDatabase = recipe('a slow database does not restart web', ({ faults, always }) => {
  faults.inject({ kind: 'delay', pods: 'deployment/db', latency: '3s', duration: '2m' })
  always('no container restarts', (c) => countRestarts(c) === 0)
})

export const partition = recipe('web serves without its database', ({ faults, request, assert, always }) => {
  faults.inject({ kind: 'partition', pods: 'deployment/db', to: 'deployment/web', duration: '1m' })
  assert.equal(request('tcp://db:5432', { from: 'deployment/web' }).failure?.hop, 'fault')
  always('a replica is ready', (c) => c.deployment('web').readyReplicas > 0)
})

export const crash = recipe('a crash costs few requests', ({ faults, traffic, always }) => {
  const requests = traffic('http://web', { perSecond: 5, requests: 150 })
  faults.inject({ kind: 'crash', pods: 'deployment/web' })
  always('at most 10 requests fail', () => requests.failed <= 10)
})

export const brokenReplica = recipe('a broken replica leaves the Service', ({ cluster, faults, traffic, always }) => {
  const requests = traffic('http://web', { perSecond: 5, requests: 150 })
  const pods = `pod/${cluster.deployment('web').activePods[0]?.name}`
  faults.inject({ kind: 'fail-http', pods, status: 503 })
  faults.inject({ kind: 'fail-probe', pods, probe: 'readiness' })
  always('at most 25 requests fail', () => requests.failed <= 25)
})

export const memoryLeak = recipe('a memory leak stays in its container', ({ faults, always }) => {
  faults.inject({ kind: 'consume-memory', pods: 'deployment/web', quantity: '16Gi', duration: '1m' })
  always('no node runs out of memory', (c) => !c.exists('events', { fieldSelector: 'reason=SystemOOM' }))
})

export const cpuSpike = recipe('the autoscaler reacts to CPU load', ({ faults, eventually }) => {
  faults.inject({ kind: 'consume-cpu', pods: 'deployment/web', count: 'all', quantity: '500m' })
  const getStatus = (c: Cluster) => c.get<HorizontalPodAutoscaler>('hpa', 'web')?.status
  eventually('web has four replicas', (c) => getStatus(c)?.currentReplicas === 4, { within: '2m' })
})

export const dnsOutage = (backoffLimit: number) =>
  recipe('a Job outlasts a DNS outage', ({ faults, apply, eventually }) => {
    faults.inject({ kind: 'fail-dns', duration: '1m' })
    apply(createReportJob(backoffLimit))
    eventually('the Job completes', (c) => c.job('report').complete, { within: '3m' })
  })({})

export const lostConfigMap = recipe('web starts without its ConfigMap', ({ faults, run, eventually }) => {
  faults.inject({ kind: 'delete', object: 'configmap/settings' })
  faults.inject({ kind: 'delete', pods: 'deployment/web' })
  run('5s')
  eventually('web is available', (c) => c.deployment('web').available, { within: '2m' })
})
