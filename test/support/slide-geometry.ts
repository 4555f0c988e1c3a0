/**
 * Measures the text of a slide from its SVG. Each line has a `textLength`, so its width is the same in every browser
 * and font. slideshow.test.ts compares these boxes with those of Chromium.
 */
import { type Box, type Point, readSvgSize } from '#runtime/diagrams/svg'

/** The ascent and descent of DejaVu Sans, in em. Helvetica, Arial and Liberation Sans are lower. */
const [ASCENT, DESCENT] = [0.93, 0.24]
const TAG = /<(g|\/g|text|rect)\b([^>]*)>([^<]*)/g

interface Shape extends Box {
  /** Undefined for a rectangle. */
  readonly text?: string
  readonly fontPx?: number
}

/** Lists the lines of text and the filled rectangles, in the order in which they are painted. */
export function listShapes(svg: string): Shape[] {
  const transforms = [[0, 0, 1]]
  const shapes: Shape[] = []
  // The heading of a narrow lane reads upwards. Its group has only text, which is turned around this centre.
  let centre: Point | undefined
  for (const [, tag, attributes = '', text = ''] of svg.matchAll(TAG)) {
    const get = (name: string) => new RegExp(` ${name}="([^"]*)"`).exec(attributes)?.[1] ?? ''
    const [left = 0, top = 0, scale = 1] = transforms.at(-1) ?? []
    const [x, y] = [left + scale * Number(get('x')), top + scale * Number(get('y'))]
    if (tag === '/g') {
      if (centre === undefined) transforms.pop()
      centre = undefined
    } else if (get('transform').startsWith('rotate(-90 ')) {
      const [, centreX = 0, centreY = 0] = (get('transform').match(/[\d.]+/g) ?? []).map(Number)
      centre = { x: left + scale * centreX, y: top + scale * centreY }
    } else if (tag === 'g') {
      const [dx = 0, dy = 0, factor = 1] = (get('transform').match(/-?[\d.]+/g) ?? []).map(Number)
      transforms.push([left + scale * dx, top + scale * dy, scale * factor])
    } else if (tag === 'text' && text !== '') {
      const fontPx = scale * (get('class') === 'heading' ? 14 : 12)
      const width = scale * Number(get('textLength'))
      const start = get('text-anchor') === 'middle' ? x - width / 2 : x
      const box = { x: start, y: y - ASCENT * fontPx, width, height: (ASCENT + DESCENT) * fontPx }
      shapes.push({ text, fontPx, ...(centre === undefined ? box : turnLeft(box, centre)) })
    } else if (tag === 'rect' && !/line|tint/.test(get('class')) && get('opacity') === '')
      shapes.push({ x, y, width: scale * Number(get('width')), height: scale * Number(get('height')) })
  }
  return shapes
}

const turnLeft = ({ x, y, width, height }: Box, centre: Point): Box => ({
  x: centre.x + (y - centre.y),
  y: centre.y - (x + width - centre.x),
  width: height,
  height: width,
})

/** A pixel absorbs rounding. */
const overlaps = (a: Box, b: Box): boolean =>
  Math.min(a.x + a.width - b.x, b.x + b.width - a.x, a.y + a.height - b.y, b.y + b.height - a.y) > 1
const isWithinWidth = (inner: Box, outer: Box): boolean =>
  inner.x >= outer.x - 1 && inner.x + inner.width <= outer.x + outer.width + 1

/** Returns the size of the smallest text in points, if the picture is printed 170 mm wide. */
export function getPrintedTextPt(svg: string): number {
  const sizesPx = [...svg.matchAll(/font-size[:=]"?([\d.]+)/g)].map(([, size]) => Number(size))
  return (Math.min(...sizesPx) * (170 / 25.4) * 72) / readSvgSize(svg).width
}

export function findSlideDefects(svg: string): string[] {
  const shapes = listShapes(svg)
  const defects = /^<svg[^>]* width="1280" height="720" viewBox="0 0 1280 720"/.test(svg) ? [] : ['wrong size']
  if (shapes.filter(({ text }) => text !== undefined).length < 2) defects.push('nothing but a title')
  for (const { text, fontPx } of shapes)
    if (text !== undefined && !(Number(fontPx) >= 14)) defects.push(`"${text}" is below 14 px`)
  return [...defects, ...findTextDefects(svg)]
}

/** Finds the text of any picture that is clipped, covered or outside its box. */
export function findTextDefects(svg: string): string[] {
  const shapes = listShapes(svg)
  const page = { x: 0, y: 0, ...readSvgSize(svg) }
  const defects: string[] = []
  for (const [i, shape] of shapes.entries()) {
    if (shape.text === undefined) continue
    const report = (defect: string) => defects.push(`"${shape.text}" ${defect}`)
    if (!isWithinWidth(shape, page) || shape.y < 0 || shape.y + shape.height > page.height) report('is clipped')
    const background = shapes.slice(0, i).findLast((other) => other.text === undefined && overlaps(shape, other))
    if (background !== undefined && !isWithinWidth(shape, background)) report('overflows its box')
    for (const other of shapes.slice(i + 1))
      if (overlaps(shape, other)) report(other.text === undefined ? 'is covered' : `overlaps "${other.text}"`)
  }
  return defects
}
