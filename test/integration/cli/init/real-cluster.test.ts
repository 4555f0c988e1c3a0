/** What `orrery init` learns from the real cluster, from the hosts in the manifests, and from their repository. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { findBaseRef } from '#cli/init/base-ref'
import { toClusterOptions } from '#cli/init/cluster-settings'
import { deriveNodeSettings, findRealVersion } from '#cli/init/real-cluster/nodes'
import { readRealObjects } from '#cli/init/real-cluster/read'
import { recognizeGatewayController } from '#machines/addons/ingress/controllers/recognition'
import type { ApiObject } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { createTempDirectory } from '#test/support/cli'
import { Project } from './project.ts'
import { createEksNode, createNode, createStorageClass, K3S, toKubectlYaml, toList } from './real-clusters.ts'

const directory = createTempDirectory()
const CONFIG = 'orrery.config.yaml'

function save(content: string | Buffer): string {
  const file = join(mkdtempSync(join(directory, 'real-')), 'cluster.yaml')
  writeFileSync(file, content)
  return file
}
const read = (items: readonly object[]) => readRealObjects(save(toKubectlYaml(items)))

const createObject = (apiVersion: string, kind: string, spec: object) =>
  ({ apiVersion, kind, metadata: { name: 'web', namespace: 'shop' }, spec }) as ApiObject

function createWeb(pod: object = {}, container: object = {}) {
  const labels = { app: 'web' }
  const spec = { containers: [{ name: 'web', image: 'registry.example.com/web:1', ...container }], ...pod }
  return createObject('apps/v1', 'Deployment', {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec },
  })
}
const createCaller = (...hosts: string[]) =>
  createWeb({}, { env: hosts.map((host, i) => ({ name: `URL_${i}`, value: `http://${host}:4317` })) })
const SERVICE = createObject('v1', 'Service', { selector: { app: 'web' }, ports: [{ port: 80 }] })
const createIngress = (ingressClassName: string) =>
  createObject('networking.k8s.io/v1', 'Ingress', {
    ingressClassName,
    defaultBackend: { service: { name: 'web', port: { number: 80 } } },
  })
const createClaim = (storageClassName?: string) =>
  createObject('v1', 'PersistentVolumeClaim', {
    storageClassName,
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
  })

describe('the file', () => {
  const yaml = toKubectlYaml(K3S)
  test.each([
    ['JSON', JSON.stringify(toList(K3S), undefined, 4)],
    ["PowerShell's UTF-16", Buffer.from(`\ufeff${yaml.replaceAll('\n', '\r\n')}`, 'utf16le')],
    ['several documents', `\ufeff${toKubectlYaml(K3S.slice(0, 2))}---\n${toKubectlYaml(K3S.slice(2))}`],
    ['a schema that is never parsed', yaml.replace('type: object', 'type: [')],
  ])('may be %s', (_, content) => {
    expect(readRealObjects(save(content))).toEqual(read(K3S))
  })

  test.each([
    ['empty', '', 'it has no object of the kinds that are read. Save the output'],
    ['cut off', yaml.replace('\nkind: List', ''), 'the list is cut off'],
    ['a table', 'NAME STATUS\nhome Ready\n', 'it has no object'],
    [
      'malformed',
      yaml.replace('value: -10', 'value: private'),
      'PriorityClass number 2: value is missing or malformed',
    ],
  ])('is refused if it is %s', (_, content, message) => {
    expect(() => readRealObjects(save(content))).toThrow(message)
  })

  test('is refused among the manifests', async () => {
    const project = new Project(directory, [createWeb()])
    const file = join(dirname(project.manifests), 'cluster.yaml')
    writeFileSync(file, yaml)
    const result = await project.init('--manifests', dirname(file), '--from', file).catch((error) => error.message)
    expect(JSON.stringify(result)).toContain('the file lies among your manifests')
  })
})

describe('the nodes', () => {
  const derive = (nodes: readonly object[], ...objects: ApiObject[]) =>
    toClusterOptions(deriveNodeSettings(read(nodes).nodes, objects) ?? {})
  const listSizes = (nodes: readonly object[], ...objects: ApiObject[]) =>
    derive(nodes, ...objects).nodePools?.map(({ name, size }) => `${name} ${size}`)
  const range = (length: number) => Array.from({ length }, (_, i) => i)
  const GPU_TAINT = { key: 'nvidia.com/gpu', value: 'present', effect: 'NoSchedule' }

  test('of EKS keep their pools, zones, room, own labels and lasting taints', () => {
    const cordon = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }
    const gpu = createEksNode(1, 'gpu', { taints: [GPU_TAINT, cordon], room: { 'nvidia.com/gpu': '1' } })
    const fargate = createNode('fargate-ip-10-7-7-9', { labels: { 'eks.amazonaws.com/compute-type': 'fargate' } })
    const general = range(12).map((i) => createEksNode(i, 'general', { labels: { 'example.com/team': 'shop' } }))
    const capacity = { cpu: '1930m', memory: '7144Mi', pods: '29', 'ephemeral-storage': '20Gi' }
    expect(derive([...general, gpu, fargate])).toEqual({
      cloud: 'aws',
      zones: 2,
      nodePools: [
        { name: 'general', size: 10, labels: { 'example.com/team': 'shop' }, capacity },
        {
          name: 'gpu',
          size: 1,
          zones: ['eu-west-1b'],
          taints: ['nvidia.com/gpu=present:NoSchedule'],
          capacity: { ...capacity, 'nvidia.com/gpu': '1' },
        },
      ],
    })
  })

  test.each([
    ['gcp', 'gce://private/us-east4-c/gke-1', 'cloud.google.com/gke-nodepool', 'cloud.google.com/gke-boot-disk'],
    ['azure', 'azure:///subscriptions/private', 'kubernetes.azure.com/agentpool', 'kubernetes.azure.com/cluster'],
  ])('of %s name their cloud and pool', (cloud, providerID, poolLabel, noise) => {
    const options = derive([createNode('a', { providerID, labels: { [poolLabel]: 'apps', [noise]: 'private' } })])
    expect(options).toEqual({ cloud, zones: 1, nodePools: [{ name: 'apps', size: 1, capacity: expect.anything() }] })
  })

  test('of a pool with several shapes are ten together, and include the rare shape', () => {
    const labels = { 'karpenter.sh/nodepool': 'default' }
    const nodes = range(20).map((i) => createNode(`n${i}`, { labels, room: { cpu: i === 19 ? '16' : '2' } }))
    expect(
      listSizes(nodes)
        ?.map((line) => line.split(' ')[1])
        .sort(),
    ).toEqual(['1', '9'])
  })

  test('include a control plane only if it accepts pods', () => {
    const key = 'node-role.kubernetes.io/control-plane'
    const createKind = (taints: object[]) => [createNode('cp', { labels: { [key]: '' }, taints }), createNode('worker')]
    expect(listSizes(createKind([]))).toEqual(['control-plane 1', 'nodes 1'])
    expect(listSizes(createKind([{ key, effect: 'NoSchedule' }]))).toEqual(['nodes 1'])
  })

  const general = [createEksNode(0, 'general'), createEksNode(1, 'general')]
  const tainted = [createEksNode(0, 'gpu', { taints: [GPU_TAINT] })]
  const select = (key: string, value: string) => createWeb({ nodeSelector: { [key]: value } })
  test.each([
    ['a label that no node has', general, select('team', 'ml'), ['general 2', 'pool-1 3']],
    [
      'a device that no node has',
      general,
      createWeb({}, { resources: { limits: { 'a.io/gpu': 1 } } }),
      ['general 2', 'pool-1 3'],
    ],
    ['any node, while all are tainted', tainted, createWeb(), ['gpu 1', 'pool-1 3']],
    ['a pool whose taint it does not tolerate', tainted, select('eks.amazonaws.com/nodegroup', 'gpu'), ['gpu 1']],
    ["a platform's label", general, select('node.kubernetes.io/instance-type', 'm5.large'), ['general 2']],
    ['one host', general, select('kubernetes.io/hostname', 'ip-10-7-7-1.ec2.internal'), ['general 1', 'general-2 1']],
  ])('get a guessed pool or not, if a pod needs %s', (_, nodes, workload, sizes) => {
    expect(listSizes(nodes, workload)).toEqual(sizes)
  })

  test('keep the real name of a zone that a pod selects', () => {
    const web = select('topology.kubernetes.io/zone', 'us-east-1b')
    const cluster = createCluster({ ...derive(general, web), manifests: [web], namespace: 'shop' })
    cluster.waitForReady()
    expect(cluster.deployment('web').pods.map(({ nodeName }) => nodeName)).toEqual(['node-2'])
  })

  test.each([
    [['v1.33.5-gke.1080000', 'v1.34.1+k3s1'], '1.34', true],
    [['v1.29.15-eks-113cf36'], '1.32', false],
    [['v1.99.0'], '1.38', false],
  ])('of the versions %j give %s', (versions, value, isExact) => {
    const { nodes } = read(versions.map((version) => createNode('a', { version })))
    expect(findRealVersion(nodes)).toMatchObject({ value, isExact })
  })
})

describe('init --from', () => {
  const k3s = () => save(toKubectlYaml(K3S))

  test('writes the cluster and nothing private, and with one node the suite skips what needs two', async () => {
    const web = createWeb(
      { priorityClassName: 'batch', volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'web' } }] },
      { env: [{ name: 'URL', value: 'http://collector.observability:4317' }] },
    )
    const project = new Project(directory, [web, SERVICE, createClaim(), createIngress('traefik')])
    await project.initFromManifests('--from', k3s())
    expect(project.read(CONFIG)).not.toMatch(/private|10\.7|home/)
    expect(parse(project.read(CONFIG))).toMatchObject({
      kubernetesVersion: '1.34',
      zones: 0,
      nodePools: [{ name: 'control-plane', size: 1 }],
      storageClasses: [{ name: 'local-path', provisioner: 'rancher.io/local-path', default: true }],
      ingressClasses: [{ name: 'traefik', controller: 'traefik.io/ingress-controller', default: true }],
      priorityClasses: [{ name: 'batch', value: -10 }],
      gatewayClasses: [{ name: 'public', controller: 'traefik.io/gateway-controller' }],
      apiGroups: ['gateway.networking.k8s.io', 'traefik.io'],
      externalHosts: ['collector.observability'],
    })
    expect(await project.runCheck({ cases: ['drain', 'node-loss'] })).toEqual({
      drain: 'skipped',
      'node-loss': 'skipped',
    })
    expect(await project.runCheck({ cases: ['start'], isUpdate: true })).toEqual({ start: 'passed' })
    expect((await project.init('--from', k3s())).out).toContain('lacks nothing')
  })

  test('a host outside the namespaces of the real cluster is no mistake, unless it is named as a Service', async () => {
    const project = new Project(directory, [createCaller('lists.to', 'db.data.svc', 'colector.observability'), SERVICE])
    const { out } = await project.init('--manifests', project.manifests, '--from', k3s())
    expect(out.match(/(?<=externalHosts: \[).*(?=])/g)).toEqual(['db.data.svc', 'colector.observability'])
  })

  test('what the cluster lacks is a comment, and fails the first run until its line is enabled', async () => {
    const listeners = [{ name: 'http', port: 80, protocol: 'HTTP' }]
    const project = new Project(directory, [
      createWeb({ priorityClassName: 'high' }),
      SERVICE,
      createClaim('standard'),
      createIngress('nginx'),
      createObject('gateway.networking.k8s.io/v1', 'Gateway', { gatewayClassName: 'istio', listeners }),
      createObject('monitoring.coreos.com/v1', 'PrometheusRule', {}),
    ])
    await project.initFromManifests('--from', k3s())
    const report = await project.runStart()
    const lacking = ['PriorityClass/high', 'StorageClass/standard', 'IngressClass/nginx', 'GatewayClass/istio']
    for (const each of [...lacking, 'group monitoring.coreos.com']) expect(report).toContain(`${each} is missing`)
    writeFileSync(
      join(project.folder, CONFIG),
      project.read(CONFIG).replace(/(?<=^ *)# (?=.*your cluster lacks it)/gm, ''),
    )
    expect((await project.runCheck({ cases: ['start'], isUpdate: true }))['start']).toBe('passed')
  })

  test('names the kinds that the file lacks, guesses those, and leaves out a class of the manifests', async () => {
    const own = createStorageClass('fast', 'ebs.csi.aws.com', false, { parameters: { type: 'io2' } })
    const project = new Project(directory, [createWeb(), createClaim(), createIngress('nginx'), own])
    const file = save(toKubectlYaml([own, createStorageClass('gp2', 'kubernetes.io/aws-ebs', false)]))
    const { out } = await project.initFromManifests('--from', file)
    expect(out).toContain('has no nodes, ingressclasses, priorityclasses, gatewayclasses, crds, services')
    expect(out).toContain('it names no StorageClass, and your cluster has no default one')
    expect(parse(project.read(CONFIG))).toMatchObject({
      storageClasses: [{ name: 'gp2' }],
      provided: { 'ingressclass/nginx': [] },
    })
  })

  test('in an existing project, prints the lines that differ, and changes no file', async () => {
    const project = new Project(directory, [createCaller('gone.observability.svc'), SERVICE, createIngress('alb')])
    await project.initFromManifests()
    const before = project.read(CONFIG)
    const { out } = await project.init('--from', k3s())
    const lines = ['- cloud: aws', '+ zones: 0', '+   - {name: traefik,', '-   ingressclass/alb: []', '-   - gone.obs']
    for (const line of lines) expect(out).toContain(`\n${line}`)
    expect(project.read(CONFIG)).toBe(before)
  })
})

test('the listed classes replace those of the simulator, and decide the controller of a Gateway', () => {
  const cluster = createCluster({
    cloud: 'aws',
    nodes: 1,
    ingress: true,
    storageClasses: [{ name: 'gp3', provisioner: 'ebs.csi.aws.com', reclaimPolicy: 'Retain' }],
    ingressClasses: [],
    priorityClasses: [{ name: 'usual', value: 7, default: true }],
    gatewayClasses: [{ name: 'public', controller: 'istio.io/gateway-controller' }],
  })
  expect(cluster.get('storageclasses')).toMatchObject([{ metadata: { name: 'gp3' }, reclaimPolicy: 'Retain' }])
  expect(cluster.get('ingressclasses')).toEqual([])
  expect(cluster.get('priorityclasses', 'usual')).toMatchObject({ value: 7, globalDefault: true })
  const gateway = createObject('gateway.networking.k8s.io/v1', 'Gateway', { gatewayClassName: 'public' })
  const list = (resource: string) => {
    if (resource === 'namespaces') return cluster.get('namespaces')
    return resource.startsWith('gateways.') ? [gateway] : []
  }
  expect(recognizeGatewayController(list, 'shop/web').id).toBe('istio')
})

test('without --from, only a host in a namespace that the manifests never touch is listed', async () => {
  const hosts = ['collector.observability.svc', 'db.data', 'wbe.shop.svc', 'web.staging.svc', 'example.com', 'web']
  const project = new Project(directory, [createCaller(...hosts), SERVICE])
  const { out } = await project.initFromManifests()
  expect(parse(project.read(CONFIG)).externalHosts).toEqual(['collector.observability.svc', 'db.data'])
  expect(project.read(CONFIG)).toContain('# - web.staging.svc # for Deployment web, which may mean web.shop')
  expect(out).toContain('has these Services:\n  collector.observability.svc\n')
})

test('a host that is the value of a Secret stays out of the config file', async () => {
  const metadata = { name: 'db', namespace: 'shop' }
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { DB_HOST: 'hunter2.vault.svc' } }
  const env = [{ name: 'CACHE_HOST', value: 'redis.data.svc' }]
  const project = new Project(directory, [createWeb({}, { env, envFrom: [{ secretRef: { name: 'db' } }] }), secret])
  await project.initFromManifests()
  expect(project.read(CONFIG)).toContain('redis.data.svc')
  expect(project.read(CONFIG)).not.toContain('hunter2')
})

describe('check.baseRef', () => {
  const COMMIT = '-c user.name=a -c user.email=a@example.com -c commit.gpgsign=false commit --allow-empty -m a'
  const REMOTE = 'remote add origin ../absent'
  const track = (name: string) => `update-ref refs/remotes/origin/${name} HEAD`
  const setHead = (name: string) => `symbolic-ref refs/remotes/origin/HEAD refs/remotes/origin/${name}`
  const runGit = (cwd: string, commands: readonly string[]) => {
    for (const command of commands) execFileSync('git', command.split(' '), { cwd, stdio: 'ignore' })
  }

  test.each([
    ['no repository', [], undefined],
    ['no commit', ['init -b main'], 'main'],
    ['no remote', ['init -b master', COMMIT, 'switch -c feature'], 'master'],
    ['no usual branch', ['init -b trunk', COMMIT], undefined],
    [
      "the remote's HEAD",
      ['init -b main', COMMIT, REMOTE, track('main'), track('live/eu'), setHead('live/eu')],
      'origin/live/eu',
    ],
    ['a stale HEAD', ['init -b main', COMMIT, REMOTE, track('master'), setHead('gone')], 'origin/master'],
    ['a remote of another name', ['init -b main', COMMIT, 'remote add hub ../absent'], 'hub/main'],
  ])('with %s', (_, commands, ref) => {
    const folder = mkdtempSync(join(directory, 'git-'))
    runGit(folder, commands)
    expect(findBaseRef(folder)).toBe(ref)
  })

  test("comes from the manifests' repository, and not from that of the tests", async () => {
    const project = new Project(directory, [createWeb()])
    runGit(dirname(project.manifests), ['init -b master'])
    runGit(project.folder, ['init -b main'])
    expect((await project.initFromManifests()).out).toContain('tested as an upgrade from master')
    expect(parse(project.read(CONFIG)).check).toEqual({ baseRef: 'master' })
    expect((await project.init()).out).toContain('lacks nothing')
  })
})
