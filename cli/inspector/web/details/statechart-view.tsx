/**
 * The statechart in the inspector's Details pane. It is laid out for the size of the pane, in one of the `FORMS`. The
 * focus is the compound state that the user has opened, and the overlay has the active states and the transitions just
 * taken. Start with `StatechartView`.
 */

import type { ComponentChildren, RefObject } from 'preact'
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { TooManyArrowsError } from '#runtime/diagrams/errors'
import {
  type ChartForm,
  chooseChartForm,
  findMainFlow,
  isDrawnByLevel,
  layoutChartForm,
} from '#runtime/diagrams/statechart/fit'
import { markLatestPass, type StatesAroundChange } from '#runtime/diagrams/statechart/latest-pass'
import type { StatechartLayout } from '#runtime/diagrams/statechart/layout'
import {
  formatTransitionLabel,
  isWithinState,
  type Statechart,
  type StatechartState,
} from '#runtime/diagrams/statechart/model'
import { listActivePaths, renderStatechartSvg, type StatechartOverlay } from '#runtime/diagrams/statechart/render-svg'
import { TEXT_RENDERERS } from '#runtime/diagrams/statechart/render-text'
import { createTextView, isDrawnWhole } from '#runtime/diagrams/statechart/text-view'
import { listFocusableStates } from '#runtime/diagrams/statechart/view'
import type { Point, Size } from '#runtime/diagrams/svg'
import { escapeXml } from '#runtime/diagrams/text'
import { observeSize } from '../frame.tsx'
import { SavePicture } from '../saving/save-picture.tsx'
import type { PanelProps } from '../state.ts'
import { ChartCanvas, useZoom, ZoomButtons } from './chart-canvas.tsx'
import { StateExits } from './state-exits.tsx'

const FORMS = [
  { form: 'flow', label: 'Main flow', hint: 'Show only the main steps' },
  { form: 'outline', label: 'Outline', hint: 'Label only the transitions just taken' },
  { form: 'full', label: 'Full', hint: 'Show nested states and every label' },
] as const

interface Chart {
  readonly form: ChartForm
  readonly layout: StatechartLayout
}

/** Caches the forms and layouts of each statechart, because computing one takes longer than a playback step. */
const getCaches = memoizeByIdentity((_statechart: Statechart) => ({
  forms: new Map<string, Promise<ChartForm>>(),
  layouts: new Map<string, Promise<StatechartLayout>>(),
}))

/** A layout is too slow to follow each move of a divider. */
const RESIZE_DELAY_MS = 150

/** The height of the bars above a chart. */
const BARS_HEIGHT_PX = 69
/** The usual height of the lines around a main flow: the component's status, the legend, and what can end the state. */
const FLOW_LINES_HEIGHT_PX = 69

/** Returns the size for which a chart is laid out. A canvas is only as high as its chart, which leaves the rest to Why. */
function useRoom(canvas: RefObject<HTMLElement | null>): Size | undefined {
  const [room, setRoom] = useState<Size>()
  useEffect(() => {
    const element = canvas.current as HTMLElement
    const measure = () => {
      const reservedPx =
        BARS_HEIGHT_PX + Number.parseInt(getComputedStyle(element).getPropertyValue('--why-height'), 10)
      setRoom({ width: element.offsetWidth, height: (element.closest('.details')?.clientHeight ?? 0) - reservedPx })
    }
    let timer: ReturnType<typeof setTimeout> | undefined
    const observer = new ResizeObserver(() => {
      clearTimeout(timer)
      timer = setTimeout(measure, RESIZE_DELAY_MS)
    })
    observer.observe(element.closest('.pane') ?? element)
    measure()
    return () => {
      clearTimeout(timer)
      observer.disconnect()
    }
  }, [])
  return room
}

/**
 * Centres `element`. If the canvas is high enough for all states, without the margins, it keeps them all in view instead.
 * Unlike `scrollIntoView`, this never scrolls the page.
 */
function scrollToCenter(canvas: Element, element: Element): void {
  const outer = canvas.getBoundingClientRect()
  const inner = element.getBoundingClientRect()
  const boxes = [
    inner,
    ...[...canvas.querySelectorAll('[data-state] > .box')].map((box) => box.getBoundingClientRect()),
  ]
  const top = Math.min(...boxes.map((box) => box.top))
  const bottom = Math.max(...boxes.map((box) => box.bottom))
  const centerY = bottom - top <= outer.height ? (top + bottom) / 2 : inner.y + inner.height / 2
  canvas.scrollBy(inner.x - outer.x + (inner.width - outer.width) / 2, centerY - outer.y - outer.height / 2)
}

/** @param wanted Default: the form that suits the size of the canvas. */
function useChart(
  statechart: Statechart,
  focus: string,
  wanted: ChartForm | undefined,
  overlay: StatechartOverlay,
  canvas: RefObject<HTMLElement | null>,
): { chart: Chart | undefined; isPending: boolean; refusal?: string } {
  const [refused, setRefused] = useState<{ statechart: Statechart; key: string; message: string }>()
  const [result, setResult] = useState<Chart & { statechart: Statechart; key: string }>()
  const panel = useRoom(canvas)
  const place = `${focus} ${panel?.width} ${panel?.height}`
  const taken = overlay.takenTransitions ?? []
  const isLarge = useMemo(() => isDrawnByLevel(statechart, focus), [statechart, focus])
  const marked = isLarge ? [...listActivePaths(overlay), ...(overlay.failedStates ?? [])] : []
  const key = `${place} ${wanted} ${wanted === 'full' ? '' : taken} ${marked}`
  useEffect(() => {
    if (panel === undefined) return undefined
    let isCurrent = true
    const { forms, layouts } = getCaches(statechart)
    const layOut = async () => {
      const form = wanted ?? (await forms.getOrInsertComputed(place, () => chooseChartForm(statechart, focus, panel)))
      const labelled = form === 'outline' ? taken : []
      const revealed = form === 'full' ? marked : []
      const room = form === 'flow' ? { ...panel, height: panel.height - FLOW_LINES_HEIGHT_PX } : panel
      const layout = await layouts.getOrInsertComputed(`${place} ${form} ${labelled} ${revealed}`, () =>
        layoutChartForm(statechart, focus, form, room, labelled, revealed),
      )
      if (!isCurrent) return
      setResult({ statechart, key, form, layout })
      setRefused(undefined)
    }
    layOut().catch((error: unknown) => {
      if (!(error instanceof TooManyArrowsError)) throw error
      if (isCurrent) setRefused({ statechart, key, message: error.message })
    })
    return () => void (isCurrent = false)
  }, [statechart, key])
  if (refused?.statechart === statechart)
    return { chart: undefined, isPending: refused.key !== key, refusal: refused.message }
  const chart = result?.statechart === statechart ? result : undefined
  return { chart, isPending: chart?.key !== key }
}

/** A layout with the marks to draw on it. */
interface MarkedChart {
  readonly layout: StatechartLayout
  readonly overlay: StatechartOverlay | undefined
  /** Only the main flow of an actor has a remark. */
  readonly remark?: string
  readonly legend?: string
  /** Whether the remark is lit, because no step is. */
  readonly isOutside?: boolean
  readonly lastStep?: string | undefined
  readonly followedStates?: readonly string[]
}

function markChart({ form, layout }: Chart, props: StatechartViewProps): MarkedChart {
  const { statechart, overlay, visitedStates = [] } = props
  if (form !== 'flow' || overlay === undefined) return { layout, overlay }
  return markLatestPass(layout, statechart, visitedStates, listActivePaths(overlay), props.latestChange)
}

/** As in `orrery draw`, the text has no marks. An outline gives the same text as the full chart. */
async function drawMermaid(statechart: Statechart, focus: string, form: ChartForm): Promise<string> {
  const options = { focus: focus || undefined, statechart: form !== 'flow', namesAllEvents: true }
  return TEXT_RENDERERS.mermaid(
    await createTextView(statechart, options, isDrawnWhole(statechart) ? Infinity : undefined),
  )
}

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
  readonly heading: ComponentChildren
  readonly tools?: ComponentChildren
  /** A line below the heading, about the component whose work the chart shows. */
  readonly status?: ComponentChildren
  /** A sentence below a main flow. */
  readonly note?: string | undefined
  readonly overlay?: StatechartOverlay
  /** Whether to say what can end the active states. A model has buttons for its events instead. */
  readonly showsExits?: boolean
  /** The actor's recent states, oldest first, from which a main flow shows the latest pass. */
  readonly visitedStates?: readonly string[]
  /** While the actor rests, a main flow shows the pass of this change instead. */
  readonly latestChange?: StatesAroundChange | undefined
  /** Default: the main flow, or else the full chart if it is legible without scrolling, or else the outline. */
  readonly opensAs?: ChartForm
  /** The ids of the transitions whose arrows can be clicked. */
  readonly enabledTransitions?: readonly number[]
  readonly onArrowClick?: (transitions: readonly number[], at: Point) => void
}

/** A statechart that fits its panel, and can be panned, zoomed and opened one compound state at a time. */
export function StatechartView(props: StatechartViewProps) {
  const { statechart, overlay, opensAs, selection, select } = props
  const ancestors = listFocusableStates(statechart).filter(({ path }) => isWithinState(selection.focus ?? '', path))
  const focus = ancestors.at(-1)?.path ?? ''
  const hasFlow = useMemo(() => findMainFlow(statechart, focus) !== undefined, [statechart, focus])
  const [chosen, setChosen] = useState<ChartForm>()
  const wanted = chosen === 'flow' && !hasFlow ? opensAs : (chosen ?? opensAs)
  const showsFlow = hasFlow && (wanted ?? 'flow') === 'flow'
  const zoom = useZoom(`${statechart.id} ${focus} ${wanted}`)
  const { canvas } = zoom
  const { chart, isPending, refusal } = useChart(statechart, focus, wanted, overlay ?? {}, canvas)
  const [showTable, setShowTable] = useState(false)
  const chooseForm = (value: string) => {
    setShowTable(value === 'table')
    if (value !== 'table') setChosen(value as ChartForm)
  }
  const drawn = chart && markChart(chart, props)
  const linkTo = chart?.form === 'flow' ? undefined : () => '#'
  const svg = drawn ? renderStatechartSvg(drawn.layout, { overlay: drawn.overlay, linkTo }) : ''
  const remark = [props.note, drawn?.remark].filter(Boolean).join(' ')
  const caption = showsFlow ? [drawn?.legend, remark].filter(Boolean).join(' ') : ''
  const activeStates = listActivePaths(overlay ?? {}).filter((path) => isWithinState(path, focus))
  useLayoutEffect(() => {
    const find = (selector: string) => canvas.current?.querySelector(selector)
    const showStart = () => {
      const lastStep = drawn?.lastStep === undefined ? undefined : find(`[data-state="${CSS.escape(drawn.lastStep)}"]`)
      const start = find('.active > .box') ?? lastStep ?? find('.dot')
      if (start && canvas.current) scrollToCenter(canvas.current, start)
    }
    showStart()
    // A longer explanation takes room from the chart.
    return observeSize(canvas.current as Element, showStart)
  }, [chart?.layout, String(overlay?.activeStates), drawn?.lastStep])
  const handleClick = (event: MouseEvent) => {
    const state = (event.target as Element).closest('a')?.querySelector('[data-state]')
    if (state) select({ focus: state.getAttribute('data-state') ?? '' })
    const arrow = (event.target as Element).closest('.enabled')
    if (arrow) props.onArrowClick?.(readTransitions(arrow), { x: event.clientX, y: event.clientY })
  }
  return (
    <>
      <div class="subject-bar chart-tools">
        <h3 title={statechart.states[0]?.description}>{props.heading}</h3>
        {props.tools}
        <select
          aria-label="Form of the chart"
          value={showTable ? 'table' : chart?.form}
          onChange={(event) => chooseForm(event.currentTarget.value)}
        >
          {FORMS.filter(({ form }) => form !== 'flow' || hasFlow).map(({ form, label, hint }) => (
            <option key={form} value={form} title={hint}>
              {label}
            </option>
          ))}
          <option value="table">Transitions</option>
        </select>
        <ZoomButtons zoom={zoom} />
      </div>
      {chart && drawn && (
        <SavePicture
          kind="statechart"
          name={statechart.id}
          drawSvg={() => renderStatechartSvg(drawn.layout, { overlay: drawn.overlay }, caption, drawn.layout.title)}
          drawMermaid={() => drawMermaid(statechart, focus, chart.form)}
        />
      )}
      {props.status}
      {focus && <Breadcrumbs ancestors={ancestors} select={select} />}
      {showTable && <TransitionTable statechart={statechart} focus={focus} />}
      <ChartCanvas
        label="Statechart"
        isFlow={chart?.form === 'flow' && !showTable}
        svg={refusal === undefined ? svg : `<p class="empty">${escapeXml(refusal)}</p>`}
        isPending={isPending}
        zoom={zoom}
        onClick={handleClick}
        onDrawn={() => markEnabledArrows(canvas.current, chart?.form === 'flow' ? [] : props.enabledTransitions)}
      />
      {/* These lines come and go, so they are below the chart, which then does not move. */}
      {showsFlow && drawn?.legend && <p class="flow-legend">{drawn.legend}</p>}
      {showsFlow && remark !== '' && <p class={drawn?.isOutside ? 'flow-remark lit' : 'flow-remark'}>{remark}</p>}
      {props.showsExits && (
        <StateExits
          statechart={statechart}
          activeStates={drawn?.followedStates ?? activeStates}
          flow={chart?.form === 'flow' ? chart.layout : undefined}
        />
      )}
    </>
  )
}

const Breadcrumbs = ({ ancestors, select }: Pick<PanelProps, 'select'> & { ancestors: readonly StatechartState[] }) => (
  <nav class="subject-bar" aria-label="Enclosing states">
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
  <div class="scroll transitions">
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
