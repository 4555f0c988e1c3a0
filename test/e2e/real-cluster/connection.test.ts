/** Every guard and every error of the connection to a real cluster, against a real kube-apiserver. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { stringify } from 'yaml'
import { UsageError } from '#actor-model/options/usage-error'
import { connectToRealCluster } from '#cli/testing/real-cluster/connect'
import type { ConnectionLimits } from '#cli/testing/real-cluster/protocol'
import { RealClusterSession } from '#cli/testing/real-cluster/session'
import type { KubectlResult } from '#runtime/cluster/commands/kubectl-result'
import { createCluster } from '#runtime/cluster/create'
import { createRealCluster } from '#runtime/cluster/real/real-cluster'
import { createRunResult } from '#runtime/testing/engine/verdict'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { createTempDirectory } from '#test/support/cli'
import { findOnPath } from '#test/support/find-on-path'
import { useHelm } from '#test/support/helm'
import { expectFileMode, skipOnWindows, skipUnlessInstalled } from '#test/support/prerequisites'
import { explainMissing } from '#test/support/real-kubernetes'
import { sampleRows } from '#test/support/soak'
import { createDriver, type Driver } from './connection-driver.ts'
import { FROM_SOURCE, RELEASE, startControlPlane } from './control-plane.ts'

const isInstalled =
  explainMissing(RELEASE, ['kube-apiserver', 'kube-controller-manager']) === undefined &&
  findOnPath('kubectl') !== undefined
const MARK = 'label namespace kube-system kube-orrery/disposable=true --overwrite'
const EVENTUALLY = { timeout: 60_000, interval: 1_000 }
const SHORT_TIMEOUT_MS = 5_000
const WIDGETS = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Widget', plural: 'widgets' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
}
const containers = [{ name: 'web', image: 'nginx' }]

let plane: Awaited<ReturnType<typeof startControlPlane>>
let shared: Driver

beforeAll(async () => {
  if (!isInstalled) return
  plane = await startControlPlane()
  process.env['KUBECONFIG'] = plane.kubeconfig
  plane.admin('create -f -', WIDGETS)
  plane.admin(MARK)
  shared = createDriver('admin')
  for (const line of [
    'create deployment web --image=nginx',
    'expose deployment web --port=80',
    'create cronjob tick --image=nginx --schedule=@daily',
  ])
    expect(shared.run(line).stderr).toBe('')
}, 240_000)
beforeEach((context) => {
  skipOnWindows('Unix sockets')
  skipUnlessInstalled(context, `kubectl, etcd or $ORRERY_KUBERNETES_DIR/${RELEASE}/bin/kube-apiserver`, isInstalled)
})
afterEach(() => {
  vi.unstubAllEnvs()
  plane?.setNetwork('up')
})
afterAll(async () => {
  shared?.connection.close()
  await plane?.stop()
})

function connect(context = 'test', limits?: Partial<ConnectionLimits>): Driver {
  const driver = createDriver(context, limits)
  onTestFinished(() => driver.connection.close())
  return driver
}

const expectError = (action: () => unknown, message: RegExp): void =>
  expect(action).toThrow(expect.objectContaining({ name: 'RealClusterError', message: expect.stringMatching(message) }))

const listActiveRuns = (): string =>
  plane.admin('get namespaces -l kube-orrery/run --field-selector=status.phase=Active -o jsonpath={..metadata.name}')

async function addAccountContext(name: string, clusterRole: string): Promise<void> {
  plane.admin(`create serviceaccount ${name}`)
  plane.admin(`create clusterrolebinding ${name} --clusterrole=${clusterRole} --serviceaccount=default:${name}`)
  plane.addContext(name, { token: plane.admin(`create token ${name}`) })
  // The authorizer learns of roles and bindings through a watch.
  await vi.waitFor(
    () => plane.admin(`auth can-i create namespaces --as=system:serviceaccount:default:${name}`),
    EVENTUALLY,
  )
}

describe('connecting', () => {
  test('an empty or unknown context does not fall back to the current one', () => {
    expectError(() => connect(''), /is empty.*get-contexts/)
    expectError(() => connect('typo'), /^Context "typo": kubectl cannot use this context.*get-contexts/)
  })

  test('a missing kubectl', () => {
    vi.stubEnv('PATH', createTempDirectory())
    expectError(connect, /kubectl is not on the PATH. Install/)
  })

  test('a cluster that is not marked for tests', () => {
    plane.admin(MARK.replace('true', 'false'))
    onTestFinished(() => void plane.admin(MARK))
    expectError(connect, new RegExp(`kubectl --context test ${MARK}$`))
    expect(plane.admin('get namespaces -l kube-orrery/run -o name')).toBe(`namespace/${shared.namespace}`)
  })

  test('invalid credentials, and a credential plugin that fails', () => {
    plane.addContext('expired', { token: 'expired' })
    plane.addContext('plugin', { exec: { apiVersion: 'client.authentication.k8s.io/v1beta1', command: 'false' } })
    for (const context of ['expired', 'plugin']) expectError(() => connect(context), /have expired.*Log in/)
  })

  test('an unreachable server', () => {
    plane.setNetwork('down')
    expectError(connect, /cannot be reached.*kubectl --context test cluster-info/)
  })

  test('missing rights leave no namespace behind', async () => {
    plane.admin('create clusterrole namespaces --verb=get,list,create,delete --resource=namespaces,priorityclasses')
    await addAccountContext('weak', 'namespaces')
    expectError(() => connect('weak'), /your user lacks a permission.*validatingadmissionpolicies.*cluster-admin/)
    expect(listActiveRuns()).toBe(shared.namespace)
  })

  test('the context is reported before the first write, and a server that confines nobody is refused', () => {
    plane.admin('create clusterrolebinding open --clusterrole=cluster-admin --group=system:serviceaccounts')
    onTestFinished(() => void plane.admin('delete clusterrolebinding open'))
    const reports: string[][] = []
    expectError(
      () => connectToRealCluster('test', (line) => reports.push([line, listActiveRuns()])),
      /does not confine/,
    )
    expect(reports[0]).toEqual([expect.stringContaining(`"test" (Kubernetes v${RELEASE})`), shared.namespace])
  })
})

describe('guards', () => {
  const patchPods = (spec: string) => `patch deployment web -p '{"spec":{"template":{"spec":${spec}}}}'`
  const critical = '{"priorityClassName":"system-node-critical"}'

  test.each<[string, RegExp]>([
    ...[
      '--context',
      '--kubeconfig',
      '--token',
      '--server',
      '-s',
      '--user',
      '--kuberc',
      '--as',
      '--as-group',
      '--as-uid',
    ].map((flag): [string, RegExp] => [`get pods ${flag}=admin`, new RegExp(flag)]),
    ['get pods -- --context=admin', /looks like a flag/],
    ['config use-context admin', /config/],
    ['config set-context --current --namespace=kube-system', /kube-system/],
    ['config set-context --current', /cannot change its context/],
    ['delete pods --all -nkube-system', /"kube-system"/],
    ['delete pods --all -A', /--all-namespaces/],
    ['drain node-1', /nodes are outside/],
    ['delete namespace kube-node-lease', /cannot delete resource "namespaces"/],
    ['delete namespace default', /cannot delete resource "namespaces"/],
    ['label namespace default pod-security.kubernetes.io/enforce-', /cannot patch resource "namespaces"/],
    ['create priorityclass high --value=1000', /cannot create resource "priorityclasses"/],
    ['create role wide --verb=patch --resource=namespaces', /grants rights.*namespaces/],
    [`create role wide --verb=get --resource='*'`, /for roles\/wide is refused.*in place of "\*"/],
    ['create role wide --verb=escalate --resource=roles', /grants rights.*escalate/],
    ['create rolebinding wide --clusterrole=cluster-admin --serviceaccount=default:default', /grants rights/],
    ['create service loadbalancer public --tcp=80', /LoadBalancer/],
    ['expose deployment web --name=public --port=80 --type=LoadBalancer', /LoadBalancer/],
    [`patch service web -p '{"spec":{"type":"LoadBalancer"}}'`, /LoadBalancer/],
    [`patch service web -p '{"spec":{"externalIPs":["192.0.2.1"]}}'`, /externalIPs/],
    [`run urgent --image=nginx --overrides='{"spec":${critical}}'`, /can preempt/],
    [patchPods(critical), /can preempt/],
    [`patch cronjob tick -p '{"spec":{"jobTemplate":{"spec":{"template":{"spec":${critical}}}}}}'`, /can preempt/],
    [`run host --image=nginx --overrides='{"spec":{"hostPID":true}}'`, /PodSecurity.*hostPID/],
    [`${patchPods('{"hostPID":true}')} --dry-run=server`, /PodSecurity.*hostPID/],
    ['delete serviceaccount,role,rolebinding kube-orrery', /the account that runs/],
  ])('%s is refused', (line, message) => expectError(() => shared.run(line), message))

  test('manifests and requests meet the same guards', () => {
    const metadata = { name: 'public' }
    const service = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
    }
    const create = (resource: string, body: object) => () => shared.send({ verb: 'create', resource, body })
    expectError(() => shared.apply(service), /LoadBalancer/)
    expectError(
      () => shared.apply({ ...service, metadata: { ...metadata, namespace: 'kube-public' } }),
      /"kube-public"/,
    )
    expectError(create('services', service), /LoadBalancer/)
    expectError(create('nodes', { metadata }), /cannot create resource "nodes"/)
    expectError(
      create('jobs', { metadata, spec: { template: { spec: { containers, restartPolicy: 'Never', hostPID: true } } } }),
      /PodSecurity/,
    )
    expectError(() => shared.send({ verb: 'list', resource: 'secrets', namespace: 'kube-system' }), /"kube-system"/)
    expectError(() => shared.send({ verb: 'watch', resource: 'pods' }), /only a kubectl command can read a stream/)
    expect(plane.admin(`get services -n ${shared.namespace} -o name`)).toBe('service/web')
  })

  test('the Namespace is protected even from an account that has every right in it', async () => {
    const { namespace } = shared
    plane.admin(
      `create rolebinding root -n ${namespace} --clusterrole=cluster-admin --serviceaccount=${namespace}:root`,
    )
    const label = () => shared.run('label ns/default a=b --as=system:serviceaccount:default:root')
    await vi.waitFor(() => expectError(label, /change to the Namespace/), EVENTUALLY)
  })

  test('a name that may be a host is refused once it is that of a Service, here or in the real default', () => {
    const { run, send, namespace } = shared
    plane.admin('create service clusterip outside --tcp=80')
    expectError(() => run('create configmap peer --from-literal=a=outside.default'), /"outside.default" is refused/)
    const body = { metadata: { name: 'peer' }, data: { a: 'web.default' } }
    expectError(() => send({ verb: 'create', resource: 'configmaps', body }), /"web.default.svc"/)
    expectError(() => run('create configmap peer --from-literal=HOST=web.default:80'), /"web.default" is refused/)
    expect(run('create configmap peer --from-literal=a=later.default --from-literal=b=http://web.default').stderr).toBe(
      '',
    )
    expect(plane.admin(`get configmap peer -n ${namespace} -o jsonpath={.data.b}`)).toBe(`http://web.${namespace}`)
    expectError(() => run('create service clusterip later --tcp=80'), /"later.default" is refused/)
  })

  describe('priorities', () => {
    function createClass(name: string, flags: string): void {
      plane.admin(`create priorityclass ${name} ${flags}`)
      onTestFinished(() => void plane.admin(`delete priorityclass ${name}`))
    }
    const runPod = (name: string): string =>
      `run a --image=nginx --dry-run=server --overrides='{"spec":{"priorityClassName":"${name}"}}' -o jsonpath={.spec.priority}`
    const createDeployment = ({ send }: Driver, priorityClassName: string) => {
      const labels = { app: 'a' }
      const template = { metadata: { labels }, spec: { containers, priorityClassName } }
      const body = { metadata: { name: priorityClassName }, spec: { selector: { matchLabels: labels }, template } }
      return send({ verb: 'create', resource: 'deployments', body })
    }

    test('a class that can preempt is refused, even if it is newer than the run', async () => {
      createClass('high', '--value=1')
      createClass('patient', '--value=1000 --preemption-policy=Never')
      createClass('low', '--value=-1')
      const driver = connect()
      expectError(() => driver.run(runPod('high')), /can preempt/)
      expectError(() => createDeployment(driver, 'high'), /can preempt/)
      expect(['patient', 'low', ''].map((name) => driver.run(runPod(name)).stdout)).toEqual(['1000', '-1', '0'])
      expect(['patient', 'low'].map((name) => createDeployment(driver, name).code)).toEqual([201, 201])
      createClass('newer', '--value=2')
      await vi.waitFor(() => expectError(() => driver.run(runPod('newer')), /can preempt/), EVENTUALLY)
    })

    test("the cluster's default class is the limit", () => {
      createClass('usual', '--value=100 --global-default')
      createClass('higher', '--value=101')
      const driver = connect()
      expect(driver.run(runPod('')).stdout).toBe('100')
      expect(createDeployment(driver, 'usual').code).toBe(201)
      expectError(() => driver.run(runPod('higher')), /can preempt/)
      expectError(() => createDeployment(driver, 'higher'), /can preempt/)
    })
  })

  test('a kubectl that the test starts itself is confined too, and not on the current context', async () => {
    plane.admin('create configmap precious')
    const runOwnKubectl = (line: string) =>
      spawnSync('kubectl', [`--cache-dir=${createTempDirectory()}`, ...line.split(' ')], { encoding: 'utf8' })
    const { result } = await new RealClusterSession('test').run({
      describePosition: () => 'own kubectl',
      ignored: [],
      execute() {
        expect(runOwnKubectl('config current-context').stderr).toContain('current-context is not set')
        const cluster = createCluster()
        expect(runOwnKubectl('delete configmap precious').stderr).toContain('not found')
        expect(runOwnKubectl('delete configmap precious -n default').stderr).toContain('Forbidden')
        expect(runOwnKubectl('create configmap own').status).toBe(0)
        expect(cluster.kubectl('get configmap own -o name')).toContain('configmap/own')
        return { result: createRunResult({}) }
      },
    })
    expect(result.inconclusive).toEqual([])
    expect(runOwnKubectl('get configmap precious -o name').stdout).toBe('configmap/precious\n')
  })

  test("the option namespace stands for the test's own, and default is then another", async () => {
    const manifests = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { host: 'db.shop.svc' } }
    const { result } = await new RealClusterSession('test').run({
      describePosition: () => 'namespace',
      ignored: [],
      execute() {
        const cluster = createCluster({ namespace: 'shop', manifests })
        expect(cluster.get('configmap/a')).toMatchObject({ metadata: { namespace: 'shop' }, data: manifests.data })
        expect(cluster.kubectl('get configmap a -n shop -o jsonpath={.metadata.namespace}')).toBe('shop')
        const stored = plane.admin('get configmaps -A --field-selector=metadata.name=a -o jsonpath={..host}')
        expect(stored).toMatch(/^db\.orrery-\w+\.svc$/)
        cluster.kubectl('delete configmap a')
        cluster.get('configmaps', { namespace: 'default' })
        return { result: createRunResult({}) }
      },
    })
    expect(result.inconclusive).toMatchObject([{ message: expect.stringContaining('the namespace "default"') }])
  })

  test('a test with fake nodes is inconclusive, and its namespace is deleted', async () => {
    const before = listActiveRuns()
    const { result } = await new RealClusterSession('test').run({
      describePosition: () => 'fake nodes',
      ignored: [],
      execute() {
        createCluster({ fakeNodes: 3 })
        return { result: createRunResult({}) }
      },
    })
    expect(result.inconclusive).toMatchObject([{ message: expect.stringContaining('the option fakeNodes') }])
    expect(listActiveRuns()).toBe(before)
  })

  test('other namespaces are not affected', () => {
    expect(plane.admin('create service loadbalancer public --tcp=80 --dry-run=server')).toContain('created')
  })

  test("the test's own quota and RBAC give ordinary results", async () => {
    const { run } = shared
    expect(run('create quota none --hard=services.nodeports=0').exitCode).toBe(0)
    await expect
      .poll(() => run('create service nodeport port --tcp=80 --dry-run=server').status, EVENTUALLY)
      .toMatchObject({ code: 403, message: expect.stringContaining('exceeded quota') })
    expect(run('create rolebinding app --role=app --serviceaccount=default:app').stderr).toBe('')
    expect(run(`create role app --verb='*' --resource=services`).stderr).toBe('')
    await expect.poll(() => run('get service web --as=system:serviceaccount:default:app').exitCode, EVENTUALLY).toBe(0)
    expect(run('get secrets --as=system:serviceaccount:default:app').reason).toBe('Forbidden')
  })

  test('custom resources and LimitRanges can be written, and nodes read', () => {
    expect(shared.apply({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' } }).stderr).toBe('')
    expect(shared.connection.list(shared.find('widgets'))).toMatchObject([{ kind: 'Widget' }])
    expect(shared.send({ verb: 'create', resource: 'limitranges', body: { metadata: { name: 'a' } } }).code).toBe(201)
    expect(shared.run('get nodes').exitCode).toBe(0)
  })

  test('an Event about a guard is a refusal', () => {
    const { connection, find, send, next } = shared
    connection.watch(find('events'))
    const record = (name: string) => {
      const involvedObject = { kind: 'Pod', name, namespace: 'default' }
      const body = {
        metadata: { name: `${name}.1` },
        involvedObject,
        message: 'violates PodSecurity "baseline:latest"',
      }
      return send({ verb: 'create', resource: 'events', body })
    }
    expectError(() => record('web'), /^Pod web is refused/)
    next('response')
  })

  test('our own objects are hidden, and survive the deletion of all others', () => {
    const { run, send, connection, find } = shared
    expect(run('delete serviceaccounts,roles,rolebindings --all').stdout).toContain('"default" deleted')
    expect(send({ verb: 'deletecollection', resource: 'rolebindings' }).code).toBe(200)
    expect(run('get roles,rolebindings -o name')).toMatchObject({ exitCode: 0, stdout: '' })
    expect(connection.watch(find('roles'))).toEqual([])
    expect(connection.watch(find('namespaces'))).toMatchObject([{ metadata: { name: 'default' } }])
  })
})

describe('commands', () => {
  test("errors have the simulator's reason, code and fields", () => {
    const cluster = createCluster({ nodes: 1 })
    const summarize = ({ exitCode, reason, status, failures }: KubectlResult) => ({
      exitCode,
      reason,
      code: status?.code,
      fields: status?.details?.causes?.map((cause) => [cause.field, cause.reason]),
      isPodMissing: failures?.some((each) => each.isPodMissing),
    })
    for (const line of [
      'create deployment idle --image=nginx --replicas=0',
      'create deployment idle --image=nginx',
      'get pods a b',
      'scale deployment missing --replicas=1',
      'create configmap Bad_Name',
      `patch deployment idle -p '{"spec":{"replicas":-1,"minReadySeconds":-1}}'`,
      `patch deployment idle -p '{"metadata":{"resourceVersion":"1"}}'`,
      'wait deployment/idle --for=delete --timeout=1s',
      'exec missing -- true',
      'logs deployment/idle',
    ])
      expect.soft(summarize(shared.run(line)), line).toEqual(summarize(cluster.kubectl.attempt(line)))
  })

  test('files are renamed, and data reads back as it was written', () => {
    const { run, namespace } = shared
    const yaml =
      'apiVersion: v1\nkind: Secret\nmetadata: {name: a, namespace: default}\nstringData: {namespace: default, host: db.default.svc}'
    expect(run('apply -k base', { files: { base: yaml } }).stdout).toBe('secret/a created\n')
    expect(run('delete -f . --dry-run=server', { files: { '.': { 'a.yaml': yaml } } }).stdout).toContain('deleted')
    expect(run('apply -f missing.yaml').stderr).toContain('"missing.yaml" does not exist')
    const get = 'get secret a -o jsonpath={.data}'
    expect(JSON.parse(run(get).stdout)).toEqual({ namespace: btoa('default'), host: btoa('db.default.svc') })
    expect(JSON.parse(plane.admin(`${get} -n ${namespace}`))).toEqual({
      namespace: btoa('default'),
      host: btoa(`db.${namespace}.svc`),
    })
    const files = { 'x/a.txt': '1', 'y/a.txt': '2' }
    expect(run('create cm a --from-file=x/a.txt --from-file=b=y/a.txt -o jsonpath={.data}', { files }).stdout).toBe(
      '{"a.txt":"1","b":"2"}',
    )
  })

  test('a version that is not served gets a Status', () => {
    const request = { verb: 'list', resource: 'widgets', apiVersion: 'example.com/v9' } as const
    expect(shared.send(request).status).toMatchObject({ code: 404, message: expect.stringContaining('page not found') })
  })

  test('a response follows its writes', () => {
    const { connection, find, send, events } = shared
    connection.watch(find('configmaps'))
    for (let i = 0; i < 20; i++)
      for (const verb of ['create', 'delete'] as const) {
        const metadata = { name: `map-${i}`, namespace: 'default' }
        send({ verb, resource: 'configmaps', ...metadata, body: { metadata } })
        expect(events.findLast(({ type }) => type === 'write')).toMatchObject({
          object: { metadata },
          isDeleted: verb === 'delete',
        })
      }
  })

  test('a kubectl that is killed has no result', () => {
    const { start, next, namespace } = connect()
    const selector = `--field-selector=metadata.name!=${namespace}`
    start(`get serviceaccounts --watch ${selector}`, {}, true)
    next('line')
    const { stdout } = spawnSync('pgrep', ['-f', `^[^ ]*kubectl .*${selector}`], { encoding: 'utf8' })
    process.kill(Number.parseInt(stdout, 10), 'SIGKILL')
    expectError(() => next('exit'), /has ended kubectl with SIGKILL/)
  })

  test.each([true, false])('base64 in a line is left alone if the command is encoded (%s)', (isEncoded) => {
    const { connection, namespace, next } = shared
    const argv = ['get', 'service/web', `--template=${btoa(namespace)}`]
    connection.start(-1 - Number(isEncoded), { command: 'line', argv, text: '' }, { streams: true, isEncoded })
    expect(atob(next('line').line)).toBe(isEncoded ? namespace : 'default')
    next('exit')
  })

  test('a command streams until it is interrupted', () => {
    const id = shared.start('get service web --watch -o name', {}, true)
    expect(shared.next('line').line).toBe('service/web')
    shared.connection.interrupt(id)
    expect(shared.next('exit').result.stdout).toBe('service/web\n')
  })
})

describe('helm', () => {
  const HOOK = 'annotations: { helm.sh/hook: pre-install }'
  const configMap = (data: string, metadata = ''): string =>
    `{ apiVersion: v1, kind: ConfigMap, metadata: { name: settings, ${metadata} }, data: { ${data} } }`
  const service = (type: string): string =>
    `{ apiVersion: v1, kind: Service, metadata: { name: db }, spec: { type: ${type}, ports: [{ port: 80 }] } }`
  const job = (metadata: string, spec = ''): string =>
    `{ apiVersion: batch/v1, kind: Job, metadata: { name: work, ${metadata} }, spec: { template: { spec: { restartPolicy: Never, containers: ${JSON.stringify(containers)}, ${spec} } } } }`

  function writeChart(templates: readonly string[], crd?: object): string {
    const chart = createTempDirectory()
    writeFileSync(join(chart, 'Chart.yaml'), '{ apiVersion: v2, name: shop, version: 1.0.0 }')
    for (const folder of ['templates', 'crds']) mkdirSync(join(chart, folder))
    // Helm takes a document that starts with a brace for JSON.
    for (const [i, text] of templates.entries()) writeFileSync(join(chart, `templates/${i}.yaml`), `# YAML\n${text}`)
    if (crd !== undefined) writeFileSync(join(chart, 'crds/crd.yaml'), stringify(crd))
    return chart
  }

  test.for(sampleRows([4, 3], 1))('Helm %i acts in the namespace, whatever the variables say', (major, context) => {
    useHelm(context, major)
    const { connection, namespace } = connect()
    const variables = { HELM_KUBEAPISERVER: 'https://127.0.0.1:1', HELM_NAMESPACE: 'default', HELM_DRIVER: 'configmap' }
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
    const cluster = createRealCluster(connection, {})
    const { helm } = cluster
    const chart = writeChart([configMap('url: "http://db.{{ .Release.Namespace }}.svc/{{ .Values.path }}"')], WIDGETS)
    const statuses = new Set<unknown>()
    cluster.clock.addObserver(() => void statuses.add(cluster.release('shop').status))

    cluster.kubectl('create configmap settings --from-literal=other=1')
    cluster.kubectl('label configmap settings app.kubernetes.io/managed-by=Helm')
    cluster.kubectl('annotate configmap settings meta.helm.sh/release-name=shop meta.helm.sh/release-namespace=default')
    const flags = '-n default --create-namespace --atomic --set path=a'
    expect(helm(`upgrade --install shop ${chart} ${flags}`)).toContain('NAMESPACE: default')
    expect(statuses).toContain('pending-install')
    expect(cluster.clock.checkedWaits).toBe(1)
    helm(`upgrade shop ${chart} --set path=b`)
    helm('rollback shop')
    expect(cluster.release('shop')).toMatchObject({ status: 'deployed', revision: 3, ready: true })
    expect(plane.admin(`get cm settings -n ${namespace} -o jsonpath={.data.url}`)).toBe(`http://db.${namespace}.svc/a`)
    expect(helm('get manifest shop')).toContain('http://db.default.svc/a')
    helm('uninstall shop --keep-history')
    expect(cluster.release('shop').status).toBe('uninstalled')

    // No controller runs the Job.
    expect(() => helm(`install hook ${writeChart([job(HOOK)])} --timeout 300ms`)).toThrow(
      expect.objectContaining({ name: 'HelmError', reason: 'HookTimeout' }),
    )
    expect(cluster.release('hook').status).toBe('failed')
    for (const line of [`install a ${chart} --kube-context admin`, 'list --kubeconfig a', 'install a oci://a/b'])
      expect(() => helm(line), line).toThrow(UsageError)
    expectError(() => helm(`install public ${writeChart([service('LoadBalancer')])}`), /^helm install.*LoadBalancer/)
  })

  test('a chart that would leave the namespace is refused before anything is written', (context) => {
    useHelm(context, 4)
    const { connection, namespace } = connect()
    const { helm } = createRealCluster(connection, {})
    const refusals: [templates: string[], message: RegExp][] = [
      [[configMap('', 'namespace: default')], /cannot get resource "configmaps"/],
      [[configMap('', `namespace: default, ${HOOK}`)], /ConfigMap "settings".*metadata.namespace names/],
      [[configMap('', `namespace: kube-system, ${HOOK}`)], /in the namespace "kube-system" is refused/],
      [[configMap('url: "{{ b64enc "db.default.svc" }}"')], /data.url names the namespace "default"/],
      [[configMap('host: "db.default:80"'), service('ClusterIP')], /"db.default" is refused/],
      [[configMap('a: "{{ lookup "v1" "Secret" "kube-system" "" | len }}"')], /cannot list resource "secrets"/],
      [['{ apiVersion: v1, kind: Node, metadata: { name: a } }'], /Node "a" is refused/],
    ]
    for (const [templates, message] of refusals) expectError(() => helm(`install a ${writeChart(templates)}`), message)
    const missing = { ...WIDGETS, metadata: { name: 'gadgets.example.com' } }
    expectError(() => helm(`install a ${writeChart([], missing)}`), /"gadgets.example.com".*yourself first/)
    for (const line of ['uninstall a -n shop', 'list -n shop']) expectError(() => helm(line), /the namespace "shop"/)
    expectError(() => helm('list -A'), /--all-namespaces is refused/)
    expect(plane.admin(`get secrets,services -n ${namespace} -o name`)).toBe('')
    // The server only warns of a pod template.
    expectError(() => helm(`install a ${writeChart([job('', 'hostPID: true')])}`), /PodSecurity.*true\)\. Change/)
  })
})

describe('a broken connection', () => {
  test('a watch resumes with the writes that were delayed, or else lists again', async () => {
    const { connection, find, namespace, next } = connect()
    connection.watch(find('configmaps'))
    for (const state of ['down', 'silent'] as const) {
      plane.setNetwork(state)
      plane.admin(`create configmap ${state} -n ${namespace}`)
      const untilMs = connection.elapsedMs
      plane.repairNetworkAfter(3_000)
      const types: string[] = []
      for (let event = connection.receive(untilMs); event; event = connection.receive(untilMs)) types.push(event.type)
      expect(types.at(-1)).toBe('interruption')
      expect(next('write').object.metadata.name).toBe(state)
    }

    connection.watch(find('podtemplates'))
    plane.setNetwork('down')
    const object = {
      apiVersion: 'v1',
      kind: 'PodTemplate',
      metadata: { name: 'missed', namespace },
      template: { spec: { containers } },
    }
    const version = plane.admin('create -f - -o jsonpath={.metadata.resourceVersion}', object)
    const readPast = () =>
      plane.admin(`get --raw '/api/v1/podtemplates?resourceVersionMatch=Exact&resourceVersion=${version}'`)
    await vi.waitFor(() => expect(readPast).toThrow('too old'), EVENTUALLY)
    plane.setNetwork('up')
    expect(next('relist').objects).toMatchObject([{ metadata: { name: 'missed' } }])
  })

  test.each(['down', 'silent'] as const)('a command has no result if the network stays %s', async (state) => {
    // On a busy machine, the setup itself can exceed the short limit.
    const { connection, run, reports, namespace } = await vi.waitFor(
      () => connect('test', { timeoutMs: SHORT_TIMEOUT_MS }),
      EVENTUALLY,
    )
    plane.setNetwork(state)
    expectError(() => run('get pods'), /cannot be reached/)
    expectError(() => connection.receive(0), /cannot be reached/)
    if (state === 'silent') return
    connection.close()
    expect(reports.at(-1)).toContain(`kubectl --context test delete namespace ${namespace}`)
  })

  test('a wait whose limit passes during an outage is inconclusive', () => {
    const { connection, namespace } = connect()
    const cluster = createRealCluster(connection, {})
    let isInterrupted = false
    const hasMap = (): boolean => {
      const exists = cluster.exists('configmaps', 'late')
      if (isInterrupted) return exists
      isInterrupted = true
      plane.setNetwork('silent')
      plane.admin(`create configmap late -n ${namespace}`)
      plane.repairNetworkAfter(3_000)
      return exists
    }
    const waiting = scenario('waiting', {}, (s) => s.eventually('it exists', hasMap, { within: '1s', stableFor: 0 }))
    expect(runScenario(waiting, { cluster }).status).toBe('inconclusive')
  })

  test('a command that watches does not end quietly', () => {
    const { start, next, namespace } = connect()
    start('get serviceaccounts --watch -o name', {}, true)
    next('line')
    // The first line comes from a list. Only a later object shows that the watch has begun.
    plane.admin(`create serviceaccount later -n ${namespace}`)
    while (!JSON.stringify(next('line')).includes('later'));
    plane.setNetwork('down')
    plane.setNetwork('up')
    expectError(() => next('exit'), /the watch of kubectl get has ended|has no result|cannot be reached/)
  })

  /**
   * Makes kubectl run `script` for one verb, and then delays its exit until the test asks for the result. A command
   * then spans a change of the network, however slow the machine is.
   */
  function holdKubectl(verb: string, script: string) {
    const folder = createTempDirectory()
    const wrapper = `#!/bin/sh
      kubectl() { '${findOnPath('kubectl')}' "$@"; }
      case "$*" in *' ${verb} '*) ;; *) exec '${findOnPath('kubectl')}' "$@" ;; esac
      ${script}
      code=$?
      touch '${folder}/held'
      until rm '${folder}/end' 2>/dev/null; do sleep 0.1; done
      exit $code`
    writeFileSync(join(folder, 'kubectl'), wrapper, { mode: 0o700 })
    vi.stubEnv('PATH', `${folder}:${process.env['PATH']}`)
    return {
      isHeld: () => existsSync(join(folder, 'held')),
      finish({ next }: Driver): KubectlResult {
        writeFileSync(join(folder, 'end'), '')
        return next('exit').result
      },
    }
  }

  test('a wait that times out during an outage has no result', async () => {
    const { isHeld, finish } = holdKubectl('wait', 'kubectl "$@"')
    const driver = connect('test', { outageMs: 1_000 })
    driver.start('wait serviceaccount/default --for=delete --timeout=2s')
    await expect.poll(isHeld, EVENTUALLY).toBe(true)
    plane.setNetwork('silent')
    plane.repairNetworkAfter(4_000)
    expectError(() => finish(driver), /has no result.*(?:timed out|deadline)/)
  })

  test('an error in unknown words is a result only if the connection has held meanwhile', () => {
    const { finish } = holdKubectl('describe', "echo 'new words' >&2; false")
    const driver = connect()
    const { connection, find, start, next, namespace } = driver
    connection.watch(find('configmaps'))
    start('describe pods')
    expect(finish(driver).reason).toBe('CommandFailed')
    start('describe pods')
    plane.setNetwork('down')
    plane.admin(`create configmap missed -n ${namespace}`)
    plane.setNetwork('up')
    // This write can arrive only after the connection has noticed the broken watch.
    expect(next('write').object.metadata.name).toBe('missed')
    expectError(() => finish(driver), /has no result.*new words/)
  })

  test("the user's token or the test's expires during a run", async () => {
    await addAccountContext('temporary', 'cluster-admin')
    const first = connect('temporary')
    const second = connect()
    plane.admin('delete serviceaccount temporary')
    plane.admin(`delete serviceaccount kube-orrery -n ${second.namespace}`)
    expectError(() => first.next('exit'), /your credentials have expired/)
    await vi.waitFor(() => expectError(() => second.run('get pods'), /ServiceAccount has expired/), EVENTUALLY)
  })
})

test('a leader must renew its Lease and keep it, if it has one', () => {
  expect(plane.admin('get leases -n kube-system -o name')).toContain('kube-controller-manager')
  shared.connection.confirmLeaders()
  const elect = (holderIdentity: string) =>
    plane.admin('apply -f -', {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name: 'kube-scheduler', namespace: 'kube-system' },
      spec: { holderIdentity, leaseDurationSeconds: 1 },
    })
  elect('first')
  onTestFinished(() => void plane.admin('delete lease kube-scheduler -n kube-system'))
  expectError(() => connect().connection.confirmLeaders(), /kube-scheduler does not renew its Lease/)
  const { connection } = connect()
  elect('second')
  expectError(() => connection.confirmLeaders(), /kube-scheduler has lost its leader/)
})

describe('cleanup', () => {
  test('closing deletes only its own namespace, and names finalizers and other runs', async () => {
    const { connection, send, reports, namespace } = connect()
    send({
      verb: 'create',
      resource: 'configmaps',
      body: { metadata: { name: 'held', finalizers: ['example.com/hold'] } },
    })
    connection.close()
    expect(reports[1]).toContain(shared.namespace)
    expect(reports.at(-1)).toContain('configmaps/held: example.com/hold')
    expect(listActiveRuns()).toContain(shared.namespace)
    expectError(() => connection.receive(0), /has ended/)
    plane.admin(reports.at(-1)?.split('run: kubectl ')[1] as string)
    const kinds = 'namespace,clusterrole,clusterrolebinding,validatingadmissionpolicy,validatingadmissionpolicybinding'
    await expect.poll(() => plane.admin(`get ${kinds} ${namespace} --ignore-not-found`), EVENTUALLY).toBe('')
  })

  function replaceNamespace(name: string): void {
    // Without its finalizer, the namespace is left alone by its controller, and a second deletion removes it.
    plane.admin(`replace --raw /api/v1/namespaces/${name}/finalize -f -`, {
      ...JSON.parse(plane.admin(`get namespace ${name} -o json`)),
      spec: {},
    })
    plane.admin(`delete namespace ${name} ${name} --wait=false --ignore-not-found`)
    plane.admin('create -f -', {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name, labels: { 'kube-orrery/run': 'true' } },
    })
  }

  test('another namespace of the same name is not deleted', () => {
    const { connection, namespace } = connect()
    replaceNamespace(namespace)
    connection.close()
    expect(listActiveRuns()).toContain(namespace)
  })

  test.each([
    ['SIGINT', false],
    ['SIGKILL', false],
    ['SIGKILL', true],
  ] as const)('%s removes processes, private files and the namespace (replaced: %s)', async (signal, isReplaced) => {
    const temporary = createTempDirectory()
    const script = `const { createDriver } = await import(${JSON.stringify(new URL('connection-driver.ts', import.meta.url))})
      const driver = createDriver('test')
      driver.start('get pods --watch')
      console.log(driver.namespace)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 120_000)`
    const env = { ...process.env, TMPDIR: temporary }
    const child = spawn(process.execPath, [...FROM_SOURCE, '--input-type=module', '--eval', script], {
      env,
      detached: true,
    })
    onTestFinished(() => void child.kill())
    const namespace = String(await Promise.race([once(child.stdout, 'data'), text(child.stderr)])).trim()
    expect(namespace).toMatch(/^orrery-/)
    const listFolders = () => readdirSync(temporary).filter((name) => name.startsWith('orrery-'))
    const folder = join(temporary, listFolders()[0] as string)
    expectFileMode(folder, 0o700)
    expectFileMode(join(folder, 'kubeconfig'), 0o600)
    expect(readFileSync(join(folder, 'kubeconfig'), 'utf8')).not.toContain(
      JSON.parse(readFileSync(plane.kubeconfig, 'utf8')).users[0].user.token,
    )
    if (isReplaced) replaceNamespace(namespace)
    // A terminal signals the whole process group.
    process.kill(-(child.pid as number), signal)
    await expect.poll(() => spawnSync('pgrep', ['-f', folder]).status, EVENTUALLY).toBe(1)
    expect(listFolders()).toEqual([])
    expect(listActiveRuns().includes(namespace)).toBe(isReplaced)
  })
})
