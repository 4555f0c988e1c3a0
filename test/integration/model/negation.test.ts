/** For a component's model and the guide's: negating a condition, or misspelling a name in it, must not pass. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { loadTestFile } from '#cli/testing/test-files/test-file'
import { Cluster } from '#runtime/cluster/cluster'
import type { ModelTest } from '#runtime/public-api/testing'
import { mergeNames } from '#runtime/testing/engine/coverage/names'
import { runTaskAsync } from '#runtime/testing/engine/task'
import type { ParsedModelTest } from '#runtime/testing/model/options/test-options'
import { listActiveKeys, type PlannedPath } from '#runtime/testing/model/paths/path'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'
import { runPath } from '#runtime/testing/model/running/run-path'
import { createTempDirectory } from '#test/support/cli'
import { createModel as createApiServerModel } from '../../../docs/examples/components/api-server.ts'

type Condition = ParsedModelTest['states'][string]['condition']

async function loadGuideModel() {
  const guide = readFileSync(new URL('../../../docs/guides/model-based-testing.md', import.meta.url), 'utf8')
  const file = join(createTempDirectory(), 'maintenance.test.ts')
  writeFileSync(file, /```ts\n(.*?)```/s.exec(guide)?.[1] ?? '')
  return (await loadTestFile(file)).models[0]
}

/** Returns a cluster whose queries misspell each name. */
const misspell = (cluster: Cluster): Cluster =>
  Object.assign(Object.create(cluster), {
    queries: Object.assign(Object.create(cluster.queries), {
      find: (resource: string, name: string, namespace: string) =>
        cluster.queries.find(resource, `${name}x`, namespace),
    }),
  })

test.each([
  ['api-server', createApiServerModel, 4],
  ['guide', loadGuideModel, 3],
] as const)('%s', async (_, create, conditionsWithNames) => {
  const model = (await create()) as unknown as ModelTest<AnyStateMachine, unknown>
  const { test: original, paths } = planModelTest({ within: '1m', ...model })
  const isCluster = (await original.setup()) instanceof Cluster
  const prefixes = paths.flatMap((path) => path.map((_, i) => path.slice(0, i + 1))).sort((a, b) => a.length - b.length)
  const misspelled = new Set<string>()
  for (const [key, { condition, ...wait }] of Object.entries(original.states)) {
    const path = prefixes.find((each) => each.some(({ state }) => listActiveKeys(state).includes(key))) as PlannedPath
    const runWith = (changed: Condition, options = wait) =>
      runTaskAsync(
        runPath(
          { ...original, lookAhead: 0, states: { ...original.states, [key]: { ...options, condition: changed } } },
          path,
        ),
      )

    const negated = await runWith((...args) => !condition(...args))
    expect(negated.result.failures, `not ${key}`).toMatchObject([{ kind: 'eventually', property: key }])

    if (!isCluster) continue
    const typo: Condition = (cluster, snapshot) => condition(misspell(cluster as Cluster), snapshot)
    const { names } = await runWith(typo, { within: 0, stableFor: 0 })
    const uses = mergeNames(names ? [names] : [])
    if (uses.some(({ problem }) => problem?.object && problem.id === undefined)) misspelled.add(key)
  }
  expect(misspelled.size).toBe(conditionsWithNames)
})
