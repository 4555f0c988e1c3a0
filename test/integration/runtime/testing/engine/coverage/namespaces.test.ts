import { describe, expect, test } from 'vitest'
import type { ClusterPredicate } from '#runtime/testing/engine/evaluation/condition'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { listFindings, runOnFork, type Steps } from '../findings.ts'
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
  ])('from %s is void in the wrong namespace', (_, body) => {
    expect(report(body)).toMatch(
      /^INCONCLUSIVE {2}An assertion .*shop has never had a Pod, but default has.*\n {2}Fix: /,
    )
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

const VOID = ['inconclusive: wrong-namespace']
const WARNED = ['warning: wrong-namespace']
const find = (body: Steps): string[] => listFindings(runOnFork(base, body))

describe('a check of the pods in a namespace that never had any', () => {
  const areAllUp: ClusterPredicate = (c) => c.pods(shop).every(isUp)
  const restrict: Steps = (t) => t.kubectl('label namespace shop pod-security.kubernetes.io/enforce=restricted')
  const runPod: Steps = (t) => t.kubectl.attempt('run api --image=nginx -n shop')
  const deploy: Steps = (t) => [t.kubectl('create deployment api --image=nginx -n shop'), t.run('1s')]

  test.each<[string, Steps, string[]]>([
    ['nothing has tried to create one', () => undefined, VOID],
    ['only another kind was created there', (t) => t.apply(configMap('a'), shop), VOID],
    ['Pod Security has refused a pod', (t) => [restrict(t), runPod(t)], WARNED],
    ['Pod Security refuses a workload', (t) => [restrict(t), deploy(t)], ['warning: kubectl', ...WARNED]],
    [
      'a quota has refused a pod',
      (t) => [t.kubectl('create quota q --hard=pods=0 -n shop'), t.run('1s'), runPod(t)],
      WARNED,
    ],
    ['a workload has no replicas', (t) => t.kubectl('create deploy api --image=nginx --replicas=0 -n shop'), WARNED],
    [
      'the test has found them elsewhere',
      (t) => t.runUntil((c) => c.pods({ namespace: 'default' }).some(isUp)),
      WARNED,
    ],
  ])('if %s', (_, prepare, findings) => {
    expect(find((t) => [prepare(t), t.always('x', areAllUp)])).toEqual(findings)
  })

  test('is void in a runUntil too', () => expect(find((t) => t.runUntil(areAllUp))).toEqual(VOID))

  test('is not void as an assertion if a pod was refused', () => {
    expect(find((t) => [restrict(t), runPod(t), t.assert(areAllUp(t.cluster))])).toEqual(WARNED)
  })

  test.each<[string, ClusterPredicate, string[]]>([
    ['measures the list', (c) => c.pods(shop).length === 0, WARNED],
    ['uses exists', (c) => !c.exists('pods', shop), []],
    ['has a selector', (c) => c.pods({ ...shop, fieldSelector: 'status.phase=Failed' }).length === 0, VOID],
  ])('if it %s', (_, condition, findings) => expect(find((t) => t.always('x', condition))).toEqual(findings))

  test('is only a warning if the list is printed, and the assertion is about something else', () => {
    expect(find((t) => [t.kubectl('get pods -n shop -l app=web'), t.assert(t.deployment('web').available)])).toEqual(
      WARNED,
    )
  })
})

describe('the output of kubectl get', () => {
  const assertEmpty =
    (line: string): Steps =>
    (t) =>
      t.assert(!t.kubectl(line).includes('Pending'))

  test.each<[string, Steps, string[]]>([
    ['never existed', assertEmpty('get pods -n shpo'), VOID],
    ['never existed, with a selector', assertEmpty('get pods -n shpo -l app=web'), VOID],
    ['never existed, with several kinds', assertEmpty('get all -n shpo'), VOID],
    [
      'never existed, in a condition',
      (t) => t.eventually('x', (c) => c.kubectl('get pods -n shpo -o name') === ''),
      VOID,
    ],
    ['never existed, in a runUntil', (t) => t.runUntil((c) => c.kubectl('get pods -n shpo -o name') === ''), VOID],
    ['is created later', (t) => [assertEmpty('get pods -n new')(t), t.kubectl('create ns new'), t.assert(true)], []],
    ['was deleted', (t) => [t.kubectl('delete namespace shop'), assertEmpty('get pods -n shop')(t)], []],
    ['never existed, without an assertion', (t) => [t.assert(true), t.kubectl('get pods -n shpo')], []],
  ])('for a namespace that %s', (_, body, findings) => expect(find(body)).toEqual(findings))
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
