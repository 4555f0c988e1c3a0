/**
 * The inspector's timelines, in which each lane shows the states of a component or an object over time. `TimelineView`
 * draws a given diagram. `Scrubber` draws the lanes of the whole run, with the cursor that selects the current step.
 */

import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { createTimelineScale, renderPlotSvg, renderTimelineSvg } from '#runtime/diagrams/timeline/render-svg'
import type { TimelineDiagram } from '#runtime/diagrams/timeline/types'
import { selectConflict } from '#runtime/inspection/pictures/timeline-diagram'
import { observeSize } from '../frame.tsx'
import type { PageProps } from '../page/props.ts'
import { SavePicture } from '../saving/save-picture.tsx'
import { listEntries } from '../steps/entries.ts'
import { Axis } from './axis.tsx'
import { Lane } from './lane.tsx'
import { createSavedTimeline, listRows, readTimeline } from './rows.ts'

const MIN_WIDTH_PX = 300
/** A narrower diagram has too little room beside its column of names, so it is drawn at this width and scaled down. */
const MIN_DIAGRAM_WIDTH_PX = 460
const MAX_NAME_COLUMN_PX = 250
const NAME_COLUMN_SHARE = 0.4

function useWidth() {
  const container = useRef<HTMLDivElement>(null)
  const [widthPx, setWidthPx] = useState(MIN_WIDTH_PX)
  useLayoutEffect(() => {
    const element = container.current as HTMLDivElement
    return observeSize(element, () => setWidthPx(Math.max(MIN_WIDTH_PX, element.clientWidth)))
  }, [])
  return { container, widthPx }
}

const readAttribute = ({ target }: Event, name: string): string | undefined =>
  (target as Element).closest(`[${name}]`)?.getAttribute(name) ?? undefined

/** A timeline with an axis of its own, as wide as its container. */
function ScaledDiagram({ diagram, onStep }: { diagram: TimelineDiagram; onStep?: (step: string) => void }) {
  const { container, widthPx } = useWidth()
  const svg = useMemo(
    () => renderTimelineSvg(diagram, { width: Math.max(MIN_DIAGRAM_WIDTH_PX, widthPx) }),
    [diagram, widthPx],
  )
  const handleClick = (event: Event) => {
    const step = readAttribute(event, 'data-step')
    if (step !== undefined) onStep?.(step)
  }
  return (
    <div ref={container} class="timeline">
      {diagram.sections.length === 0 && <p class="empty">This run has no nodes or pods to show.</p>}
      {diagram.sections.length > 0 && <div onClick={handleClick} dangerouslySetInnerHTML={{ __html: svg }} />}
    </div>
  )
}

export const TimelineView = ({ diagram }: { diagram: TimelineDiagram }) => (
  <>
    {diagram.sections.length > 0 && <SavePicture kind="timeline" drawSvg={() => renderTimelineSvg(diagram)} />}
    <ScaledDiagram diagram={diagram} />
  </>
)

export function TraceTimeline(props: PageProps) {
  const { trace, select } = props
  const conflict = useMemo(() => selectConflict(trace), [trace, trace.steps.length])
  return (
    <>
      {conflict && <ScaledDiagram diagram={conflict} onStep={(step) => select({ step })} />}
      <Scrubber {...props} />
    </>
  )
}

/** Unlike `scrollIntoView`, this leaves the page alone when the panes are stacked. */
function revealLane(container: HTMLElement | null, id: string): void {
  const lane = container?.querySelector<HTMLElement>(`[data-lane="${CSS.escape(id)}"]`)
  const scroller = container?.parentElement
  if (!lane || !scroller || scroller.clientHeight === 0) return
  const lowestPx = lane.offsetTop + lane.offsetHeight - scroller.clientHeight
  const highestPx = lane.offsetTop - 2 * lane.offsetHeight
  scroller.scrollTop = Math.min(Math.max(scroller.scrollTop, lowestPx), highestPx)
}

/** The lanes of the trace. Dragging over them moves the cursor, which is an overlay and so needs no redraw. */
function Scrubber({ trace, step, selection, select, config, isLesson }: PageProps) {
  const { container, widthPx } = useWidth()
  const last = trace.steps.length - 1
  const actor = selection.component ?? selection.actor
  const { object } = selection
  const timeline = useMemo(() => readTimeline(trace), [trace, last])
  const namesPx = Math.min(MAX_NAME_COLUMN_PX, Math.round(NAME_COLUMN_SHARE * widthPx))
  const scale = useMemo(() => createTimelineScale(timeline.diagram, widthPx, namesPx), [timeline, widthPx])
  const rows = useMemo(() => listRows(trace, timeline, actor, object), [timeline, actor, object])
  const entries = useMemo(() => listEntries(trace, config, isLesson), [timeline, isLesson])
  const keptIndex = isLesson ? entries.findLastIndex((entry) => entry.step <= step) : undefined
  const axis = useMemo(() => <Axis {...{ trace, entries, keptIndex, scale, widthPx }} />, [scale, entries, keptIndex])
  const lanes = useMemo(() => {
    const selected = [actor, object].filter((id) => id !== undefined)
    return rows.map((row) => (
      <Lane key={row.actor ?? row.object ?? row.label} {...{ trace, row, scale, selected, select }} />
    ))
  }, [rows, scale])
  // The traffic comes before the workloads, of which there may be many.
  const plotIndex = rows.filter(({ pods }) => pods === undefined).length
  const plots = useMemo(
    () =>
      timeline.plots.map(({ title, plot }) => renderPlotSvg(timeline.diagram, plot, title, widthPx, scale)).join(''),
    [scale],
  )
  useLayoutEffect(() => {
    for (const link of container.current?.querySelectorAll(':not([data-link]) + [data-link]') ?? [])
      link.setAttribute('tabindex', '0')
  }, [plots])
  useLayoutEffect(() => revealLane(container.current, object ?? actor ?? ''), [selection.component, object])

  const seek = (target: number | string) => select({ step: String(target), why: undefined })
  const findStep = ({ clientX }: PointerEvent): number => {
    const x = clientX - (container.current?.getBoundingClientRect().x ?? 0)
    return x >= scale.toX(Infinity) ? last : trace.findStepAt(scale.toMs(x))
  }
  const openRequest = (event: Event) => {
    const link = readAttribute(event, 'data-link')
    if (link !== undefined) select({ step: link, object: undefined, why: link })
  }
  const startDrag = (event: PointerEvent) => {
    if (event.button !== 0 || (event.target as Element).closest('.lane-name, [data-link]')) return
    const entryStep = readAttribute(event, 'data-seek')
    if (entryStep === undefined) container.current?.setPointerCapture(event.pointerId)
    seek(entryStep ?? findStep(event))
  }
  // Home, End, left and right are shortcuts of the whole page. Up and down go to where any lane changes.
  const seekWithKey = (event: KeyboardEvent) => {
    const changes = rows.flatMap(({ segments }) => segments.map((segment) => segment.step)).sort((a, b) => a - b)
    const targets: Record<string, number> = {
      ArrowUp: changes.find((change) => change > step) ?? last,
      ArrowDown: changes.findLast((change) => change < step) ?? 0,
    }
    const target = targets[event.key]
    if (target === undefined) return
    event.preventDefault()
    seek(target)
  }
  return (
    <div
      ref={container}
      class="trace-lanes"
      style={{ '--names-width': `${namesPx}px` }}
      onPointerDown={startDrag}
      onPointerMove={(event) => event.currentTarget.hasPointerCapture(event.pointerId) && seek(findStep(event))}
    >
      <SavePicture kind="timeline" drawSvg={() => renderTimelineSvg(createSavedTimeline(trace, rows, step))} />
      <div
        class="lane-axis"
        role="slider"
        tabIndex={0}
        aria-label="Position"
        aria-valuemin={0}
        aria-valuemax={last}
        aria-valuenow={step}
        aria-valuetext={formatSimulatedTime(trace.getTimeMs(step))}
        onKeyDown={seekWithKey}
      >
        {axis}
      </div>
      {lanes.slice(0, plotIndex)}
      <div
        class="timeline"
        onClick={openRequest}
        onKeyDown={(event) => event.key === 'Enter' && openRequest(event)}
        dangerouslySetInnerHTML={{ __html: plots }}
      />
      {lanes.slice(plotIndex)}
      <div class="playhead" style={{ left: `${scale.toX(trace.getTimeMs(step))}px` }} />
    </div>
  )
}
