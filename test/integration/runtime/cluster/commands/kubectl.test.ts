import { describe, expect, test } from 'vitest'
import { UsageError } from '#actor-model/options/usage-error'
import type { Kubectl } from '#runtime/cluster/commands/kubectl'
import { createCommandLine } from '#runtime/cluster/commands/kubectl-line'
import { KubectlError } from '#runtime/cluster/commands/kubectl-result'
import { createCluster } from '#runtime/cluster/create'
import { scenario } from '#runtime/public-api/index'
import { runScenario } from '#runtime/public-api/testing'

const base = createCluster({ nodes: 2 })
base.apply({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web', image: 'web:1' }] } },
  },
} as never)
base.kubectl.rolloutStatus('deploy/web', { within: '2m' })

test('scales, updates, rolls back, restarts and deletes a Deployment', () => {
  const cluster = base.fork()
  const { kubectl } = cluster
  expect(kubectl.scale('deployment/web', 3).stdout).toBe('deployment.apps/web scaled\n')
  expect(kubectl.rolloutStatus('deploy/web').stdout).toContain('deployment "web" successfully rolled out')
  expect(kubectl.setImage('deployments.apps/web', { web: 'web:2' }).stdout).toBe('deployment.apps/web image updated\n')
  expect(kubectl.rolloutStatus('deploy/web').exitCode).toBe(0)
  expect(kubectl.rolloutUndo('deploy/web').stdout).toBe('deployment.apps/web rolled back\n')
  expect(kubectl.rolloutRestart('deploy/web').stdout).toBe('deployment.apps/web restarted\n')
  expect(kubectl.delete('deploy/web').stdout).toBe('deployment.apps "web" deleted\n')
  expect(cluster.exists('deployment', 'web')).toBe(false)
})

test('create fails when the object already exists', () => {
  const { kubectl } = base.fork()
  const config = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } } as const
  expect(kubectl('create -f -', { stdin: config })).toBe('configmap/a created\n')
  expect(() => kubectl('create -f -', { stdin: config })).toThrow(/AlreadyExists/)
})

test('cordons, drains and uncordons a node', () => {
  const cluster = base.fork()
  expect(cluster.kubectl.cordon('node-1').stdout).toBe('node/node-1 cordoned\n')
  expect(cluster.kubectl.drain('node-1', { within: '5m' }).stdout).toContain('node/node-1 drained')
  expect(cluster.node('node-1').object?.spec?.unschedulable).toBe(true)
  expect(cluster.kubectl.uncordon('node-1').stdout).toBe('node/node-1 uncordoned\n')
})

test('a failed command throws with its output, while attempt returns the exit code', () => {
  const { kubectl } = base.fork()
  expect(() => kubectl.scale('deploy/api', 3)).toThrow(KubectlError)
  expect(() => kubectl.scale('deploy/api', 3)).toThrow(/ended with 1: .*"api" not found/)
  const stderr = 'Error from server (NotFound): pods "none" not found\n'
  expect(kubectl.attempt('delete pod none')).toMatchObject({ exitCode: 1, reason: 'NotFound', stdout: '', stderr })
  expect(() => kubectl('delete pod none')).toThrow(expect.objectContaining({ exitCode: 1, stderr }))
})

test.each<[string, (kubectl: Kubectl) => unknown]>([
  ['"undefined" for --replicas', (kubectl) => kubectl.scale('deploy/web', undefined as never)],
  ['"1.5" for --replicas', (kubectl) => kubectl.scale('deploy/web', 1.5)],
  ['needs the name of one object', (kubectl) => kubectl.delete(undefined as never)],
  ['needs the name of one object', (kubectl) => kubectl.delete('--all')],
  ['the value of "web" must be a string', (kubectl) => kubectl.setImage('deploy/web', { web: undefined as never })],
  ['a patch must be an object', (kubectl) => kubectl.patch('deploy/web', undefined as never)],
  ['did you mean --ignore-daemonsets?', (kubectl) => kubectl.drain('node-1', { ignoreDaemonSets: true } as never)],
  ['"soon" for --timeout', (kubectl) => kubectl.rolloutStatus('deploy/web', { timeout: 'soon' as never })],
  ['did you mean "scale"?', (kubectl) => kubectl('scal deploy/web')],
  ['did you mean "get"?', (kubectl) => kubectl('gte pods')],
  ['did you mean "status"?', (kubectl) => kubectl('rollout statsu deploy/web')],
  [
    '"kubectl port-forward" is not simulated; send the request from your test, as in cluster.request(',
    (kubectl) => kubectl('port-forward svc/web 80'),
  ],
  ['--watch is not simulated', (kubectl) => kubectl.attempt('delete pods --watch')],
  ['as in kubectl patch', (kubectl) => kubectl('edit deploy/web')],
  ['--prune-allowlist is not simulated', (kubectl) => kubectl('apply --prune --all --prune-allowlist=core/v1/Pod')],
  ['patch the workload, as in', (kubectl) => kubectl('set serviceaccount deploy/web web')],
  ['unknown flag -f', (kubectl) => kubectl('cordon node-1 -f')],
  ['--list is not simulated', (kubectl) => kubectl('set env deploy/web --list')],
  ['unquoted "|"', (kubectl) => kubectl('get pods | wc -l')],
  ['unterminated quoted string', (kubectl) => kubectl("label pod x 'a=b")],
  ['needs the option "stdin"', (kubectl) => kubectl('apply -f -')],
  ['does not read "stdin"', (kubectl) => kubectl('create cm a', { stdin: 'a=b' })],
  ['unquoted "\\n"', (kubectl) => kubectl('cordon node-1 # first\ncordon node-2')],
  ['options must be an object, not 7', (kubectl) => kubectl.rolloutUndo('deploy/web', 7 as never)],
  ['options must be an object, not "pods"', (kubectl) => kubectl('get', 'pods' as never)],
  [
    'gracePeriod: expected a duration such as 30s or 2m, but got true',
    (kubectl) => kubectl.delete('deploy/web', { gracePeriod: true as never }),
  ],
  [
    '"a=b" is not a valid key: a key cannot begin with "-" or contain "="',
    (kubectl) => kubectl.annotate('deploy/web', { 'a=b': 'c' }),
  ],
  ['"replicas" is NaN', (kubectl) => kubectl.patch('deploy/web', { spec: { replicas: NaN } })],
  ['"replicas" is undefined', (kubectl) => kubectl.patch('deploy/web', { spec: { replicas: undefined } })],
])('a call is rejected before anything is sent: %s', (message, call) => {
  const cluster = base.fork()
  expect(() => call(cluster.kubectl)).toThrow(message)
  expect(() => call(cluster.kubectl)).toThrow(UsageError)
  expect(cluster.recording.operations).toHaveLength(base.recording.operations.length)
})

test('a line is quoted as in a shell, and nothing is expanded', () => {
  const cluster = base.fork()
  cluster.kubectl(`kubectl -n default annotate deploy/web \\\n  a='x y' b="$HOME \\"q\\"" c={1,2}* # comment`)
  cluster.kubectl(['annotate', 'deploy/web', "d=it's"])
  const expected = { a: 'x y', b: '$HOME "q"', c: '{1,2}*', d: "it's" }
  expect(cluster.deployment('web').object?.metadata.annotations).toMatchObject(expected)
})

test('a misspelt field in a patch is returned as a warning', () => {
  expect(base.fork().kubectl.patch('deploy/web', { spec: { replica: 5 } })).toMatchObject({
    stdout: 'deployment.apps/web patched (no change)\n',
    warnings: ['unknown field "spec.replica"'],
  })
})

test('a misspelt path in a JSON patch is returned as a warning', () => {
  const operations = [{ op: 'add', path: '/spec/replica', value: 5 }]
  expect(base.fork().kubectl.patch('deploy/web', operations, { type: 'json' }).warnings).toEqual([
    'unknown field "spec.replica"',
  ])
})

test('a drain refuses a pod without a controller, unless it is forced', () => {
  const cluster = base.fork()
  const spec = { nodeName: 'node-1', containers: [{ name: 'app', image: 'nginx' }] }
  cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'bare' }, spec })
  expect(() => cluster.kubectl.drain('node-1', { ignoreDaemonsets: true })).toThrow(
    '(use --force to override): default/bare',
  )
  expect(cluster.pod('bare').object?.metadata.deletionTimestamp).toBeUndefined()
  cluster.kubectl.drain('node-1', { ignoreDaemonsets: true, force: true })
  expect(cluster.exists('pod', 'bare')).toBe(false)
})

test('a fork continues a running command as the original does', () => {
  const cluster = base.fork()
  cluster.kubectl.runner.start(createCommandLine('delete pods -l app=web'))
  cluster.run(5)
  const fork = cluster.fork()
  const [first, second] = [cluster, fork].map((each) => {
    each.run('1m')
    return each.kubectl.runner.getResult(cluster.kubectl.runner.commandCount)
  })
  expect(first?.stdout.match(/deleted/g)).toHaveLength(2)
  expect(second).toEqual(first)
})

test('start runs a command in the background', () => {
  const cluster = base.fork()
  cluster.kubectl.setImage('deploy/web', { web: 'web:2' })
  const commandId = cluster.kubectl.runner.start(createCommandLine('rollout status deploy/web'))
  expect(cluster.kubectl.runner.getResult(commandId)).toBeUndefined()
  cluster.run('2m')
  expect(cluster.kubectl.runner.getResult(commandId)?.exitCode).toBe(0)
})

test('a fork continues the command count, so addresses stay unique', () => {
  const cluster = base.fork()
  expect(cluster.kubectl.runner.commandCount).toBe(base.kubectl.runner.commandCount)
  cluster.kubectl.cordon('node-1')
  expect(cluster.kubectl.runner.commandCount).toBe(base.kubectl.runner.commandCount + 1)
  expect(cluster.fork().kubectl.cordon('node-2').exitCode).toBe(0)
})

test('logs and exec reject an option that they do not have', () => {
  expect(() => base.fork().logs('deploy/web', { follow: true } as never)).toThrow('follow: unknown field')
  expect(() => base.fork().exec('deploy/web', 'true', { previous: true } as never)).toThrow('previous: unknown field')
})

test.each([
  ["delete deploy -l ''", 'no name was specified'],
  ['delete deploy --field-selector=', 'no name was specified'],
  ['delete deploy web --as-group=dev', '--as-group needs --as'],
  ['delete -f - -l app=other', 'a selector together with --filename is not simulated'],
  ['scale deploy web --replicas=0 -o wide', 'unable to match a printer'],
  ['scale deploy web --replicas=0 -o jsonpath={.spec', 'unclosed action'],
  ['drain node-1 node-9', '"node-9" not found'],
  ['set env deploy/web A=1 B=1 A-', 'both modify and remove'],
])('%s fails, and changes nothing', (line, message) => {
  const cluster = base.fork()
  const stdin = line.includes('-f -') ? '{ apiVersion: apps/v1, kind: Deployment, metadata: { name: web } }' : undefined
  expect(() => cluster.kubectl(line, { stdin })).toThrow(message)
  expect(cluster.deployment('web').object?.spec).toEqual(base.deployment('web').object?.spec)
  expect(cluster.node('node-1').object?.spec?.unschedulable).toBeUndefined()
})

test.each([
  ['rollout status deploy/web', 1],
  ['rollout status deploy/web --watch=false', 0],
  ['wait --for=delete pod -l app=gone', 1],
  ['drain node-1 --dry-run=client', 0],
])('%s counts as %d checks', (line, count) => {
  const { kubectl, clock } = base.fork()
  const before = clock.checkedWaits
  kubectl(line)
  expect(clock.checkedWaits - before).toBe(count)
})

test.each(['rollout status deploy -l app=wbe', 'drain -l pool=none'])('%s selects and checks nothing', (line) => {
  const verdict = runScenario(scenario('empty', { nodes: 1 }, ({ kubectl }) => void kubectl(line)))
  expect(verdict.status).toBe('inconclusive')
  expect(verdict.warnings).toMatchObject([{ message: expect.stringContaining(`${line}" selected no object`) }])
})

test('a dry run of a drain on the server waits for the budget, and evicts nothing', () => {
  const cluster = base.fork()
  cluster.kubectl('create pdb web --selector=app=web --min-available=2')
  expect(cluster.kubectl.attempt('drain node-1 --dry-run=server --timeout=12s').reason).toBe('WaitTimeout')
  cluster.kubectl('delete pdb web')
  expect(cluster.kubectl('drain node-1 --dry-run=server')).toMatch(/evicting pod \S+ \(server dry run\)\nnode/)
  expect(cluster.get('pods')).toEqual(base.get('pods'))
})

describe('a request without a namespace', () => {
  const settings = (metadata = {}) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', ...metadata } })
  const resource = 'configmaps'

  test("has its body's, or else default, but a list spans all", () => {
    const cluster = base.fork()
    const { request } = cluster.kubectl
    const listNamespaces = () =>
      request({ verb: 'list', resource, options: { fieldSelector: 'metadata.name=a' } })
        .list?.objects.values()
        .map(({ metadata }) => metadata.namespace)
    request({ verb: 'create', resource, body: settings() })
    request({ verb: 'create', resource, body: settings({ namespace: 'kube-public' }) })
    expect(cluster.exists(resource, 'a')).toBe(true)
    expect(listNamespaces()).toEqual(['default', 'kube-public'])
    request({ verb: 'deletecollection', resource })
    expect(listNamespaces()).toEqual(['kube-public'])
    const scale = request({ verb: 'get', resource: 'deployments.apps', name: 'web', subresource: 'scale' })
    expect(scale.object).toMatchObject({ spec: { replicas: 2 } })
  })

  test('has that of the context, as the other methods do', () => {
    const cluster = base.fork()
    cluster.kubectl('config set-context --current --namespace=kube-public')
    cluster.kubectl.request({ verb: 'create', resource, body: settings() })
    expect(cluster.exists(resource, 'a', { namespace: 'kube-public' })).toBe(true)
  })

  test.each([undefined, 'missing'])(
    'reaches a cluster-scoped resource, which ignores the namespace %s',
    (namespace) => {
      const cluster = base.fork()
      const body = { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: { name: 'a' }, value: 1 }
      const target = { resource: 'priorityclasses.scheduling.k8s.io', ...(namespace && { namespace }) }
      cluster.kubectl.request({ verb: 'create', ...target, body })
      expect(cluster.exists(target.resource, 'a')).toBe(true)
    },
  )
})

test('a request to watch is refused at once', () => {
  const cluster = base.fork()
  expect(() => cluster.kubectl.request({ verb: 'watch', resource: 'pods' })).toThrow("use cluster.watch$('pods')")
  expect(cluster.now).toBe(base.now)
})

test.each(['create', 'update', 'patch'] as const)('a request to %s without a body is refused', (verb) => {
  expect(() => base.fork().kubectl.request({ verb, resource: 'configmaps', name: 'a' })).toThrow(
    'needs the field "body"',
  )
})

describe('the target of a request', () => {
  test.each(['deployments', 'deploy', 'Deployment', 'deployments.v1.apps'])('may be named %s', (resource) => {
    const { object } = base.fork().kubectl.request({ verb: 'get', resource, name: 'web' })
    expect(object).toMatchObject({ kind: 'Deployment', metadata: { name: 'web' } })
  })

  test('must be served, so that a misspelling does not pass for a missing object', () => {
    const { request } = base.fork().kubectl
    expect(() => request({ verb: 'get', resource: 'deplyments', name: 'web' })).toThrow('unknown resource type')
    expect(() => request({ verb: 'get', resource: 'deploy', apiVersion: 'apps/v2', name: 'web' })).toThrow(
      'does not serve deployments.apps in the version apps/v2',
    )
  })

  test.each(['status', 'resize'] as const)('must be served, also for the subresource %s', (subresource) => {
    const request = { verb: 'get', resource: 'pods', subresource, apiVersion: 'v2', name: 'web' } as const
    expect(() => base.fork().kubectl.request(request)).toThrow('does not serve pods in the version v2')
  })

  test('has the version and the name of the body', () => {
    const cluster = base.fork()
    const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }
    const autoscaler = (targetCPUUtilizationPercentage: number) => ({
      apiVersion: 'autoscaling/v1',
      kind: 'HorizontalPodAutoscaler',
      metadata: { name: 'web' },
      spec: { scaleTargetRef, maxReplicas: 3, targetCPUUtilizationPercentage },
    })
    const readTarget = () => cluster.get('hpa', 'web')?.spec.metrics?.[0]?.resource?.target.averageUtilization
    cluster.kubectl.request({ verb: 'create', resource: 'hpa', body: autoscaler(40) })
    expect(readTarget()).toBe(40)
    cluster.kubectl.request({ verb: 'update', resource: 'hpa', body: autoscaler(50) })
    expect(readTarget()).toBe(50)
    const { list } = cluster.kubectl.request({ verb: 'list', resource: 'hpa', apiVersion: 'autoscaling/v1' })
    const { object } = cluster.kubectl.request({ verb: 'get', resource: 'hpa.v1.autoscaling', name: 'web' })
    expect([object, ...(list?.objects.values() ?? [])]).toMatchObject([autoscaler(50), autoscaler(50)])
    const wait = 'wait hpa.v1.autoscaling/web --for=jsonpath={.spec.targetCPUUtilizationPercentage}=50'
    for (const timeout of ['0', '5s'])
      expect(cluster.kubectl(`${wait} --timeout=${timeout}`)).toContain('condition met')
    expect(cluster.kubectl('describe -f -', { stdin: JSON.stringify(autoscaler(50)) })).toContain('/ 50%')
  })

  test('is the pod that an Eviction names', () => {
    const cluster = base.fork()
    const name = cluster.deployment('web').pods[0]?.name ?? ''
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }
    cluster.kubectl.request({ verb: 'create', resource: 'po', subresource: 'eviction', apiVersion: 'policy/v1', body })
    expect(cluster.get('pods', name)?.metadata.deletionTimestamp).toBeDefined()
  })

  test('does not have the version of a subresource', () => {
    const cluster = base.fork()
    const body = { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name: 'web' }, spec: { replicas: 1 } }
    cluster.kubectl.request({ verb: 'update', resource: 'deploy', subresource: 'scale', body })
    expect(cluster.deployment('web').desiredReplicas).toBe(1)
  })
})

test('create binds a pod with a Binding', () => {
  const cluster = base.fork()
  const spec = { schedulerName: 'manual', containers: [{ name: 'app', image: 'nginx' }] }
  cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec })
  const stdin = '{apiVersion: v1, kind: Binding, metadata: {name: a}, target: {kind: Node, name: node-2}}'
  cluster.kubectl('create -f -', { stdin })
  expect(cluster.pod('a').nodeName).toBe('node-2')
})
