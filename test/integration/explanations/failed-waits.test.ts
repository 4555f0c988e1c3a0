import { beforeAll, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { type Cluster, createCluster, scenario } from '#runtime/public-api/index'
import { runModel, runScenario } from '#runtime/public-api/testing'
import { getDiagnosticKey } from '#runtime/testing/engine/verdict'
import { createService } from '#test/support/services'

let booted: Cluster
beforeAll(() => {
  booted = createCluster({ nodes: 1, images: [{ image: 'shop/job', dependsOn: ['db:5432'] }] })
})

type Kubectl = Cluster['kubectl']

function deployBroken(kubectl: Kubectl): void {
  kubectl('create namespace shop')
  kubectl('apply -f - --namespace=shop', { stdin: createService('web', { container: { command: ['make all'] } }) })
  kubectl('-n shop wait deployment/web --for=jsonpath={.status.replicas}=1')
}

function runWait(wait: (kubectl: Kubectl) => unknown) {
  const waiting = scenario('wait', { nodes: 1 }, ({ kubectl }) => {
    deployBroken(kubectl)
    wait(kubectl)
  })
  return runScenario(waiting).failures
}

test('a typed wait that reaches "within" explains its object', () => {
  const [failure] = runWait((kubectl) => kubectl.rolloutStatus('deployment/web', { namespace: 'shop', within: '20s' }))
  expect(failure?.explanation?.question).toBe('Why is Deployment shop/web not ready (0/1 available)?')
  expect(failure?.message).not.toContain('other workloads')
})

test('a wait that gives up lists ten of the other workloads that are not ready', () => {
  const cluster = booted.fork()
  const spec = { nodeSelector: { no: 'node' }, containers: [{ name: 'c', image: 'nginx' }] }
  for (let i = 0; i < 12; i++) cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: `p${i}` }, spec })
  const result = JSON.stringify(cluster.kubectl.attempt('wait pod/p0 --for=condition=Ready --timeout=2s'))
  const others = result.split('other workloads may be unrelated')[1]?.match(/default\/p\d+/g)
  expect(new Set(others).size).toBe(10)
})

test('a wait with a selector explains a pod, whose name does not identify the failure', () => {
  const failures = runWait((kubectl) => kubectl('wait pods -A -l app=web --for=condition=Ready'))
  expect(failures[0]?.explanation?.question).toMatch(/^Why does Pod shop\/web-\S+ have the status RunContainerError/)
  expect(failures.map(getDiagnosticKey).join()).not.toContain('shop/web')
})

test('a wait in a model explains its object', async () => {
  const machine = createMachine({ initial: 'empty', states: { empty: { on: { deploy: 'deployed' } }, deployed: {} } })
  const { failures } = await runModel({
    machine,
    setup: () => booted.fork(),
    events: {
      deploy: ({ kubectl }) => {
        deployBroken(kubectl)
        kubectl('-n shop rollout status deployment/web --timeout=20s')
      },
    },
    states: { '*': (cluster: Cluster) => cluster.get('nodes').length > 0 },
  })
  expect(failures[0]?.explanation?.question).toContain('Why is Deployment shop/web not ready')
})

function startJob(container: object, restartPolicy = 'Never'): Cluster {
  const cluster = booted.fork()
  const spec = { template: { spec: { restartPolicy, containers: [{ name: 'm', image: 'busybox', ...container }] } } }
  cluster.apply({ apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'm' }, spec })
  return cluster
}
const awaitJob = ({ kubectl }: Cluster, timeout = '30s') =>
  kubectl.attempt(`wait --for=condition=complete job/m --timeout=${timeout}`).details?.join('\n')

test('a failed lookup names the nearest record, if one is similar', () => {
  const cluster = startJob({ image: 'shop/job' }, 'Never')
  cluster.kubectl('create namespace data')
  cluster.kubectl('create service clusterip db --tcp=5432 -n data')
  const nearest = 'The nearest record is db.data.svc.cluster.local'
  expect(awaitJob(cluster)).toContain(nearest)
  const isNamed = (host: string) => cluster.request(`tcp://${host}:5432`).failure?.reason.includes('nearest')
  expect(['db', 'bd.data', 'db.dta.svc', 'db.data', 'payments'].map(isNamed)).toEqual([true, true, true, false, false])
})

test.each(['Never', 'OnFailure'])('a Job with the restart policy %s names its missing host', (policy) => {
  const cluster = startJob({ image: 'shop/job' }, policy)
  expect(() => cluster.waitForReady({ within: '30s' })).toThrow('to db:5432 failed: no record for db')
  expect(awaitJob(cluster)).toContain('to db:5432 failed: no record for db')
})

test.each(['Never', 'OnFailure'])('a Job with the restart policy %s names it while it tries again', (policy) => {
  const cluster = startJob({ command: ['sh', '-c', 'sleep 20; nc -z db 5432'] }, policy)
  expect(awaitJob(cluster, '40s')).toContain('to db:5432 failed')
})

test('a connection that a Job ignores is not blamed', () => {
  expect(awaitJob(startJob({ command: ['sh', '-c', 'nc -z db 5432; exit 3'] }))).not.toContain('db:5432')
})

test.each(['Never', 'OnFailure'])('a failed start is named with the restart policy %s', (policy) => {
  expect(awaitJob(startJob({ command: ['make all'] }, policy))).toContain('"make all": executable file not found')
  const lifecycle = { postStart: { exec: { command: ['false'] } } }
  const command = ['sh', '-c', 'trap "exit 1" TERM; sleep 99 & wait']
  expect(awaitJob(startJob({ command, lifecycle }, policy))).toContain('FailedPostStartHook')
})

test('other unready workloads are listed, except in a wait for deletion', () => {
  const cluster = startJob({ command: ['sleep', '999'] })
  deployBroken(cluster.kubectl)
  expect(awaitJob(cluster)).toMatch(/may be unrelated:\n {2}Deployment shop\/web.*make all/s)
  expect(cluster.kubectl.attempt('wait --for=delete job/m').details?.join()).not.toContain('shop/web')
})

test.each([
  ['db-0.db', true],
  ['db-0.db.default.svc', true],
  ['db-0.db.shop', false],
  ['db-0.peers', false],
])('whether the serviceName explains that %s has no record: %s', (host, isExplained) => {
  const cluster = startJob({ command: ['nc', '-z', host, '80'] })
  const [deployment] = createService('db')
  const spec = { ...deployment?.spec, serviceName: 'peers' }
  cluster.apply(JSON.stringify({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec }))
  expect(awaitJob(cluster)?.includes('StatefulSet default/db has the serviceName peers')).toBe(isExplained)
})

test('a failed apply starts with what was rejected', () => {
  const manifests = [...createService('web'), ...createService('api', { replicas: -1 })]
  expect(() => booted.fork().apply(manifests)).toThrow(/^kubectl apply ended with 1: The Deployment "api" is invalid/)
})
