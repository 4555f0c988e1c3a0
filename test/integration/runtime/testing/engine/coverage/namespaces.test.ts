import { describe, expect, test } from 'vitest'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { configMap, deployed } from '../fixtures.ts'

const base = deployed.fork()
base.kubectl('create namespace shop')
base.run('1s')
const shop = { namespace: 'shop' }
const isUp = ({ ready }: { readonly ready: boolean }): boolean => ready
const ENTER_SHOP = 'config set-context --current --namespace=shop'

const report = (body: ScenarioBody): string =>
  formatDiagnostics(runScenario(scenario('test', {}, body), { cluster: base.fork(), lookAhead: 0, stableFor: '2s' }))

describe('kubectl config set-context', () => {
  test('moves queries, apply and faults', () => {
    const cluster = base.fork()
    cluster.kubectl(ENTER_SHOP)
    cluster.apply(configMap('a'))
    expect([cluster.exists('cm', 'a', shop), cluster.exists('deployment/web')]).toEqual([true, false])
    cluster.faults.inject({ kind: 'delete', object: 'configmap/a' })
    cluster.run('1s')
    expect(cluster.exists('cm', 'a', shop)).toBe(false)
  })

  test.each([false, true])('does not move a scheduled fault (out of shop: %s)', (startsInShop) => {
    const cluster = base.fork()
    cluster.apply(configMap('a'))
    cluster.apply(configMap('a'), shop)
    if (startsInShop) cluster.kubectl(ENTER_SHOP)
    cluster.faults.inject({ kind: 'delete', object: 'configmap/a', start: { after: '5s' } })
    cluster.kubectl(startsInShop ? 'config set-context --current --namespace=default' : ENTER_SHOP)
    cluster.run('10s')
    expect(cluster.exists('cm', 'a', shop)).toBe(!startsInShop)
    expect(cluster.exists('cm', 'a', { namespace: 'default' })).toBe(startsInShop)
  })

  test('moves a later condition', () => {
    const body: ScenarioBody = (t) => {
      t.kubectl(ENTER_SHOP)
      t.kubectl('create deployment web --image=registry.invalid/web')
      t.eventually('up', (c) => c.deployment('web').available, { within: '5s' })
    }
    expect(report(body)).toMatch(/not within 5s.*shop\/web/s)
  })

  test('does not move an earlier condition', () => {
    const body: ScenarioBody = (t) => {
      t.always('stays up', (c) => c.deployment('web').available)
      t.eventually('up', (c) => c.deployment('web').available)
      t.kubectl(ENTER_SHOP)
      t.run('5s')
    }
    expect(report(body)).toBe('')
  })
})

describe('an assertion about an empty list', () => {
  test.each<[string, ScenarioBody]>([
    ['a query', (t) => t.assert(t.pods(shop).every((pod) => pod.ready))],
    ['a filter', (t) => t.assert.equal(t.get('pods', shop).filter((pod) => !pod.spec.nodeName).length, 0)],
    ['a selector', (t) => t.assert.equal(t.pods({ ...shop, fieldSelector: 'status.phase=Pending' }).length, 0)],
    ['kubectl with a selector', (t) => t.assert.equal(t.kubectl('get pods -n shop -o name -l app=web'), '')],
    [
      'kubectl without a namespace',
      (t) => {
        t.kubectl(ENTER_SHOP)
        expect(t.kubectl('get pods')).not.toContain('Pending')
      },
    ],
  ])('from %s is warned of the wrong namespace', (_, body) => {
    expect(report(body)).toMatch(/An assertion .*shop has never had a Pod, but default has. \[wrong-namespace\]/)
  })

  test.each<[string, ScenarioBody]>([
    ['it uses exists', (t) => t.assert(!t.exists('pods', shop))],
    ['kubectl names the namespace', (t) => t.assert.equal(t.kubectl('get pods -n shop -o name'), '')],
    ['it reads the length', (t) => t.assert(t.pods(shop).length === 0)],
    ['it compares the list', (t) => t.assert.deepEqual(t.get('pods', shop), [])],
    ['it compares the list with expect', (t) => void expect(t.pods(shop)).toStrictEqual([])],
    [
      'it compares namespaces',
      (t) => t.assert(t.pods({ namespace: 'default' }).some(isUp) && !t.pods(shop).some(isUp)),
    ],
    [
      'the namespace has a workload',
      (t) => {
        t.kubectl('create deployment api --image=nginx --replicas=0 -n shop')
        t.run('5s')
        t.assert.equal(t.pods(shop).length, 0)
      },
    ],
  ])('is quiet if %s', (_, body) => expect(report(body)).toBe(''))
})

describe('a namespace in place of a name, after a short kind', () => {
  test('is refused', () => {
    const cluster = base.fork()
    cluster.apply(configMap('a'), shop)
    expect(() => cluster.exists('cm', 'shop')).toThrow("write cluster.exists('cm', { namespace: 'shop' })")
  })

  test.each(['deploy', 'cm', 'sa'])('is accepted if no %s was created in that namespace', (kind) => {
    expect(report((t) => t.assert(!t.exists(kind, 'shop')))).toBe('')
    const inShop: ScenarioBody = (t) => {
      t.kubectl(ENTER_SHOP)
      t.assert(!t.exists(kind, 'shop'))
    }
    expect(report(inShop)).toBe('')
  })

  test.each([
    ['deploy', 'create deployment shop --image=nginx'],
    ['deployment', 'create deployment shop --image=nginx'],
    ['svc', 'create service externalname shop --external-name=example.com'],
    ['cm', 'create configmap shop'],
  ])('is accepted for %s if an object has that name, after %s', (kind, command) => {
    const body: ScenarioBody = (t) => {
      t.kubectl(`${command} -n shop`)
      t.assert(!t.exists(kind, 'shop'))
      t.kubectl(ENTER_SHOP)
      t.assert(t.exists(kind, 'shop'))
    }
    expect(report(body)).toBe('')
  })

  test('is accepted if such an object has existed', () => {
    const cluster = base.fork()
    cluster.apply(configMap('a'), shop)
    cluster.apply(configMap('shop'))
    cluster.kubectl('delete cm shop')
    expect(cluster.exists('cm', 'shop')).toBe(false)
  })

  test('must match at some time if it is the default namespace', () => {
    expect(report((t) => t.assert(!t.exists('deploy', 'default')))).toContain("pass { namespace: 'default' }")
    expect(report((t) => t.assert(!t.exists('deployment/default')))).toBe('')
  })
})

describe('a namespace in place of a name, after a singular kind', () => {
  const reportWithSecret = (body: ScenarioBody): string =>
    report((t) => {
      t.kubectl('create secret generic token -n shop')
      body(t)
    })

  test('makes the test inconclusive', () => {
    expect(reportWithSecret((t) => t.assert(!t.exists('secret', 'shop')))).toMatch(
      /Secret\/default\/shop never existed.*pass \{ namespace: 'shop' \}/s,
    )
  })

  test.each<[string, ScenarioBody]>([
    ['the name has its kind', (t) => t.assert(!t.exists('secret/shop'))],
    ['the namespace is given', (t) => t.assert(!t.exists('secret', 'shop', { namespace: 'default' }))],
    ['the namespace has no such object', (t) => t.assert(!t.exists('configmap', 'shop'))],
    [
      'the object is created later',
      (t) => {
        t.assert(!t.exists('secret', 'shop'))
        t.kubectl('create secret generic shop')
        t.assert(t.exists('secret', 'shop'))
      },
    ],
    [
      'another namespace has an object of that name',
      (t) => {
        t.kubectl('create secret generic shop -n shop')
        t.assert(!t.exists('secret', 'shop'))
      },
    ],
  ])('is accepted if %s', (_, body) => expect(reportWithSecret(body)).toBe(''))
})
