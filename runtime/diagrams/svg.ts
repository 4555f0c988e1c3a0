/** The SVG document, colours and shapes that all diagrams share. */
import {
  escapeXml,
  FONT_FAMILY,
  FONT_SIZE_PX,
  HEADING_SIZE_PX,
  LINE_HEIGHT_PX,
  measureText,
  type TextStyle,
} from './text.ts'

/** `auto` follows the viewer's `prefers-color-scheme`. */
export type DiagramTheme = 'auto' | 'light' | 'dark'

export interface Point {
  readonly x: number
  readonly y: number
}
export interface Size {
  readonly width: number
  readonly height: number
}
/** A rectangle in px, positioned by its top left corner. */
export interface Box extends Point, Size {}

const LIGHT = {
  paper: '#ffffff',
  ink: '#1c2738',
  muted: '#59677d',
  line: '#6b7a90',
  box: '#eef3fb',
  link: '#2457c5',
  guard: '#7040b0',
  timer: '#08727f',
  accent: '#b45309',
  highlight: '#fde9c4',
  good: '#17753a',
  goodFill: '#e9f7ed',
  bad: '#c22a2a',
  badFill: '#fde7e7',
}
export type DiagramColors = typeof LIGHT
/** Returns the CSS rules that only some diagrams need. */
export type ExtraRules = (colors: DiagramColors) => readonly string[]

const DARK: DiagramColors = {
  paper: '#0f141b',
  ink: '#e4eaf3',
  muted: '#9aa8bc',
  line: '#8391a7',
  box: '#202c3f',
  link: '#8ab4ff',
  guard: '#c9a9f7',
  timer: '#5fd0dd',
  accent: '#f5b04c',
  highlight: '#4d3814',
  good: '#5fd38a',
  goodFill: '#143322',
  bad: '#ff8585',
  badFill: '#3d1a1e',
}

/** Colours are written out because slide and image tools often do not support CSS variables. */
const formatColorRules = (scope: string, colors: DiagramColors, listExtraRules: ExtraRules): string =>
  [
    `text{fill:${colors.ink}}`,
    `.muted{fill:${colors.muted}}`,
    `.accent{fill:${colors.accent}}`,
    `.problem{fill:${colors.bad}}`,
    `.guard{fill:${colors.guard};font-style:italic}`,
    `.timer{fill:${colors.timer};font-weight:700}`,
    '.faint>path{opacity:.4}',
    '.faint>text{opacity:.85}',
    `.paper{fill:${colors.paper}}`,
    `.box{fill:${colors.box};stroke:${colors.line}}`,
    `.group{fill:${colors.paper};stroke:${colors.line}}`,
    `.line{fill:none;stroke:${colors.line}}`,
    `.head{fill:${colors.line}}`,
    `.dot{fill:${colors.ink}}`,
    `.collapsed .heading{fill:${colors.link}}`,
    `.active>.box{fill:${colors.highlight};stroke:${colors.accent};stroke-width:2.5}`,
    `.active>.group{stroke:${colors.accent};stroke-width:2}`,
    `.taken>.line{stroke:${colors.accent};stroke-width:2.5}`,
    `.taken>.head{fill:${colors.accent}}`,
    ...listExtraRules(colors),
  ]
    .map((rule) => `${scope} ${rule}`)
    .join('')

/** Wraps SVG elements in a standalone document. Its styles are scoped, so it can also be inlined in HTML. */
export function renderSvgDocument(
  title: string,
  size: Size,
  elements: readonly string[],
  theme: DiagramTheme = 'auto',
  listExtraRules: ExtraRules = () => [],
): string {
  const scope = `.orrery-${theme}`
  const [width, height] = [Math.ceil(size.width), Math.ceil(size.height)]
  const style = [
    `${scope} .heading{font-size:${HEADING_SIZE_PX}px;font-weight:700}${scope} .dashed{stroke-dasharray:5 4}`,
    formatColorRules(scope, theme === 'dark' ? DARK : LIGHT, listExtraRules),
    theme === 'auto' ? `@media(prefers-color-scheme:dark){${formatColorRules(scope, DARK, listExtraRules)}}` : '',
  ]
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" class="orrery-${theme}" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="${FONT_FAMILY}" font-size="${FONT_SIZE_PX}" aria-label="${escapeXml(title)}">`,
    `<style>${style.join('')}</style>`,
    renderRect({ x: 0, y: 0, width, height }, 'paper', 0),
    ...elements,
    '</svg>\n',
  ].join('\n')
}

/** Reads the size of a document from {@link renderSvgDocument}. An empty text has the size 0. */
export function readSvgSize(svg: string): Size {
  const [, width = 0, height = 0] = /viewBox="0 0 (\d+) (\d+)"/.exec(svg) ?? []
  return { width: Number(width), height: Number(height) }
}

/** Rounds a coordinate to a tenth of a pixel. */
export const round = (value: number): number => Math.round(value * 10) / 10
const formatPoint = ({ x, y }: Point): string => `${round(x)} ${round(y)}`

export const renderRect = ({ x, y, width, height }: Box, className: string, radiusPx = 8): string =>
  `<rect class="${className}" x="${round(x)}" y="${round(y)}" width="${round(width)}" height="${round(height)}" rx="${radiusPx}"/>`

/**
 * Renders lines of text downwards from `top`, which is their left edge or their centre depending on `anchor`.
 * Each line is fitted to its measured width, so a fallback font cannot make labels overlap.
 */
export function renderText(
  lines: readonly string[],
  top: Point,
  className = '',
  anchor: 'start' | 'middle' = 'start',
  style: TextStyle = className === 'heading' || className === 'name' ? className : 'body',
): string {
  const attributes = `${className && ` class="${className}"`}${anchor === 'middle' ? ' text-anchor="middle"' : ''}`
  return lines
    .map(
      (line, i) =>
        `<text${attributes} x="${round(top.x)}" y="${round(top.y + FONT_SIZE_PX + i * LINE_HEIGHT_PX)}" textLength="${measureText(line, style)}" lengthAdjust="spacingAndGlyphs">${escapeXml(line)}</text>`,
    )
    .join('')
}

const CORNER_RADIUS_PX = 6
const ARROWHEAD_PX = 8

/** Renders a polyline with rounded corners and an arrowhead at its last point. */
export function renderArrow(points: readonly Point[], className = 'line'): string {
  const [beforeTip, tip] = points.slice(-2)
  if (beforeTip === undefined || tip === undefined) return ''
  const path = points.map((point, i) => {
    const [previous, next] = [points[i - 1], points[i + 1]]
    if (previous === undefined) return `M${formatPoint(point)}`
    if (next === undefined) return `L${formatPoint(point)}`
    const radius = Math.min(CORNER_RADIUS_PX, distance(point, previous) / 2, distance(point, next) / 2)
    return `L${formatPoint(moveTowards(point, previous, radius))}Q${formatPoint(point)} ${formatPoint(moveTowards(point, next, radius))}`
  })
  const base = moveTowards(tip, beforeTip, ARROWHEAD_PX)
  const corners = [0.45, -0.45].map((side) => ({
    x: base.x + (tip.y - base.y) * side,
    y: base.y - (tip.x - base.x) * side,
  }))
  return `<path class="${className}" d="${path.join('')}"/><path class="head" d="M${[tip, ...corners].map(formatPoint).join('L')}Z"/>`
}

const distance = (a: Point, b: Point): number => Math.sqrt((a.x - b.x) ** 2 + (a.y - b.y) ** 2)

function moveTowards(from: Point, to: Point, lengthPx: number): Point {
  const fraction = lengthPx / (distance(from, to) || 1)
  return { x: from.x + (to.x - from.x) * fraction, y: from.y + (to.y - from.y) * fraction }
}
