import { expect, test } from 'vitest'
import { type CustomObject, defineController, defineExternalSystem, scenario } from '#runtime/public-api/index'
import { runSearch } from '#runtime/testing/search/search'
import { checkScenario, createSeedStrategy } from '#runtime/testing/search/seeds'

const dns = defineExternalSystem({
  name: 'dns',
  state: { hasRecord: false },
  // The calls of programs in protocols other than HTTP have this name too.
  calls: { write: () => ({ state: { hasRecord: true } }) },
})

/** All of the controller's work happens during an `eventually`, in which no timed fault starts. */
function createSiteScenario(first: 'status' | 'record') {
  const controller = defineController<CustomObject<object, { done: boolean }>>({
    for: { group: 'example.com', kind: 'Site' },
    reconcile(site, { client, external }) {
      if (site.status?.done) return
      if (first === 'record') external(dns).write()
      client.updateStatus({ ...site, status: { done: true } })
      if (first === 'status') external(dns).write()
    },
  })
  return scenario('site', { nodes: 0, controllers: [controller], externalSystems: [dns] }, ({ apply, eventually }) => {
    apply({ apiVersion: 'example.com/v1', kind: 'Site', metadata: { name: 'blog' } })
    eventually('the record exists', (c) => c.external(dns).state.hasRecord, { within: '2m' })
  })
}

test('the default faults expose a controller that reports its work before doing it', () => {
  const { failures } = checkScenario(createSiteScenario('status'))
  expect(failures).toMatchObject([{ faults: [{ kind: 'lose-response', subresource: 'status', times: 1 }] }])
})

test('an external system goes down too', () => {
  const { failures } = checkScenario(createSiteScenario('status'), { faults: ['fail-request'], seeds: 2 })
  expect(failures).toMatchObject([{ faults: [{ kind: 'fail-request', system: 'dns', refuse: true }] }])
})

test('a controller that reports its work afterwards passes', () => {
  expect(checkScenario(createSiteScenario('record'), { seeds: 1 })).toMatchObject({ status: 'passed', warnings: [] })
})

test('a budget limits the points, and the random runs still follow', () => {
  const expected = {
    coverage: { runs: 1 + 1 + 2, points: { tried: 1, total: 2 } },
    warnings: [{ property: 'fault points' }, { id: 'no-random-fault' }],
  }
  const options = { faults: ['crash'], seeds: 2 } as const
  expect(checkScenario(createSiteScenario('record'), { ...options, budget: 1 })).toMatchObject(expected)
  let runs = 0
  const pacer = {
    notePlan: () => undefined,
    noteResult: () => runs++,
    isOver: () => runs >= 2,
    getHints: () => undefined,
  }
  expect(runSearch(createSeedStrategy(createSiteScenario('record'), options), undefined, pacer)).toMatchObject(expected)
})

test('a budget that ends before the first point gives no pass', () => {
  const pacer = {
    notePlan: () => undefined,
    noteResult: () => undefined,
    isOver: () => true,
    getHints: () => undefined,
  }
  const strategy = createSeedStrategy(createSiteScenario('record'), { faults: ['crash'], seeds: 1 })
  expect(runSearch(strategy, undefined, pacer)).toMatchObject({
    status: 'inconclusive',
    inconclusive: [{ property: 'fault points' }],
  })
})
