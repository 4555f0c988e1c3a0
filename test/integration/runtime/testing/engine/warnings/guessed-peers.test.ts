import { expect, onTestFinished, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { matchers } from '#cli/public-api/vitest/all-matchers'
import type { NetworkPolicyObject } from '#protocol/cni'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { RequestOptions } from '#runtime/cluster/traffic/traffic'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runModel } from '#runtime/testing/model/run-model'
import { type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'
import { appPod, block, egressPolicy, ingressPolicy, namespaces } from '#test/support/network-policies'
import { withFullMessage } from '#test/support/warning-text'
import { runBody } from '../fixtures.ts'

expect.extend(matchers)

const WARNING = 'guessed-peer:NetworkPolicy/default/p'
const FROM_POD = { from: 'pod/client' } as const
const DNS = { ports: [{ port: 53, protocol: 'UDP' }] }
const OWN_NAMESPACE = { to: [{ podSelector: {} }] }
const ROUTES = `
{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { selector: { app: web }, ports: [{ port: 80 }] } }
---
{ apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: { name: web }, spec: { defaultBackend: { service: { name: web, port: { number: 80 } } },
  rules: [{ host: shop.example.com }] } }`

const booted = createCluster({ nodes: 2, ingress: true })
booted.apply([
  appPod('web', 'default', { nodeName: 'node-1' }),
  appPod('client', 'default', { nodeName: 'node-2' }),
  appPod('agent', 'kube-system'),
])
booted.apply(ROUTES)
booted.waitForReady({ stableFor: 0 })
booted.run('5s')

function forkWith(policy: NetworkPolicyObject): Cluster {
  const cluster = booted.fork()
  cluster.apply(policy)
  cluster.run('1s')
  return cluster
}

const admit = (peer: object) => ingressPolicy({ from: [peer] })
const allow = (peer: object, rule = {}) => egressPolicy({ to: [peer], ...rule }, OWN_NAMESPACE)
const INGRESS = ['http://shop.example.com', { from: 'outside' }] as const

test.each<[string, NetworkPolicyObject, string, RequestOptions, advice?: string]>([
  ['a VPN, taken for the default client', admit(block('172.20.0.0/16')), 'http://web', {}, 'podSelector'],
  ["k3s's pod range", admit(block('10.42.0.0/16')), 'http://web', FROM_POD, 'podSelector'],
  [
    'a VPC, taken for a server',
    egressPolicy(DNS, { to: [block('10.0.0.0/16')] }),
    'http://web',
    FROM_POD,
    'podSelector',
  ],
  ['a database, taken for DNS', allow(block('10.20.3.7/32')), 'http://web', FROM_POD, 'port 53'],
  ['a namespace for tracing, taken for DNS', allow(namespaces('tracing')), 'http://web', FROM_POD, 'port 53'],
  ['NodeLocal DNSCache', allow(block('169.254.20.10/32'), DNS), 'http://web', FROM_POD],
  ['a database, if only the default client asks DNS', allow(block('10.20.3.7/32')), 'http://web', {}],
  ['a load balancer in a VPC', admit(block('10.0.0.0/16')), ...INGRESS],
  ['a proxy in kube-system, beside another pod', admit(namespaces('kube-system')), ...INGRESS],
  [
    'a subnet, taken for an external host',
    egressPolicy(DNS, { to: [block('10.20.3.0/24')] }),
    'https://example.com',
    FROM_POD,
  ],
])('a passing test with a rule for %s', (_, policy, url, options, advice = undefined) => {
  const { status, warnings } = runBody((s) => s.assert.equal(s.request(url, options).status, 200), {
    cluster: forkWith(policy),
  })
  expect(status).toBe('passed')
  expect(warnings.map(withFullMessage)).toMatchObject(
    advice ? [{ id: WARNING, message: expect.stringContaining(advice) }] : [],
  )
})

const VPN_ONLY = admit(block('172.20.0.0/16'))
const GUESS =
  'NetworkPolicy/default/p spec.ingress[0] admitted a connection only because the simulator guesses that it covers the pod.'
const countGuesses = (report: string): number => report.split(GUESS).length - 1
const guessed = forkWith(VPN_ONLY)
guessed.request('http://web')
const isEmpty = (cluster: Cluster): boolean => cluster.get('pods').length === 0

test.each<[string, ScenarioBody]>([
  ['an assertion', (s) => s.assert.notEqual(s.request('http://web').status, 200)],
  ['a condition', (s) => s.eventually('no pod is left', isEmpty, { within: '1s' })],
  ['a matcher', (s) => expect(s.cluster).toEventuallySatisfy(isEmpty, { within: '1s' })],
])('the failure of %s names the rule once, in place of the warning', (_, body) => {
  const verdict = runBody(body, { cluster: guessed.fork() })
  expect(verdict).toMatchObject({ status: 'failed', warnings: [] })
  expect(countGuesses(formatDiagnostics(verdict))).toBe(1)
})

test('a failure names no rule that has admitted nothing', () => {
  const verdict = runBody((s) => s.assert(isEmpty(s.cluster)), { cluster: forkWith(VPN_ONLY) })
  expect(verdict.status).toBe('failed')
  expect(formatDiagnostics(verdict)).not.toContain('NetworkPolicy')
})

test.each<[string, ScenarioBody]>([
  ['a run', (s) => s.assert(isEmpty(s.cluster))],
  ['a sometimes', (s) => s.sometimes('no pod is left', isEmpty)],
])('a search that fails because of %s names the rule', (_, check) => {
  const body: ScenarioBody = (s) => {
    s.apply([appPod('web'), VPN_ONLY])
    s.apply(ROUTES.split('---')[0] as string)
    s.waitForReady({ stableFor: '2s' })
    s.request('http://web')
    check(s)
  }
  const verdict = checkScenario(scenario('s', { nodes: 1 }, body), { faults: 'none', seeds: 1 })
  expect(verdict).toMatchObject({ status: 'failed', warnings: [] })
  expect(countGuesses(formatDiagnostics(verdict))).toBe(1)
})

test.each([200, 403])('a model that expects the status %i', async (status) => {
  const verdict = await runModel({
    machine: createMachine({ initial: 'up', states: { up: {} } }),
    setup: () => forkWith(VPN_ONLY),
    events: {},
    states: { up: (c) => c.request('http://web').status === status },
    within: '1s',
    stableFor: 0,
    lookAhead: 0,
  })
  expect(verdict.warnings.map(({ id }) => id)).toEqual(status === 200 ? [WARNING] : [])
  expect(countGuesses(formatDiagnostics(verdict))).toBe(status === 200 ? 0 : 1)
})

test('a matcher outside a scenario prints the warning, or names the rule in its failure', () => {
  const warn = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => warn.mockRestore())
  expect(guessed.fork()).toBecomeReady({ stableFor: 0 })
  expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining(`[${WARNING}]`)])
  expect(() => expect(guessed.fork()).toEventuallySatisfy(isEmpty, { within: '1s' })).toThrow(GUESS)
})
