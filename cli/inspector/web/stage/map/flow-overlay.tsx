/** Draws the arrows of a change or message over the map, between the elements with `data-place` attributes. */

import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type Box, type Point, renderArrow } from '#runtime/diagrams/svg'
import type { Flow, FlowLeg, Place } from '#runtime/inspection/pictures/flows'
import { observeSize } from '../../frame.tsx'
import { ArrowRouter, listCorners } from './arrow-router.ts'

const BOX_SELECTOR = ':is(.chip, .pod, .host-name, .failure-badge, .unscheduled):not(.absent)'

interface Arrow {
  readonly leg: FlowLeg
  readonly points: readonly Point[]
}

/** Returns the rectangle of each visible line of text. */
function listTextRects(map: HTMLElement): DOMRect[] {
  const rects: DOMRect[] = []
  const range = document.createRange()
  const walker = document.createTreeWalker(map, NodeFilter.SHOW_TEXT)
  for (let node = walker.nextNode(); node !== null; node = walker.nextNode()) {
    const parent = node.parentElement
    if (parent === null || !node.textContent?.trim() || parent.closest('.absent')) continue
    range.selectNode(node)
    // The rectangle of a text with an ellipsis includes the part that is cut off.
    const outer = parent.getBoundingClientRect()
    for (const { left, right, y, height } of range.getClientRects()) {
      const x = Math.max(left, outer.left)
      rects.push(new DOMRect(x, y, Math.min(right, outer.right) - x, height))
    }
  }
  return rects
}

function routeArrows(map: HTMLElement, flow: Flow): Arrow[] {
  if (flow.legs.length === 0) return []
  const frame = map.getBoundingClientRect()
  const toBox = ({ x, y, width, height }: DOMRect): Box => ({ x: x - frame.x, y: y - frame.y, width, height })
  const measure = (element: Element): Box => toBox(element.getBoundingClientRect())
  const findVisible = (place: string) => map.querySelector(`[data-place="${CSS.escape(place)}"]:not(.absent)`)
  const locate = ({ id, host }: Place): Box | undefined => {
    const element = findVisible(id) ?? findVisible(`host/${host}`)
    return element ? measure(element) : undefined
  }
  const boxes = [...map.querySelectorAll(BOX_SELECTOR)].map(measure)
  const router = new ArrowRouter(frame, boxes, listTextRects(map).map(toBox))
  const arrows: Arrow[] = []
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
  return arrows
}

/** @param step The cursor, with which the pods of a row may change places. */
export function FlowOverlay({ flow, step }: { flow: Flow; step: number }) {
  const overlay = useRef<SVGSVGElement>(null)
  const [arrows, setArrows] = useState<readonly Arrow[]>([])
  useLayoutEffect(() => {
    const map = overlay.current?.parentElement as HTMLElement
    return observeSize(map, () => setArrows(routeArrows(map, flow)))
  }, [flow, step])
  const phases = Math.max(2, ...flow.legs.map(({ phase }) => phase)) + 1
  return (
    <svg
      ref={overlay}
      class={flow.isFailure ? 'flow failed' : 'flow'}
      style={{ '--phases': phases }}
      aria-hidden="true"
    >
      {arrows.map(({ leg, points }) => {
        const corners = listCorners(points)
        const path = corners.map(({ x, y }) => `${x} ${y}`).join('L')
        return (
          <g class={`leg ${leg.kind}`} data-leg={`${leg.from.id} ${leg.to.id}`} style={{ '--phase': leg.phase }}>
            <g dangerouslySetInnerHTML={{ __html: renderArrow(corners) }} />
            <circle r="4" style={{ offsetPath: `path('M${path}')` }} />
          </g>
        )
      })}
    </svg>
  )
}
