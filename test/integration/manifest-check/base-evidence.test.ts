import { describe, expect, test } from 'vitest'
import type { Manifest } from '#runtime/public-api/index'
import { type CheckManifestsOptions, checkManifests } from '#runtime/public-api/testing'
import { abrupt, configMap, crowded, object, script, service, web } from '#test/support/fixtures/manifest-check'
import { IS_SOAK } from '#test/support/soak'
import { hook, rename } from './upgrade-cases.ts'

const SMALL = { verify: false, timeout: '30s', lookAhead: 0, cluster: { nodes: 1, zones: 1 } } as const
const check = (base: Manifest[], manifests: Manifest[], options: CheckManifestsOptions = {}) =>
  checkManifests(manifests, { ...SMALL, experiments: ['deploy'], base, ...options })
const listFindings = ({ findings }: ReturnType<typeof check>) =>
  findings.map(({ status, severity, cause }) => `${status} ${severity} ${cause}`)

const fromSecret = (name: string, key = 'a') => ({ name: `${name}_${key}`, valueFrom: { secretKeyRef: { name, key } } })
const reading = (...env: object[]) => web({}, {}, { env })
const secret = (name: string, fields = {}) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, ...fields })
const DATA = { stringData: { a: 'b' } }
const mounting = (claimName: string) => ({ volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] })
const selecting = (nodeSelector: object) => web({}, { nodeSelector })
const external = object('external-secrets.io/v1', 'ExternalSecret', { dataFrom: [{}] }, { name: 'db' })

test('what the base needs and lacks is supplied to both versions, and listed', () => {
  const matchExpressions = [{ key: 'node-role.kubernetes.io/worker', operator: 'Exists' }]
  const pod = {
    ...mounting('data'),
    serviceAccountName: 'robot',
    priorityClassName: 'high',
    runtimeClassName: 'gvisor',
    nodeSelector: { 'kubernetes.io/arch': 'arm64' },
    affinity: {
      nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
  }
  const env = [fromSecret('db'), { name: 'B', valueFrom: { configMapKeyRef: { name: 'web', key: 'late' } } }]
  const createInput = (image: string) =>
    [web({}, pod, { image, env }), configMap()].map((each) => rename(each, 'web', { namespace: 'shop' }))
  const report = check(createInput('nginx:1'), createInput('nginx:2'), { experiments: ['upgrade', 'reapply'] })
  expect([report.status, listFindings(report)]).toEqual(['passed', []])
  expect(report.assumptions.map(({ object, detail = object }) => detail)).toEqual(
    expect.arrayContaining([
      'Namespace/shop',
      'Secret/shop/db',
      'ServiceAccount/shop/robot',
      'PersistentVolumeClaim/shop/data',
      'PriorityClass/high',
      'RuntimeClass/gvisor',
      'ConfigMap/shop/web key late',
      'node label kubernetes.io/arch=arm64',
      'node label node-role.kubernetes.io/worker=true',
    ]),
  )
})

describe('a host for which pods wait', () => {
  const waitingFor = (image: string, ...commands: string[]) => {
    const initContainers = commands.map((each, i) => ({ name: `c${i}`, ...script(`until ${each}; do sleep 2; done`) }))
    return web({ replicas: 1 }, { initContainers }, { image })
  }
  const known = ['nc -z broker.queues.svc.cluster.local 5672', 'nslookup db', 'wget -qO- http://nas.home.lan']

  test('responds in both versions if the base needs it, and is listed', () => {
    const report = check([waitingFor('nginx:1', ...known)], [waitingFor('nginx:2', ...known)])
    expect([report.status, listFindings(report)]).toEqual(['passed', []])
    expect(JSON.stringify(report.assumptions.filter(({ feature }) => feature === 'external-host'))).toContain('broker')
  })

  test.runIf(IS_SOAK)('does not respond if only the change needs it', () => {
    const report = check([waitingFor('nginx', 'nc -z db 1')], [waitingFor('nginx', 'nc -z db 1', 'nc -z cache 1')])
    expect(report.ok).toBe(false)
    expect(report.findings[0]?.evidence.join()).toContain('to cache:1')
  })
})

describe('a reference for which the base is no evidence', () => {
  const db = reading(fromSecret('db'))
  const withNewKey = reading(fromSecret('db'), fromSecret('db', 'b'))
  const [MISSING, NEW] = ['new error missing-configuration', 'new warning new-reference']

  test.runIf(IS_SOAK).for<[string, Manifest[], Manifest[], boolean, string]>([
    ['is not supplied beside one that is', [db], [reading(fromSecret('db'), fromSecret('api'))], false, MISSING],
    ['is supplied on request', [web()], [web({}, mounting('data'))], true, NEW],
    ['is supplied if it replaces an unknown name', [reading(fromSecret('bd'))], [db], false, NEW],
    [
      'is supplied if it replaces an unknown label',
      [selecting({ disk: 'sdd' })],
      [selecting({ disk: 'ssd' })],
      false,
      NEW,
    ],
    ['may be a key of a placeholder', [db], [withNewKey], false, NEW],
    ['may be a key that an operator fetches', [db, external], [withNewKey, external], false, NEW],
    [
      'is no key of a defined object',
      [db, secret('db', DATA)],
      [reading(fromSecret('db', 'b')), secret('db', DATA)],
      true,
      MISSING,
    ],
    ['is an error if what generates its target is deleted', [db, external], [db], false, MISSING],
    ['is an error if its target is deleted', [db, secret('db', DATA)], [db], false, MISSING],
    ['is supplied on request if its target is deleted', [db, secret('db', DATA)], [db], true, NEW],
  ])('%s', ([, base, manifests, assumeMissing, finding]) => {
    const report = check(base, manifests, { assumeMissing })
    expect(listFindings(report)).toEqual([finding])
    expect(report.status).toBe(finding === NEW ? 'passed' : 'failed')
  })

  test('is named with the nearest known name', () => {
    const others = [secret('db', DATA), secret('token'), rename(configMap(), 'dbb')]
    const { findings } = check([web(), ...others], [reading(fromSecret('dbb')), ...others], { assumeMissing: true })
    expect(findings).toMatchObject([{ detail: 'Secret/default/dbb' }])
    expect(findings[0]?.evidence).toContain('The nearest known name is Secret/default/db')
  })
})

test.runIf(IS_SOAK)('a change may add what the base lacks, with other immutable fields than a placeholder has', () => {
  const app = web({}, { priorityClassName: 'high' }, { env: [fromSecret('db')] })
  const priority = { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: { name: 'high' }, value: 5 }
  const added = [secret('db', { ...DATA, type: 'example.com/token' }), priority]
  const report = check([app], [app, ...added], { experiments: ['upgrade'] })
  expect([report.status, listFindings(report)]).toEqual(['passed', []])
})

test.runIf(IS_SOAK)('a pod that needs a supplied hostname can have a volume of the default class', () => {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  const pod = { ...mounting('web'), nodeSelector: { 'kubernetes.io/hostname': 'nas' } }
  const manifests = [web({ replicas: 1 }, pod), object('v1', 'PersistentVolumeClaim', spec)]
  expect(check(manifests, manifests).coverage.workloads).toBe(1)
})

test('a node that joins has the supplied labels', () => {
  const manifests = crowded({ nodeSelector: { disk: 'ssd' } })
  const report = check(manifests, manifests, { experiments: ['new-node'], failOnExisting: true })
  expect(listFindings(report)).toEqual(['existing warning crowded-out'])
})

test('what a hook of the upgrade needs is supplied too', () => {
  const containers = [{ name: 'c', image: 'busybox', command: ['true'], env: [fromSecret('admin')] }]
  const migration = { ...hook('pre-upgrade', ''), spec: { template: { spec: { restartPolicy: 'Never', containers } } } }
  const report = check([web(), migration], [web({ replicas: 3 }), migration], { experiments: ['upgrade'] })
  expect([report.status, listFindings(report)]).toEqual(['passed', []])
})

test.runIf(IS_SOAK)('a placeholder for a claim does not draw the replicas to one node', () => {
  const options = { assumeMissing: true, cluster: { nodes: 2, zones: 2 }, experiments: ['drain'] } as const
  const report = checkManifests([web({}, mounting('data')), service()], { ...SMALL, ...options })
  expect([report.status, report.findings.filter(({ cause }) => cause === 'colocated-replicas')]).toEqual(['passed', []])
})

describe('a finding of the base is not fixed', () => {
  test('if its workload no longer starts', () => {
    const queue = { name: 'QUEUE', value: 'queue.messaging.svc.cluster.local:5672' }
    const createInput = (key: string) => [reading(queue, fromSecret('db', key)), secret('db', DATA)]
    expect(check(createInput('a'), createInput('b')).fixed).toEqual([])
  })

  test.runIf(IS_SOAK)('if its Service no longer gets requests', () => {
    const manifests = [abrupt, service({ selector: { app: 'none' } })]
    expect(check([abrupt, service()], manifests, { experiments: ['rollout'] }).fixed).toEqual([])
  })
})

describe('the requests that old pods without a preStop hook drop in the upgrade', () => {
  const checkHook = (experiments: CheckManifestsOptions['experiments']) =>
    check([abrupt, service()], [web({ replicas: 4 }), service()], { experiments })

  test.runIf(IS_SOAK)('are only fixed if the change adds the hook', () => {
    const report = checkHook(['rollout', 'upgrade'])
    expect([listFindings(report), report.fixed.map(({ cause }) => cause)]).toEqual([[], ['dropped-requests']])
  })

  test('are not new, although no rollout was asked for', () => {
    expect(listFindings(checkHook(['upgrade']))).toEqual([expect.stringMatching(/^existing \w+ dropped-requests$/)])
  })
})
