import { describe, expect, test } from 'vitest'
import { NOT_RENDERED_ANNOTATION } from '#manifests/applications'
import { attachManifestSource } from '#manifests/source-position'
import { ManifestCheck } from '#runtime/manifest-check/check-manifests'
import type { Manifest } from '#runtime/public-api/index'
import { type CheckManifestsOptions, checkManifests } from '#runtime/public-api/testing'
import {
  autoscaler,
  budget,
  configMap,
  cronJob,
  job,
  networkPolicy,
  object,
  release,
  service,
  web,
} from '#test/support/fixtures/manifest-check'
import { IS_SOAK } from '#test/support/soak'
import { app, calling, hook, KEEP, reading, rename, UPGRADE_CASES } from './upgrade-cases.ts'

const SMALL: CheckManifestsOptions = { verify: false, timeout: '1m', lookAhead: '2m', cluster: { nodes: 1, zones: 1 } }
const checkUpgrade = (base: Manifest[], manifests: Manifest[], options: CheckManifestsOptions = {}) =>
  checkManifests(manifests, { ...SMALL, experiments: ['upgrade'], base, ...options })
const listNew = ({ findings }: ReturnType<typeof checkManifests>) =>
  findings.filter(({ status }) => status === 'new').map((each) => `${each.severity} ${each.cause} ${each.object}`)

/** An earlier case, or the test of Flux's `force`, has the same finding. */
const REPETITIONS = ['a port is renamed', "a Job's template changes"]

test.for(UPGRADE_CASES.filter(([title]) => IS_SOAK || !REPETITIONS.includes(title)))(
  'the upgrade fails when %s',
  ([, finding, base, faulty, sound, options, soundWarnings = []]) => {
    const report = checkUpgrade(base, faulty, options)
    expect(listNew(report)).toContain(finding)
    expect(new Set(report.findings.map(({ experiment }) => experiment))).toEqual(new Set(['upgrade']))
    expect(report.status).toBe(finding.startsWith('error') ? 'failed' : 'passed')
    const passed = checkUpgrade(base, sound, options)
    expect(listNew(passed)).toEqual(soundWarnings)
    expect(passed.experiments.at(-1)).toMatchObject({ name: 'upgrade', passed: true })
  },
)

test.runIf(IS_SOAK).each([
  ['selector-mismatch', service({ selector: { app: 'wbe' } })],
  ['port-not-served', service({ ports: [{ port: 80, targetPort: 'http' }] })],
])('a change that breaks a Service has the one new finding %s', (cause, broken) => {
  const { findings } = checkUpgrade([web(), service()], [web(), broken])
  expect(findings).toMatchObject([{ cause, severity: 'error', status: 'new', experiments: ['deploy'] }])
})

test.runIf(IS_SOAK)('a new policy may deny all but the clients in the input', () => {
  const base = [web(), service(), calling('http://web')]
  const policy = networkPolicy({ ingress: [{ from: [{ podSelector: { matchLabels: { app: 'client' } } }] }] })
  expect(listNew(checkUpgrade(base, [...base, policy]))).toEqual([])
})

test('pruning is no assumption for a chart', () => {
  const source = { file: 'templates/web.yaml', line: 1, column: 1, renderedBy: 'helm' }
  const base = [
    attachManifestSource({
      resource: 'deployments.apps',
      object: rename(web(), 'web', { namespace: 'default' }),
      source,
    }),
    service(),
  ]
  expect(listNew(checkUpgrade(base, [rename(web(), 'site'), service()]))).toEqual([
    'error mixed-versions Service/default/web',
  ])
})

test.each([
  [true, []],
  [false, ['error rejected Job/default/web']],
])('a Flux Kustomization with force: %s', (force, findings) => {
  const source = { file: 'job.yaml', line: 1, column: 1, application: 'Kustomization/default/web' }
  const createInput = (command: string) => [
    web(),
    object('kustomize.toolkit.fluxcd.io/v1', 'Kustomization', { force }),
    attachManifestSource({
      resource: 'jobs.batch',
      object: object('batch/v1', 'Job', job(command), { namespace: 'default' }),
      source,
    }),
  ]
  expect(listNew(checkUpgrade(createInput('true'), createInput('echo')))).toEqual(findings)
})

test('the advice for a hook that lacks a ConfigMap depends on whether the input has it', () => {
  const containers = [{ name: 'c', image: 'busybox', envFrom: [{ configMapRef: { name: 'web' } }] }]
  const createHook = (event: string) => ({
    ...hook(event, ''),
    spec: { template: { spec: { restartPolicy: 'Never', containers } } },
  })
  const getAdvice = (manifests: Manifest[], experiment: 'deploy' | 'upgrade') =>
    new ManifestCheck(manifests, { ...SMALL, base: [service()] }).run({ experiment }).violations[0]?.fix
  expect(getAdvice([createHook('pre-install')], 'deploy')).toContain('Add the ConfigMap or Secret')
  expect(getAdvice([createHook('pre-upgrade'), configMap()], 'upgrade')).toContain('Make that a pre-upgrade hook')
})

test('the upgrade applies what a chart renders for upgrades', () => {
  const upgraded = [web(), hook('pre-upgrade', 'false')]
  const check = new ManifestCheck([web()], { ...SMALL, base: [web()] }, { upgraded })
  expect(check.run({ experiment: 'upgrade' }).violations).toMatchObject([{ cause: 'hook-failed' }])
})

test('an application that only the base can render makes the check inconclusive', () => {
  const unrendered = rename(release, 'db', { annotations: { [NOT_RENDERED_ANNOTATION]: 'its source is unknown' } })
  const check = (before: Manifest) => checkUpgrade([web(), before], [web(), unrendered], { experiments: ['deploy'] })
  expect([check(release).status, check(unrendered).status]).toEqual(['inconclusive', 'passed'])
})

test('an object that is exempt from pruning stays', () => {
  const kept = rename(configMap(), 'web', KEEP)
  expect(listNew(checkUpgrade([reading('web'), kept], [reading('next'), rename(configMap(), 'next')]))).toEqual([])
})

describe('the findings of the base', () => {
  const broken = (name: string) => rename(service({ selector: { app: 'none' } }), name)
  const check = (manifests: Manifest[], options: CheckManifestsOptions = {}) =>
    checkUpgrade([web(), broken('a'), broken('b')], manifests, { experiments: ['deploy'], ...options })

  test('are existing or fixed, and only new ones fail the check', () => {
    const report = check([web(), rename(service(), 'a'), broken('b'), broken('c')])
    expect(report.findings.map(({ object, status }) => [object, status])).toEqual([
      ['Service/default/c', 'new'],
      ['Service/default/b', 'existing'],
    ])
    expect(report.fixed.map(({ object }) => object)).toEqual(['Service/default/a'])
    expect(report.fixed[0]).not.toHaveProperty('replay')
    expect(report.failures.map(({ object }) => object)).toEqual(['Service/default/c'])
  })

  test.runIf(IS_SOAK)('are not fixed by removing their object', () => {
    expect(check([web(), broken('b')]).fixed).toEqual([])
  })

  test.runIf(IS_SOAK)('are new if they keep this upgrade from completing', () => {
    const quota = object('v1', 'ResourceQuota', { hard: { pods: '2' } })
    const options = { experiments: ['upgrade', 'rollout'] } as const
    const report = checkUpgrade([web(), quota], [web({}, {}, { image: 'nginx:2' }), quota], options)
    expect(listNew(report)).toEqual(['error quota Deployment/default/web'])
  })

  test('fail the check only on request', () => {
    expect(check([web(), broken('b')]).status).toBe('passed')
    expect(check([web(), broken('b')], { failOnExisting: true }).status).toBe('failed')
  })

  test.runIf(IS_SOAK)('are not fixed by a change that keeps the workload from starting', () => {
    const recreating = { strategy: { type: 'Recreate' } }
    const crashing = web(recreating, {}, { image: 'busybox', command: ['false'] })
    const options = { experiments: ['rollout'] } as const
    expect(checkUpgrade([web(recreating), service()], [crashing, service()], options).fixed).toEqual([])
    expect(checkUpgrade([web(recreating), service()], [web(), service()], options).fixed).not.toEqual([])
  })
})

test.each([
  ['rejected', [web({ replicas: -1 })], /spec\.replicas/],
  ['invalid', [{ ...web(), kind: 'Deploymnet' }], /Deploymnet/],
  ['stopped by a hook', [web(), hook('pre-install', 'false')], /pre-install hook failed/],
])('a base that is %s is reported, and not blamed on the change', (_, base, problem) => {
  const report = checkUpgrade(base as Manifest[], [web()], { allowUntested: true })
  expect(report.base?.problems.join()).toMatch(problem)
  expect(report.status).toBe('passed')
  expect(report.workloads[0]?.results.upgrade).toBe('untested')
})

describe('workloads are skipped', () => {
  const settings = rename(configMap(), 'settings')
  const base = [reading('settings'), settings, service(), app('other'), calling('http://web')]
  const plan = (manifests: Manifest[], options = {}) =>
    new ManifestCheck(manifests, { ...SMALL, experiments: ['rollout'], base, ...options }).plan()
  const ids = (...names: string[]) => names.map((name) => `Deployment/default/${name}`)
  const all = ['client', 'other', 'web']
  const binding = (name: string) => ({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { name },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
    subjects: [{ kind: 'ServiceAccount', name }],
  })

  test('and only the deployment and the upgrade run, if a custom resource changes', () => {
    const before = [web(), service(), cronJob('true')]
    const route = object('gateway.networking.k8s.io/v1', 'HTTPRoute', {})
    const { jobs } = plan([...before, route], { base: before, experiments: undefined })
    expect(new Set(jobs.map(({ experiment }) => experiment))).toEqual(new Set(['deploy', 'upgrade']))
  })

  test.runIf(IS_SOAK)('unless they read the Secret that a changed custom resource creates', () => {
    const workloads = [web({}, {}, { envFrom: [{ secretRef: { name: 'token' } }] }), app('other')]
    const fetching = (secretKey: string) =>
      object('external-secrets.io/v1', 'ExternalSecret', { data: [{ secretKey }] }, { name: 'token' })
    expect(plan([...workloads, fetching('b')], { base: [...workloads, fetching('a')] }).base?.skipped).toEqual(
      ids('other'),
    )
  })

  test.each([
    ['a ConfigMap, which also reaches the client', base.with(1, { ...settings, data: { a: 'c' } }), ['other']],
    ['a budget', [...base, budget({ selector: { matchLabels: { app: 'other' } } })], ['client', 'web']],
    ['an autoscaler', [...base, autoscaler('client')], ['other', 'web']],
    ['a policy', [...base, object('v1', 'LimitRange', { limits: [] })], []],
    ['a policy elsewhere', [...base, object('v1', 'LimitRange', { limits: [] }, { namespace: 'kube-public' })], all],
    ['a binding for another account', [...base, binding('robot')], all],
    ['a binding for their account', [...base, binding('default')], []],
  ])('unless the change to %s can affect them', (_, manifests, skipped) => {
    const { base: summary, jobs } = plan(manifests)
    expect(summary?.skipped).toEqual(ids(...skipped))
    expect(jobs.filter(({ target = '' }) => ids(...skipped).includes(target))).toEqual([])
  })

  test.runIf(IS_SOAK)('unless they shared a budget with a workload that is removed', () => {
    const { base: summary } = plan([web(), budget()], { base: [web(), rename(web(), 'canary'), budget()] })
    expect(summary?.skipped).toEqual([])
  })

  test.runIf(IS_SOAK)(
    'and a named experiment that is left without a target does not make the check inconclusive',
    () => {
      expect(checkUpgrade([web()], [web()], { experiments: ['rollout'] })).toMatchObject({
        status: 'passed',
        changes: [],
        base: { skipped: ids('web') },
      })
    },
  )
})

test("in 1.32, a Service that names a sidecar's port is an error, whatever its program does", () => {
  const sidecar = {
    name: 'proxy',
    image: 'shop/proxy:1',
    restartPolicy: 'Always',
    ports: [{ name: 'proxy', containerPort: 81 }],
  }
  const manifests = [web({}, { initContainers: [sidecar] }), service({ ports: [{ port: 80, targetPort: 'proxy' }] })]
  const { findings } = checkManifests(manifests, {
    ...SMALL,
    experiments: ['deploy'],
    cluster: { nodes: 1, zones: 1, kubernetesVersion: '1.32' },
  })
  expect(findings.find(({ cause }) => cause === 'port-not-served')).toMatchObject({
    severity: 'error',
    evidence: expect.arrayContaining([expect.stringContaining('Before Kubernetes 1.33')]),
  })
})

test('a worker without a Service is missed when the change prunes its Namespace', () => {
  const worker = { ...web({}, {}, { lifecycle: undefined }), metadata: { name: 'worker', namespace: 'jobs' } }
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'jobs' } }
  const cluster = { ...SMALL.cluster, provided: { 'namespace/jobs': [] } }
  const { findings } = checkUpgrade([namespace, worker], [worker], { cluster })
  expect(findings).toMatchObject([{ cause: 'deleted-workload', object: 'Deployment/jobs/worker', status: 'new' }])
})
