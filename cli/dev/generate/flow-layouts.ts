/** Lays out the main flows of the built-in machines ahead of time, so that the inspector need not wait for ELK. */
import { builtInMachines } from '#machines/catalogue'
import { type LayoutCache, setLayoutCache } from '#runtime/diagrams/elk'
import { findMainFlow, layoutChartForm } from '#runtime/diagrams/statechart/fit'
import { describeStatechart } from '#runtime/diagrams/statechart/model'

export const FLOW_LAYOUTS_PATH = 'cli/inspector/flow-layouts.generated.json'

/**
 * The room for a chart in a browser window on a small laptop. Styles are tried in a fixed order until one fits, so a
 * larger panel needs no other layouts than this one does.
 */
const SMALL_PANEL = { width: 480, height: 290 }

/** Adds the layouts that `cache` lacks. */
export async function addFlowLayouts(cache: LayoutCache): Promise<void> {
  setLayoutCache(cache)
  for (const statechart of builtInMachines.map((machine) => describeStatechart(machine)))
    if (findMainFlow(statechart, '')) await layoutChartForm(statechart, '', 'flow', SMALL_PANEL, [])
  setLayoutCache(undefined)
}

/** Returns the entries of a {@link LayoutCache} as JSON. Each has one line, so that Git can merge changes to the file. */
export async function renderFlowLayouts(): Promise<string> {
  const cache: LayoutCache = new Map()
  await addFlowLayouts(cache)
  const entries = [...cache].map((entry) => JSON.stringify(entry))
  return `[\n${entries.join(',\n')}\n]\n`
}
