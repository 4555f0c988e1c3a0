import { afterEach, expect, test } from 'vitest'
import { addFlowLayouts, FLOW_LAYOUTS_PATH } from '#cli/dev/generate/flow-layouts'
import { findBuiltInMachine } from '#runtime/cluster/statecharts/machine-name'
import { type LayoutCache, setLayoutCache } from '#runtime/diagrams/elk'
import { layoutChartForm } from '#runtime/diagrams/statechart/fit'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { readText } from '#test/support/repository-files'
import { RUN_UPDATE } from '#test/support/update'

const readCommittedLayouts = (): LayoutCache => new Map(JSON.parse(readText(FLOW_LAYOUTS_PATH)))

afterEach(() => setLayoutCache(undefined))

test('no main flow lacks a committed layout', async () => {
  const cache = readCommittedLayouts()
  const committedCount = cache.size
  await addFlowLayouts(cache)
  expect(cache.size, RUN_UPDATE).toBe(committedCount)
})

test.each([
  { name: 'deployment', width: 553, height: 619 },
  { name: 'etcd', width: 524, height: 487 },
  { name: 'node-health', width: 524, height: 369 },
])('the committed layouts give $name the same flow as ELK does in $width × $height', async ({ name, ...panel }) => {
  const statechart = describeStatechart(findBuiltInMachine(name).machine)
  const computed = await layoutChartForm(statechart, '', 'flow', panel, [])
  const cache = readCommittedLayouts()
  const committedCount = cache.size
  setLayoutCache(cache)
  expect(await layoutChartForm(statechart, '', 'flow', panel, []), RUN_UPDATE).toEqual(computed)
  expect(cache.size).toBe(committedCount)
})

test('a graph that the cache lacks gets the same layout as without a cache', async () => {
  const statechart = describeStatechart(findBuiltInMachine('container').machine)
  const layOut = () => layoutChartForm(statechart, '', 'full', { width: 2_000, height: 2_000 }, [])
  const computed = await layOut()
  setLayoutCache(new Map())
  expect(await layOut()).toEqual(computed)
})
