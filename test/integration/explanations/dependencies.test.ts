import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { diagnose } from '#runtime/cluster-state/diagnosis/diagnose'
import { createLiveReader } from '#runtime/cluster-state/diagnosis/live-reader'
import { explainObject } from '#runtime/inspection/explanations/explain'
import { formatCauses } from '#runtime/inspection/explanations/format'
import { TraceSnapshot } from '#runtime/inspection/explanations/trace-snapshot'
import { forkCluster } from './ask.ts'
import { web } from './questions.ts'

const service = (name: string, app = name, spec = 'ports: [{ port: 80 }]'): string =>
  `\n{ apiVersion: v1, kind: Service, metadata: { name: ${name} }, spec: { selector: { app: ${app} }, ${spec} } }\n---`
const client = (name: string, host: string): string =>
  web({
    name,
    pod: `initContainers: [{ name: wait, image: busybox, command: [sh, -c, 'until nc -z ${host} 80; do sleep 2; done'] }],`,
  })
const WEBHOOK = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: policy }
webhooks:
  - { name: policy.example.com, admissionReviewVersions: [v1], sideEffects: None,
      objectSelector: { matchLabels: { app: guarded } }, clientConfig: { service: { name: db, namespace: default, port: 80 } },
      rules: [{ operations: [CREATE], apiGroups: [''], apiVersions: [v1], resources: [pods] }] }`

const cluster = forkCluster()
cluster.apply(web({ name: 'db' }) + service('db') + web({ name: 'cache' }) + WEBHOOK)
cluster.apply(service('cache', 'cache', 'ports: [{ port: 80, targetPort: 81 }]') + service('typo', 'cahce'))
cluster.apply(service('headless', 'db', 'clusterIP: None, ports: [{ port: 80 }]') + service('egg') + service('hen'))
cluster.apply(`${service('done')}
{ apiVersion: v1, kind: Pod, metadata: { name: done, labels: { app: done } },
  spec: { restartPolicy: Never, containers: [{ name: c, image: busybox, command: ['true'] }] } }`)
cluster.run('5s')
cluster.kubectl.scale('deployment/db', 0)
cluster.run('5s')
cluster.apply(['db', 'cache', 'typo', 'headless'].map((host) => client(`to-${host}`, host)).join(''))
cluster.apply(client('egg', 'hen') + client('hen', 'egg') + web({ name: 'guarded' }))
const SCRIPTS = [
  ['nc -z db 80 || true; echo bad config; exit 3', false],
  ['nc -z db 80 && wget db; exit 3', false],
  ['for i in 1 2; do nc -z db 80 && break; sleep 1; done; sleep 1000', false],
  ['while true; do nc -z db 80; sleep 5; done', false],
  ['(until nc -z db 80; do sleep 5; done) & sleep 1000', false],
  ['nc -z db 80 || exit 3', true],
  ['nslookup headless || exit 3', true],
  ['for i in 1 2; do nc -z db 80 && exit; sleep 1; done; exit 1', true],
  ['while true; do nc -z db 80 && break; sleep 5; done', true],
  ['until wget -qO- db | grep ok; do sleep 5; done', true],
] as const
for (const [i, [script]] of SCRIPTS.entries())
  cluster.apply(`{ apiVersion: v1, kind: Pod, metadata: { name: script-${i} }, spec: { containers: [{ name: c, image: nginx }],
    initContainers: [{ name: wait, image: busybox, command: [sh, -c, '${script}'] }] } }`)
cluster.run('15s')
const trace = cluster.history.trace()

test.each([
  ['to-db', 'ConnectionFailed ScaledToZero', /kubectl scale.*--replicas=0[^]*to db:80 failed/],
  ['to-headless', 'ConnectionFailed ScaledToZero', /is scaled to 0/],
  ['to-cache', 'ConnectionFailed WrongTargetPort', /targetPort 81/],
  ['to-typo', 'ConnectionFailed SelectorMismatch', /nearest labels are app=cache/],
  ['egg', 'ConnectionFailed NoReadyPods DependencyCycle', /waits for itself/],
  ['guarded', 'CreationRejected WebhookUnreachable ScaledToZero', /kubectl scale.*--replicas=0/],
])('the blockers of %s end with %s, live and in the trace', (name, ending, history) => {
  for (const reader of [createLiveReader(cluster), new TraceSnapshot(trace, Infinity)]) {
    const blockers = diagnose(reader, reader.get('deployments.apps', name, 'default') as ApiObject)
    expect(blockers.map(({ reason }) => reason).join(' ')).toMatch(new RegExp(`${ending}$`))
  }
  expect(formatCauses(explainObject(trace, `deployment/${name}`))).toMatch(history)
})

test.each(SCRIPTS.map(([script, isBlocker], i) => ({ script, isBlocker, i })))(
  'whether the connection holds up `$script` is $isBlocker',
  ({ isBlocker, i }) => {
    const text = formatCauses(explainObject(trace, `pod/script-${i}`))
    expect(text.includes('the last connection'), text).toBe(isBlocker)
  },
)

test('a connection that hangs is explained by its fault, live and in the trace', () => {
  const on = (node: string): string => `nodeName: ${node},`
  const pinned = (name: string, host: string): string =>
    client(name, host).replace('initContainers', `${on('node-1')} initContainers`)
  const hanging = forkCluster()
  hanging.apply(web({ name: 'db', pod: on('node-2') }) + service('db'))
  hanging.run('10s')
  hanging.faults.stop('kube-proxy/node-1')
  hanging.faults.partition('node-1', 'node-2')
  hanging.apply(pinned('cut', 'db') + pinned('stale', 'new') + service('new', 'db'))
  hanging.run('10s')
  const reader = createLiveReader(hanging)
  const blockers = diagnose(reader, reader.get('deployments.apps', 'cut', 'default') as ApiObject)
  expect(blockers.at(-1)?.message).toMatch(/still waits for its connection to db:80 \(Service default\/db\)/)
  const hangingTrace = hanging.history.trace()
  const [cut, stale] = ['cut', 'stale'].map((name) => formatCauses(explainObject(hangingTrace, `deployment/${name}`)))
  expect(cut).toMatch(/partitioned[^]*node-2 is unreachable/)
  expect(cut).not.toContain('kube-proxy')
  expect(stale).toMatch(/kube-proxy on node-1 was stopped[^]*no rule for the Service IP/)
  expect(stale).not.toContain('partition')
})

test('a Service points out a targetPort that its pods do not declare', () => {
  expect(formatCauses(explainObject(trace, 'service/cache'))).toMatch(/targetPort 81, but its pods declare only 80/)
})

test('a pod that has succeeded is not a ready pod of its Service', () => {
  expect(formatCauses(explainObject(trace, 'service/done'))).toMatch(/none of the pods .* is ready$/)
})

test('a test pod with the labels of its Service does not hide the scale-down', () => {
  const own = forkCluster()
  own.apply(web({ name: 'db' }) + service('db', 'db', 'ports: [{ port: 80, targetPort: http }]'))
  own.run('5s')
  own.kubectl.scale('deployment/db', 0)
  own.run('40s')
  own.apply(`{ apiVersion: v1, kind: Pod, metadata: { name: check, labels: { app: db } },
    spec: { restartPolicy: Never, containers: [{ name: c, image: curlimages/curl, command: [sh, -c, 'curl -s db | grep ok'] }] } }`)
  own.run('15s')
  expect(formatCauses(explainObject(own.history.trace(), 'pod/check'))).toMatch(
    /kubectl scale[^]*Service default\/db selects, is scaled to 0$/,
  )
})

test('an OOM kill names the memory limit', () => {
  const own = forkCluster()
  own.apply(`{ apiVersion: v1, kind: Pod, metadata: { name: big, annotations: { orrery.dev/behaviour: 'memory: 1Gi' } },
    spec: { containers: [{ name: c, image: example/big, resources: { limits: { memory: 64Mi } } }] } }`)
  own.run('15s')
  expect(formatCauses(explainObject(own.history.trace(), 'pod/big'))).toContain(
    'OOMKilled (2 times): its memory limit is 64Mi',
  )
})
