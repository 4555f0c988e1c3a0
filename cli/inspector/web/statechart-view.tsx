import type { RefObject } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { layoutStatechartToFit } from '#runtime/diagrams/statechart/fit'
import { layoutStatechart, type StatechartLayout } from '#runtime/diagrams/statechart/layout'
import {
  formatTransitionLabel,
  isWithinState,
  type Statechart,
  type StatechartState,
} from '#runtime/diagrams/statechart/model'
import { layoutStatechartOutline } from '#runtime/diagrams/statechart/outline'
import { renderStatechartSvg, type StatechartOverlay } from '#runtime/diagrams/statechart/render-svg'
import { listFocusableStates } from '#runtime/diagrams/statechart/view'
import type { Point } from '#runtime/diagrams/svg'
import type { PanelProps } from './state.ts'

const ZOOM_FACTOR = 1.25
/** An outline is enlarged this much if there is room. */
const OUTLINE_ZOOM = 1.3
/** An actor's chart that would be smaller than this opens as an outline. */
const MIN_LEGIBLE_ZOOM = 0.55
/** A chart with all its levels is enlarged this much if there is room. */
const ALL_LEVELS_ZOOM = 1.5
/** If such a chart is illegible as a whole, it is shown at this size and scrolls to its active state. */
const SCROLLING_ZOOM = 0.85

/** Caches the layouts of each statechart, because computing one takes longer than a playback step. */
const getLayouts = memoizeByIdentity((_statechart: Statechart) => new Map<string, Promise<StatechartLayout>>())

function useLayout(
  statechart: Statechart,
  focus: string,
  outlined: readonly number[] | undefined,
  panel: RefObject<Element | null> | undefined,
): { layout: StatechartLayout | undefined; isPending: boolean } {
  const [result, setResult] = useState<{ statechart: Statechart; key: string; layout: StatechartLayout }>()
  const key = `${focus} ${outlined}`
  useEffect(() => {
    let isCurrent = true
    const layouts = getLayouts(statechart)
    const layOut = () => {
      if (outlined) return layoutStatechartOutline(statechart, focus, outlined)
      if (panel?.current) return layoutStatechartToFit(statechart, focus, panel.current.getBoundingClientRect())
      return layoutStatechart(statechart, { focus })
    }
    const pending = layouts.get(key) ?? layOut()
    layouts.set(key, pending)
    void pending.then((layout) => isCurrent && setResult({ statechart, key, layout }))
    return () => void (isCurrent = false)
  }, [statechart, key])
  const layout = result?.statechart === statechart ? result.layout : undefined
  return { layout, isPending: layout === undefined || result?.key !== key }
}

const measureZoom = (canvas: Element, { width }: StatechartLayout): number =>
  (canvas.querySelector('.paper')?.getBoundingClientRect().width ?? width) / width

const readTransitions = (arrow: Element): number[] =>
  arrow.getAttribute('data-transitions')?.match(/\d+/g)?.map(Number) ?? []

function markEnabledArrows(canvas: Element | null, enabled: readonly number[] = []): void {
  for (const arrow of canvas?.querySelectorAll('[data-transitions]') ?? []) {
    const isEnabled = readTransitions(arrow).some((id) => enabled.includes(id))
    arrow.classList.toggle('enabled', isEnabled)
  }
}

interface StatechartViewProps extends Pick<PanelProps, 'selection' | 'select'> {
  readonly statechart: Statechart
  readonly overlay?: StatechartOverlay
  readonly startsAsOutline?: boolean
  /** Draws nested states and every label, even if the chart then has to scroll. */
  readonly showsAllLevels?: boolean
  /** The ids of the transitions whose arrows can be clicked. */
  readonly enabledTransitions?: readonly number[]
  readonly onArrowClick?: (transitions: readonly number[], at: Point) => void
}

/** A statechart that fits its panel, and can be panned, zoomed and opened one compound state at a time. */
export function StatechartView(props: StatechartViewProps) {
  const { statechart, overlay, startsAsOutline, showsAllLevels, selection, select } = props
  const ancestors = listFocusableStates(statechart).filter(({ path }) => isWithinState(selection.focus ?? '', path))
  const focus = ancestors.at(-1)?.path ?? ''
  const [chosenOutline, setOutline] = useState(startsAsOutline)
  const isOutline = chosenOutline ?? false
  const canvas = useRef<HTMLDivElement>(null)
  const outlined = isOutline ? (overlay?.takenTransitions ?? []) : undefined
  const { layout, isPending } = useLayout(statechart, focus, outlined, showsAllLevels ? canvas : undefined)
  const maxZoom = isOutline ? OUTLINE_ZOOM : 1
  /** Undefined while the chart fits its panel. */
  const [zoom, setZoom] = useState<number>()
  const [showTable, setShowTable] = useState(false)
  const getZoom = () => zoom ?? (layout && canvas.current ? measureZoom(canvas.current, layout) : 1)
  useLayoutEffect(() => {
    if (overlay === undefined || getZoom() >= MIN_LEGIBLE_ZOOM) return
    if (showsAllLevels) setZoom(SCROLLING_ZOOM)
    else if (chosenOutline === undefined) setOutline(true)
  }, [layout])
  useLayoutEffect(() => markEnabledArrows(canvas.current, props.enabledTransitions))
  useEffect(() => setZoom(undefined), [statechart, focus])
  useLayoutEffect(() => {
    if (zoom === undefined) return
    canvas.current?.querySelector('.active > .box')?.scrollIntoView({ block: 'center', inline: 'center' })
  }, [zoom === undefined, String(overlay?.activeStates)])
  const handleClick = (event: MouseEvent) => {
    event.preventDefault()
    const state = (event.target as Element).closest('a')?.querySelector('[data-state]')
    if (state) select({ focus: state.getAttribute('data-state') ?? '' })
    const arrow = (event.target as Element).closest('.enabled')
    if (arrow) props.onArrowClick?.(readTransitions(arrow), { x: event.clientX, y: event.clientY })
  }
  const pan = ({ buttons, movementX, movementY }: PointerEvent) =>
    buttons === 1 && canvas.current?.scrollBy(-movementX, -movementY)
  const zoomBy = (factor: number) => setZoom(Math.min(4, Math.max(0.15, getZoom() * factor)))
  const zoomWithWheel = (event: WheelEvent) => {
    if (!event.ctrlKey) return
    event.preventDefault()
    zoomBy(1 - Math.sign(event.deltaY) * 0.08)
  }
  return (
    <div class="column grow">
      <div class="toolbar">
        <Breadcrumbs ancestors={ancestors} select={select} />
        <button
          aria-pressed={isOutline}
          title="Label only the transitions just taken"
          onClick={() => setOutline(!isOutline)}
        >
          Outline
        </button>
        <button aria-pressed={showTable} onClick={() => setShowTable(!showTable)}>
          Transitions
        </button>
        <button aria-label="Zoom out" onClick={() => zoomBy(1 / ZOOM_FACTOR)}>
          −
        </button>
        <button aria-label="Zoom in" onClick={() => zoomBy(ZOOM_FACTOR)}>
          +
        </button>
        <button aria-pressed={zoom === undefined} onClick={() => setZoom(undefined)}>
          Fit
        </button>
      </div>
      {showTable && <TransitionTable statechart={statechart} focus={focus} />}
      <div
        ref={canvas}
        class="scroll canvas"
        tabIndex={0}
        aria-label="Statechart"
        aria-busy={isPending}
        onClick={handleClick}
        onPointerMove={pan}
        onWheel={zoomWithWheel}
      >
        {layout && (
          <div
            class={zoom === undefined ? 'fit' : ''}
            style={{ zoom: String(zoom ?? (showsAllLevels ? ALL_LEVELS_ZOOM : maxZoom)) }}
            dangerouslySetInnerHTML={{ __html: renderStatechartSvg(layout, { overlay, linkTo: () => '#' }) }}
          />
        )}
      </div>
    </div>
  )
}

const Breadcrumbs = ({ ancestors, select }: Pick<PanelProps, 'select'> & { ancestors: readonly StatechartState[] }) => (
  <nav class="clip" aria-label="Enclosing states">
    {ancestors.map(({ path, name }) => (
      <>
        {path && ' › '}
        <button class="link" onClick={() => select({ focus: path || undefined })}>
          {name}
        </button>
      </>
    ))}
  </nav>
)

const TransitionTable = ({ statechart, focus }: { statechart: Statechart; focus: string }) => (
  <div class="scroll">
    <table class="wrap">
      <thead>
        <tr>
          <th>From</th>
          <th>Event [guard] / actions</th>
          <th>To</th>
        </tr>
      </thead>
      <tbody>
        {statechart.transitions
          .filter(({ source }) => isWithinState(source, focus))
          .map((transition) => (
            <tr>
              <td>{transition.source || 'any state'}</td>
              <td>{formatTransitionLabel(transition) || 'always'}</td>
              <td>{transition.targets.join(', ')}</td>
            </tr>
          ))}
      </tbody>
    </table>
  </div>
)

export function StatechartGallery(props: PanelProps) {
  const { statecharts } = props.trace
  const statechart = statecharts.get(props.selection.machine ?? 'deployment') ?? [...statecharts.values()][0]
  return (
    <>
      <div class="toolbar">
        <select
          aria-label="Machine"
          value={statechart?.id}
          onChange={(event) => props.select({ machine: event.currentTarget.value, focus: undefined })}
        >
          {[...statecharts.keys()].sort().map((id) => (
            <option key={id}>{id}</option>
          ))}
        </select>
        <span class="muted">{statechart?.states[0]?.description}</span>
      </div>
      {statechart && <StatechartView key={statechart.id} {...props} statechart={statechart} />}
    </>
  )
}
