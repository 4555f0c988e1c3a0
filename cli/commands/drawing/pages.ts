/** Draws one machine as the flags say. */

import type { AnyStateMachine } from 'xstate'
import { beginWork } from '#runtime/actor-system/observation/progress'
import { drawMachine } from '#runtime/cluster/statecharts/draw-statechart'
import { isWithinArrowLimit } from '#runtime/diagrams/statechart/arrow-limit'
import type { DrawStatechartOptions } from '#runtime/diagrams/statechart/draw'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import type { StatechartOverlay } from '#runtime/diagrams/statechart/render-svg'
import type { ViewSelection } from '#runtime/diagrams/statechart/view'
import { renderStatechartHtml } from '../../output/statechart-html.ts'
import { printErrorLine } from '../../output/terminal.ts'
import { type DrawFlags, type TextFormat, toPage } from './flags.ts'

export async function drawMachineWithFlags(
  machine: AnyStateMachine,
  format: TextFormat,
  flags: DrawFlags,
  overlay?: StatechartOverlay,
) {
  const { statechart, focus, depth, detail } = flags
  const options = { ...toPage(flags, format), statechart, focus, depth, detail, overlay }
  const onCollapsed = (paths: readonly string[]): void =>
    printErrorLine(`States marked » in ${machine.id} are collapsed. ${adviseExpanding(machine, paths, options)}`)
  const endWork = beginWork(() => `drawing ${machine.id}`)
  const isPage = format === 'html' && !flags.slide
  return (isPage ? renderStatechartHtml(machine, options) : drawMachine(machine, { ...options, onCollapsed })).finally(
    endWork,
  )
}

/** Names only the flags whose picture is within the limit on arrows, which a text format does not have. */
function adviseExpanding(
  machine: AnyStateMachine,
  collapsed: readonly string[],
  { format, focus, depth, detail }: DrawStatechartOptions,
): string {
  const statechart = describeStatechart(machine)
  const canDraw = (selection: ViewSelection): boolean =>
    format !== 'svg' || isWithinArrowLimit(statechart, { detail, namesAllEvents: true, ...selection })
  const example = collapsed.find((path) => canDraw({ focus: path, depth: depth ?? 1 }))
  const fullDepth = Math.max(...statechart.states.map(({ path }) => path.split('.').length))
  const all = `--depth ${fullDepth}`
  if (example !== undefined && canDraw({ focus })) return `Expand all with ${all}, or one with --focus ${example}.`
  const asText = `as text with ${all} --format mermaid`
  return example === undefined ? `Expand all ${asText}.` : `Expand one with --focus ${example}, or all ${asText}.`
}
