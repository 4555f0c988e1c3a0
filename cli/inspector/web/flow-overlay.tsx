/** Draws the arrows of a change or message over the map, between the elements with `data-place` attributes. */

import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { Flow, FlowLeg, Place } from '#inspection/pictures/flows'
import { type Box, type Point, renderArrow } from '#runtime/diagrams/svg'
import { ArrowRouter, getCentre, listCorners } from './arrow-router.ts'
import { Words } from './words.tsx'

const ARROW_OBSTACLE_SELECTOR = '.chip, .pod, .tile, .more, h2 > *, h3 > *, .host > p > *'

interface Drawing {
  readonly flow: Flow
  readonly arrows: readonly { readonly leg: FlowLeg; readonly points: readonly Point[] }[]
  /** The position of each label, in the order of the label elements. Its animation begins at `start`. */
  readonly labels: readonly ({ readonly box: Box; readonly start: Point } | undefined)[]
}

/** Lists the arrows that show a label. Of several with the same label, only the first does. */
const listLabelledLegs = ({ legs }: Flow): FlowLeg[] =>
  legs.filter((leg) => leg.label && legs.find(({ label }) => label === leg.label) === leg)

function draw(map: HTMLElement, flow: Flow): Drawing {
  const frame = map.getBoundingClientRect()
  const measure = (element: Element): Box => {
    const { x, y, width, height } = element.getBoundingClientRect()
    return { x: x - frame.x, y: y - frame.y, width, height }
  }
  const listVisible = (selector: string) => [...map.querySelectorAll(selector)].filter((item) => item.checkVisibility())
  const locate = ({ id, host }: Place): Box | undefined =>
    [id, `host/${host}`].flatMap((place) => listVisible(`[data-place="${CSS.escape(place)}"]`)).map(measure)[0]
  const router = new ArrowRouter(frame, listVisible(ARROW_OBSTACLE_SELECTOR).map(measure))
  const arrows: Drawing['arrows'][number][] = []
  // Requests are routed before watch events, so that they get the most direct arrows.
  for (const leg of flow.legs.toSorted((a, b) => Number(a.kind === 'watch') - Number(b.kind === 'watch'))) {
    const siblings = arrows.filter((other) => other.leg.from.id === leg.from.id && other.leg.kind === leg.kind)
    const [from, to] = [locate(leg.from), locate(leg.to)]
    const points =
      from && to
        ? router.route(
            from,
            to,
            siblings.flatMap((sibling) => sibling.points),
          )
        : []
    router.reserve(points)
    if (points.length > 1) arrows.push({ leg, points })
  }
  const card = map.querySelector('h3 > .origin')?.closest('.host')
  const origin = card ? measure(card) : flow.origin && locate(flow.origin)
  const acting = listVisible('[data-place]:is(.origin, .reached), .failure-badge').map(measure)
  const elements = map.querySelectorAll<HTMLElement>('.flow-label')
  const labels = [flow.mainLeg, ...listLabelledLegs(flow)].map((leg, i) => {
    const route = arrows.find((arrow) => arrow.leg === leg)?.points
    // Later labels go on the second half of their arrow, because the first half may overlap other arrows.
    const anchors = route?.slice(i === 0 ? 0 : route.length / 2) ?? (i === 0 && origin ? listEdgeCentres(origin) : [])
    if (anchors[0] === undefined) return undefined
    const { offsetWidth: width = 0, offsetHeight: height = 0 } = elements[i] ?? {}
    return { box: router.placeLabel({ width, height }, anchors, acting), start: anchors[0] }
  })
  return { flow, arrows, labels }
}

function listEdgeCentres(box: Box): Point[] {
  const { x, y } = getCentre(box)
  return [
    { x, y: box.y + box.height },
    { x, y: box.y },
    { x: box.x, y },
    { x: box.x + box.width, y },
  ]
}

/** Scrolls as little as possible to show the whole flow or, if it is too tall, its start. */
function scrollToFlow(viewport: Element, { arrows, labels }: Drawing): void {
  const ys = [...arrows.flatMap(({ points }) => points), ...labels.flatMap((label) => label?.box ?? [])].map(
    ({ y }) => y,
  )
  if (ys.length === 0) return
  const marginPx = 44
  const lowest = Math.max(...ys) + marginPx - viewport.clientHeight
  viewport.scrollTop = Math.min(Math.max(viewport.scrollTop, lowest), Math.min(...ys) - marginPx)
}

export function FlowOverlay({ flow }: { flow: Flow }) {
  const overlay = useRef<HTMLDivElement>(null)
  const [latest, setDrawing] = useState<Drawing>()
  useLayoutEffect(() => {
    const map = overlay.current?.parentElement as HTMLElement
    const viewport = map.parentElement as Element
    let revealedHeightPx: number | undefined
    // An observer also reports the first size, once the layout is done.
    const observer = new ResizeObserver(() => {
      const drawing = draw(map, flow)
      setDrawing(drawing)
      // The application above takes its room only after an asynchronous layout.
      if (revealedHeightPx !== viewport.clientHeight) scrollToFlow(viewport, drawing)
      revealedHeightPx = viewport.clientHeight
    })
    for (const element of [viewport, map, ...map.querySelectorAll(':scope > .group, .chips')]) observer.observe(element)
    return () => observer.disconnect()
  }, [flow])
  const drawing = latest?.flow === flow ? latest : undefined
  const getLabelStyle = (index: number, phase = 0) => {
    const { box, start } = drawing?.labels[index] ?? {}
    if (box === undefined || start === undefined) return { visibility: 'hidden', animation: 'none' }
    const { x, y } = getCentre(box)
    return { left: `${box.x}px`, top: `${box.y}px`, '--phase': phase, '--from': `${start.x - x}px ${start.y - y}px` }
  }
  const phases = Math.max(2, ...flow.legs.map(({ phase }) => phase)) + 1
  return (
    <div ref={overlay} class={flow.isFailure ? 'flow failed' : 'flow'} style={{ '--phases': phases }}>
      <svg aria-hidden="true">
        {drawing?.arrows.map(({ leg, points }) => (
          <g class={`leg ${leg.kind}`} data-leg={`${leg.from.id} ${leg.to.id}`} style={{ '--phase': leg.phase }}>
            <g dangerouslySetInnerHTML={{ __html: renderArrow(listCorners(points)) }} />
            <circle
              r="6"
              style={{
                offsetPath: `path('M${listCorners(points)
                  .map(({ x, y }) => `${x} ${y}`)
                  .join('L')}')`,
              }}
            />
          </g>
        ))}
      </svg>
      <div class="flow-label main" style={getLabelStyle(0, flow.mainLeg?.phase)}>
        <b>
          <Words text={flow.label} />
        </b>{' '}
        {flow.sublabel && (
          <span>
            <Words text={flow.sublabel} />
          </span>
        )}
      </div>
      {listLabelledLegs(flow).map(({ kind, label, phase }, i) => (
        <div class={`flow-label ${kind}`} style={getLabelStyle(i + 1, phase)}>
          <Words text={label ?? ''} />
        </div>
      ))}
    </div>
  )
}
