import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { runModel } from '#runtime/public-api/testing'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { runBody } from '../fixtures.ts'

const base = createCluster({ nodes: 1, externalHosts: ['ledger', 'billing.corp'] })
base.kubectl('create namespace shop')
base.kubectl('create service clusterip booking --tcp=80')
base.kubectl('create service clusterip stock --tcp=80 --namespace shop')
base.kubectl('create service clusterip db --clusterip=None --tcp=80')
base.apply(`{apiVersion: v1, kind: Pod, metadata: {name: db-0, labels: {app: db}},
  spec: {hostname: db-0, subdomain: db, containers: [{name: db, image: nginx}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: db-1, labels: {app: db}},
  spec: {hostname: db-1, subdomain: db, nodeSelector: {disk: none}, containers: [{name: db, image: nginx}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: agent},
  spec: {hostAliases: [{ip: 10.9.9.9, hostnames: [legacy]}], dnsConfig: {searches: [corp, db.default.svc.cluster.local]},
    containers: [{name: agent, image: nginx}]}}`)
base.runUntil((c) => c.pod('db-0').ready && c.pod('agent').ready)

const run = (body: ScenarioBody) => runBody(body, { cluster: base.fork(), stableFor: 0, lookAhead: 0 })
const request = (host: string, from?: string) =>
  run((s) => s.assert(s.cluster.request(`http://${host}:81`, from ? { from } : {}).status !== 500))

test.each([
  ['bookings', 'booking'],
  ['BOOKINGS', 'booking'],
  ['bookings.default', 'booking.default'],
  ['bookings.default.svc', 'booking.default'],
  ['bookings.default.svc.cluster.local.', 'booking.default'],
  ['stock.shopp', 'stock.shop'],
  ['stock.store.svc.cluster.local', 'stock.shop'],
  ['dbb-0.db', 'db-0.db'],
  ['db-0.dbb', 'db-0.db'],
  ['db-0.dbb.default.svc.cluster.local', 'db-0.db.default'],
  ['db-7.db.default', 'db-0.db.default'],
  ['payments', undefined],
  ['payments.shop', undefined],
  ['stock.shop.cluster.local', undefined],
])('a request to %s is inconclusive, and suggests %s', (host, meant) => {
  const { status, inconclusive } = request(host)
  expect(status).toBe('inconclusive')
  expect(inconclusive).toMatchObject([{ kind: 'name', message: expect.stringContaining('never existed in any') }])
  expect(/Did you mean (.*)\?/.exec(inconclusive[0]?.message ?? '')?.[1]).toBe(meant)
})

test.each<[string, string, string?]>([
  ['a Service', 'booking'],
  ['a Service, in full', 'booking.default.svc.cluster.local.'],
  ['a Service of another namespace', 'stock'],
  ['a Service in a namespace that lacks it', 'booking.shop'],
  ['a pod of a headless Service', 'db-0.db'],
  ['a pod that is still pending', 'db-1.db.default.svc'],
  ['the address of a pod', '10-244-1-7.default.pod.cluster.local'],
  ['an IP address', '10.9.9.9'],
  ['a public host', 'bookings.example.com'],
  ['a listed external host', 'ledger'],
  ['a private host that may be external', 'booking.corp'],
  ['localhost', 'localhost', 'pod/agent'],
  ['a host alias', 'legacy', 'pod/agent'],
  ['an external host in a search domain', 'billing', 'pod/agent'],
  ['a pod in a search domain', 'db-0', 'pod/agent'],
])('a request to %s passes', (_, host, from) => {
  expect(request(host, from)).toMatchObject({ status: 'passed' })
})

test('traffic to a misspelled host is inconclusive, whatever its Host header is', () => {
  const judge = (url: string, host: string) =>
    run((s) => {
      const requests = s.cluster.traffic(url, { host })
      s.run('3s')
      s.assert(requests.failed > 0)
    }).status
  expect(judge('http://bookings', 'booking')).toBe('inconclusive')
  expect(judge('http://booking', 'bookings')).toBe('passed')
})

test('a Service counts if it was deleted, or is created later', () => {
  const { status } = run((s) => {
    s.kubectl('delete service booking')
    s.run('5s')
    for (const url of ['http://booking', 'http://bookings']) s.assert(s.cluster.request(url).failure?.hop === 'dns')
    s.kubectl('create service clusterip bookings --tcp=80')
  })
  expect(status).toBe('passed')
})

test('a test that fails at a misspelled host is not also inconclusive', () => {
  const verdict = run((s) => s.assert(s.cluster.request('http://bookings').status === 200))
  expect(verdict).toMatchObject({ status: 'failed', inconclusive: [] })
})

test.each([
  ['mailer', 'passed'],
  ['mailers', 'inconclusive'],
])('a model that requests %s on one path, and creates mailer on another, is %s', async (host, status) => {
  const verdict = await runModel({
    machine: createMachine({
      initial: 'idle',
      states: { idle: { on: { expose: 'exposed', lock: 'locked' } }, exposed: {}, locked: {} },
    }),
    setup: () => base.fork(),
    events: {
      expose: (c: Cluster) => c.kubectl('create service clusterip mailer --tcp=80'),
      lock: (c: Cluster) => c.kubectl('create configmap lock'),
    },
    states: {
      idle: (c) => c.pod('agent').ready,
      exposed: (c) => c.exists('service', 'mailer'),
      locked: (c) => c.exists('configmap', 'lock') && c.request(`http://${host}`).failure !== undefined,
    },
    stableFor: 0,
    lookAhead: 0,
  })
  expect(verdict.status).toBe(status)
})

test.each([
  ['exec agent -- curl -m 2 http://bookings', 'inconclusive'],
  ['run client -i --rm --restart=Never --image=busybox -- nc -z -w 2 bookings 80', 'inconclusive'],
  ['exec agent -- curl -m 2 http://booking', 'passed'],
  ['exec agent -- curl -m 2 http://stock', 'passed'],
  ['run client -i --rm --restart=Never --image=busybox -- nslookup bookings', 'passed'],
])('a test that expects `kubectl %s` to fail is %s', (line, status) => {
  expect(run((s) => s.assert(s.cluster.kubectl.attempt(line).exitCode !== 0))).toMatchObject({
    status,
    inconclusive: status === 'passed' ? [] : [{ message: expect.stringContaining('Did you mean booking?') }],
  })
})
