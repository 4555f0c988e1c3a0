import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { selectConflict, selectTimeline } from '#inspection/pictures/timeline-diagram'
import { createTimelineScale, renderTimelineSvg } from '#runtime/diagrams/timeline/render-svg'
import type { TimelineDiagram } from '#runtime/diagrams/timeline/types'
import type { PanelProps } from './state.ts'

const MIN_WIDTH_PX = 460

interface TimelineClick {
  /** The virtual time at the click. Undefined for a click on the row labels. */
  readonly atMs: number | undefined
  readonly step: string | undefined
  readonly object: string | undefined
  /** The step of a failed request. */
  readonly link: string | undefined
}

interface TimelineViewProps {
  readonly diagram: TimelineDiagram
  readonly nowMs?: number
  readonly object?: string | undefined
  readonly onClick?: (click: TimelineClick) => void
}

/** A timeline as wide as its container. The playhead and the selection are overlays, so seeking needs no redraw. */
export function TimelineView({ diagram, nowMs, object, onClick }: TimelineViewProps) {
  const container = useRef<HTMLDivElement>(null)
  const [widthPx, setWidthPx] = useState(0)
  const [selectedLane, setSelectedLane] = useState<{ top: string; height: string }>()
  useLayoutEffect(() => {
    const element = container.current as HTMLDivElement
    const observer = new ResizeObserver(() => setWidthPx(Math.max(MIN_WIDTH_PX, element.clientWidth)))
    observer.observe(element)
    return () => observer.disconnect()
  }, [])
  const isDrawn = widthPx > 0 && diagram.sections.length > 0
  const svg = useMemo(() => (isDrawn ? renderTimelineSvg(diagram, { widthPx }) : ''), [diagram, widthPx])
  const scale = useMemo(() => createTimelineScale(diagram, widthPx), [diagram, widthPx])
  useLayoutEffect(() => {
    const lane = container.current?.querySelector<SVGGElement>(`[data-object="${CSS.escape(object ?? '')}"]`)
    const box = lane?.getBBox()
    setSelectedLane(box && { top: `${box.y - 3}px`, height: `${box.height + 6}px` })
  }, [svg, object])
  useLayoutEffect(() => {
    const segments =
      onClick && container.current?.querySelectorAll('[data-object] [data-step], :not([data-link]) + [data-link]')
    for (const segment of segments ?? []) segment.setAttribute('tabindex', '0')
  }, [svg])
  const activate = ({ target }: Event, atMs?: number) => {
    const read = (name: string) => (target as Element).closest(`[${name}]`)?.getAttribute(name) ?? undefined
    onClick?.({ atMs, step: read('data-step'), object: read('data-object'), link: read('data-link') })
  }
  const handleClick = (event: MouseEvent) =>
    activate(event, event.offsetX < scale.toX(diagram.startMs) ? undefined : scale.toMs(event.offsetX))
  return (
    <div ref={container} class="timeline" style={{ cursor: onClick ? undefined : 'auto' }}>
      {diagram.sections.length === 0 && <p class="empty">This run has no nodes or pods to show.</p>}
      <div
        onClick={handleClick}
        onKeyDown={(event) => event.key === 'Enter' && activate(event)}
        dangerouslySetInnerHTML={{ __html: svg }}
      />
      {selectedLane && <div class="selected-lane" style={selectedLane} />}
      {isDrawn && nowMs !== undefined && <div class="playhead" style={{ left: `${scale.toX(nowMs)}px` }} />}
    </div>
  )
}

/** The timeline of the trace. Clicking a segment selects its object, and the step at which that state began. */
export function TraceTimeline({ trace, step, selection, select }: PanelProps) {
  const diagram = useMemo(() => selectTimeline(trace, {}, { isInteractive: true }), [trace, trace.steps.length])
  const conflict = useMemo(() => selectConflict(trace), [trace, trace.steps.length])
  const handleClick = ({ atMs, object, link, step: clickedStep }: TimelineClick) => {
    if (link !== undefined) return select({ step: link, object: undefined, why: link })
    const target = clickedStep ?? String(atMs === undefined ? step : trace.findStepAt(atMs))
    select({ step: target, object })
  }
  return (
    <>
      {conflict && <TimelineView diagram={conflict} onClick={handleClick} />}
      <TimelineView diagram={diagram} nowMs={trace.getTimeMs(step)} object={selection.object} onClick={handleClick} />
    </>
  )
}
