/** The picture of an application: what it says, and what never changes it. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { findDependencies } from '#runtime/cluster-state/queries/dependencies'
import type { Flowchart } from '#runtime/diagrams/flowchart'
import { describeApplication } from '#runtime/manifest-check/picture/describe'
import { drawApplication } from '#runtime/public-api/diagrams'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

interface PodOptions {
  readonly env?: Record<string, string>
  readonly secret?: string
  readonly dependsOn?: string
  readonly tag?: string
}

function formatTemplate(
  app: string,
  { env = {}, secret, dependsOn, tag = '1.0' }: PodOptions,
  restartPolicy = 'Always',
) {
  const container = {
    name: app,
    image: `example.com/${app}:${tag}`,
    env: Object.entries(env).map(([name, value]) => ({ name, value })),
    envFrom: secret ? [{ secretRef: { name: secret } }] : [],
  }
  const annotations = dependsOn ? { 'orrery.dev/behaviour': `dependsOn: ${dependsOn}` } : {}
  return JSON.stringify({
    metadata: { labels: { app }, annotations },
    spec: { restartPolicy, containers: [container] },
  })
}

const formatServer = (name: string, pod: PodOptions = {}, kind = 'Deployment', fields = '') => `
{ apiVersion: apps/v1, kind: ${kind}, metadata: { name: ${name} },
  spec: { ${fields} selector: { matchLabels: { app: ${name} } }, template: ${formatTemplate(name, pod)} } }
---
{ apiVersion: v1, kind: Service, metadata: { name: ${name} }, spec: { selector: { app: ${name} }, ports: [{ port: 80 }] } }`

const formatRelease = (tag: string) => `${formatServer('web', { tag, dependsOn: 'http://api', env: { DB_HOST: 'db' } })}
---
{ apiVersion: batch/v1, kind: Job, metadata: { name: migrate-${tag.replace('.', '-')} },
  spec: { ttlSecondsAfterFinished: 0, template: ${formatTemplate('migrate', { tag, env: { DB_HOST: 'db' } }, 'Never')} } }`

const formatPath = (name: string, port = 80) =>
  `{ path: /${name}, pathType: Prefix, backend: { service: { name: ${name}, port: { number: ${port} } } } }`

const BACKUP = { env: { DB_URL: 'postgres://root:p@ss.io:81/word@db.default:80/shop', API_TOKEN: 'walnut.io:77' } }
const MANIFESTS = `
{ apiVersion: v1, kind: Namespace, metadata: { name: ops } }
---
{ apiVersion: v1, kind: Secret, metadata: { name: api },
  stringData: { DB_URL: 'postgres://shop:tangerine@db:80/shop', SMTP_URL: 'smtp://mail.hidden.com:587' } }
---${formatRelease('1.0')}
---${formatServer('api', { secret: 'api', env: { QUEUE_URL: 'amqp://queue.example.com' } })}
---${formatServer('db', {}, 'StatefulSet', 'volumeClaimTemplates: [{ metadata: { name: data }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }],')}
---${formatServer('logs', { dependsOn: 'loki:3100' }, 'DaemonSet')}
---${formatServer('old', {}, 'Deployment', 'replicas: 0,')}
---
{ apiVersion: v1, kind: Service, metadata: { name: typo }, spec: { type: NodePort, selector: { app: wbe }, ports: [{ port: 80 }] } }
---
{ apiVersion: batch/v1, kind: CronJob, metadata: { name: backup, namespace: ops },
  spec: { schedule: '0 3 1 6 *', jobTemplate: { spec: { template: ${formatTemplate('backup', BACKUP, 'Never')} } } } }
---
{ apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: { name: api },
  spec: { scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: api }, minReplicas: 2, maxReplicas: 6 } }
---
{ apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: { name: api },
  spec: { maxUnavailable: 1, selector: { matchLabels: { app: api } } } }
---
{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: db },
  spec: { podSelector: { matchLabels: { app: db } }, ingress: [{ from: [{ podSelector: { matchExpressions: [{ key: app, operator: In, values: [api, migrate] }] } }] }] } }
---
{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: logs },
  spec: { podSelector: { matchLabels: { app: logs } }, policyTypes: [Ingress, Egress],
    egress: [{ to: [{ namespaceSelector: {} }] }] } }
---
{ apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: { name: shop },
  spec: { rules: [{ host: shop.test, http: { paths: [${['web', 'typo', 'old', 'logs'].map((name) => formatPath(name))}, ${formatPath('api', 81)}] } }] } }
---
{ apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: { name: admin, namespace: ops },
  spec: { parentRefs: [{ name: main }], hostnames: [admin.test], rules: [
    { backendRefs: [{ name: api, namespace: default, port: 80 }] },
    { matches: [{ path: { value: /jobs } }], backendRefs: [{ name: jobs, port: 80 }] } ] } }`

const listBoxes = ({ boxes }: Flowchart): string[] =>
  boxes.map(({ title, lines, problems }) => [title, ...lines, ...problems.map((text) => `!${text}`)].join(' | '))

function listArrows({ boxes, arrows }: Flowchart): string[] {
  const getTitle = (id: string) => boxes.find((box) => box.id === id)?.title
  return arrows.map(({ from, to, isDashed, lines, problems }) =>
    [getTitle(from), isDashed ? '⇢' : '→', getTitle(to), ...lines, ...problems.map((text) => `!${text}`)].join(' '),
  )
}

describe('a cluster', () => {
  let cluster: Cluster
  beforeAll(() => {
    cluster = createCluster({ nodes: 1, manifests: MANIFESTS })
  })

  test('has a box for each workload, route and host', () => {
    expect(listBoxes(describeApplication(cluster, { 'StatefulSet/default/db': { 'node-loss': 360 } }))).toEqual([
      'api | Deployment, 2 to 6 pods | Service, port 80 | budget: 1 may be down',
      'db | StatefulSet, 1 pod | Service, port 80 | volume data, 1Gi | node lost: fails for 360s',
      'logs | DaemonSet, 1 pod per node | Service, port 80',
      'migrate-* | Job',
      'old | Deployment, 0 pods | Service, port 80',
      'shop | Ingress',
      'typo | Service, port 80 | !selects no pod',
      'web | Deployment, 1 pod | Service, port 80',
      'admin | in namespace ops | HTTPRoute',
      'backup | in namespace ops | CronJob, 0 3 1 6 *',
      'jobs | in namespace ops | !no such Service',
      'NodePort',
      'queue.example.com',
      'loki | !not in the manifests',
      'a host in a Secret',
    ])
  })

  test('has an arrow for each route and call, which says why it cannot work', () => {
    expect(listArrows(describeApplication(cluster))).toEqual([
      'api ⇢ db',
      'api ⇢ queue.example.com',
      'api ⇢ a host in a Secret',
      'logs → loki',
      'migrate-* ⇢ db',
      'shop → api shop.test/api !reaches no pod: the Service has no port 81',
      'shop → logs shop.test/logs !denied by a NetworkPolicy',
      'shop → old shop.test/old !reaches no pod: 0 replicas',
      'shop → typo shop.test/typo !reaches no pod',
      'shop → web shop.test/web',
      'web → api',
      'admin → api admin.test/ !reaches no pod: no ReferenceGrant',
      'admin → jobs admin.test/jobs !reaches no pod',
      'backup ⇢ db !denied by a NetworkPolicy',
      'NodePort → typo !reaches no pod',
    ])
  })

  test('has the same picture before, during and after a release', async () => {
    const copy = cluster.fork()
    const draw = () => drawApplication(copy, { format: 'mermaid' })
    const before = await draw()
    expect(before).not.toMatch(/tangerine|hidden|walnut|ss\.io/)
    copy.apply(formatRelease('2.1'))
    expect(await draw()).toBe(before)
    copy.run('1m')
    expect(copy.get('jobs')).toEqual([])
    expect(await draw()).toBe(before)
  })

  test('counts on KEDA, but not on a HorizontalPodAutoscaler, to start a workload without replicas', () => {
    const copy = cluster.fork()
    const describeOld = (): string[] => {
      const chart = describeApplication(copy)
      return [...listBoxes(chart), ...listArrows(chart)].filter((text) => text.includes('old'))
    }
    const before = describeOld()
    copy.apply(`{ apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: { name: old },
      spec: { scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: old }, maxReplicas: 3 } }`)
    expect(describeOld()).toEqual(before)
    copy.apply(`{ apiVersion: keda.sh/v1alpha1, kind: ScaledObject, metadata: { name: old },
      spec: { scaleTargetRef: { name: old }, minReplicaCount: 1, maxReplicaCount: 3 } }`)
    expect(describeOld()).toEqual(['old | Deployment, 1 to 3 pods | Service, port 80', 'shop → old shop.test/old'])
  })

  test("hides a Secret's value in a path or a host, also in the ids of Mermaid", async () => {
    const copy = cluster.fork()
    copy.apply(`{ apiVersion: v1, kind: Secret, metadata: { name: bot }, stringData: { TOKEN: k7x9q2w4z8, USER: rabbitmq } }
---
{ apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: { name: rabbitmq-hook },
  spec: { rules: [{ http: { paths: [${formatPath('web').replace('/web', '/k7x9q2w4z8')}] } }] } }
---${formatServer('bot', { env: { QUEUE_URL: 'amqp://rabbitmq.example.com' } })}`)
    const mermaid = await drawApplication(copy, { format: 'mermaid' })
    expect(mermaid).toContain('n_redacted_hook -->|"/#60;redacted#62;"| n_web')
    expect(mermaid).toContain('n_redacted_example_com(["<b>#60;redacted#62;.example.com</b>"])')
    expect(await drawApplication(copy)).not.toContain('k7x9q2w4z8')
  })

  test('shows the Service of one replica in its StatefulSet, even if the pod does not exist', () => {
    const copy = cluster.fork()
    copy.apply(formatServer('kv', {}, 'StatefulSet', 'replicas: 2, ordinals: { start: 1 },'))
    const addService = (name: string, label: string) =>
      copy.apply(`{ apiVersion: v1, kind: Service, metadata: { name: ${name} },
        spec: { selector: { app: kv, ${label} }, ports: [{ port: 80 }] } }`)
    addService('kv-by-index', "apps.kubernetes.io/pod-index: '2'")
    addService('kv-by-name', 'statefulset.kubernetes.io/pod-name: kv-2')
    addService('kv-spare', 'statefulset.kubernetes.io/pod-name: kv-3')
    expect(copy.get('pods').map(({ metadata }) => metadata.name)).not.toContain('kv-2')
    expect(listBoxes(describeApplication(copy)).filter((text) => text.startsWith('kv'))).toEqual([
      'kv | StatefulSet, 2 pods | Service, port 80 | Service kv-by-index, port 80 | Service kv-by-name, port 80',
      'kv-spare | Service, port 80',
    ])
  })

  test('guesses a call from a setting that names a hostname, which the check does not', () => {
    const copy = cluster.fork()
    const env = { DB_HOSTNAME: 'db', apiHostName: 'api', CONFIG_NAME: 'web' }
    copy.apply(formatServer('worker', { env }, 'Deployment', 'replicas: 0,'))
    const arrows = listArrows(describeApplication(copy)).filter((text) => text.startsWith('worker'))
    expect(arrows).toEqual(['worker ⇢ api', 'worker ⇢ db !denied by a NetworkPolicy'])
    expect(findDependencies(copy, { object: copy.get('deployment', 'worker') as ApiObject })).toEqual([])
  })

  test('gives eight callers a line each, and seven an arrow each', () => {
    const copy = cluster.fork()
    const addCaller = (i: number) =>
      copy.apply(formatServer(`caller${i}`, { env: { WEB_URL: 'http://web' } }, 'Deployment', 'replicas: 0,'))
    const countArrows = () => listArrows(describeApplication(copy)).filter((text) => text.endsWith('⇢ web')).length
    for (let i = 1; i <= 7; i++) addCaller(i)
    expect(countArrows()).toBe(7)
    addCaller(8)
    expect(countArrows()).toBe(0)
    expect(listBoxes(describeApplication(copy)).filter((text) => text.endsWith('may call web'))).toHaveLength(8)
  })
})

describe('the command', () => {
  const directory = createTempDirectory()
  const write = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text)
    return join(directory, name)
  }

  test("takes the downtime from the config file's own baseline, and names a placeholder if the picture is stale", async () => {
    write('web.yaml', formatServer('web', { secret: 'mail', dependsOn: '$(SMTP_URL)' }))
    const config = write('prod.yaml', 'manifests: [web.yaml]\nnodes: 1\nprovided: { secret/mail: [SMTP_URL] }')
    const downtime = '{ Deployment/default/web: { node-loss: until-node-returns } }'
    write('prod.baseline.yaml', `{ format: 1, experiments: [node-loss], downtime: ${downtime} }`)
    const draw = (...args: string[]) => runCliCommand(drawCommand(), '--application', '--config', config, ...args)
    const { out, err } = await draw()
    expect(out, err).toMatch(/>node lost: down until it returns<.*>a host in a Secret</s)
    const stale = await draw('--out', write('application.svg', out.replace('1 pod', '2 pods')), '--check')
    expect(stale).toMatchObject({ code: 1, err: expect.stringContaining('only placeholders here (default/mail)') })
  })
})
