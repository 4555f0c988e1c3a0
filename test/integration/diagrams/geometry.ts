import type { StatechartLayout } from '#runtime/diagrams/statechart/layout'
import type { Box } from '#runtime/diagrams/svg'
import { FONT_SIZE_PX } from '#runtime/diagrams/text'

/** Touching is not overlapping; half a pixel absorbs rounding. */
const overlaps = (a: Box, b: Box): boolean =>
  Math.min(a.x + a.width - b.x, b.x + b.width - a.x, a.y + a.height - b.y, b.y + b.height - a.y) > 0.5
const contains = (outer: Box, inner: Box): boolean =>
  inner.x >= outer.x &&
  inner.y >= outer.y &&
  inner.x + inner.width <= outer.x + outer.width &&
  inner.y + inner.height <= outer.y + outer.height

/** Lists everything that would make a view wrong or illegible on a 1,440 px screen. */
export function findGeometryDefects({ title, width, height, nodes, edges }: StatechartLayout): string[] {
  const defects: string[] = []
  const findNode = (id: string | undefined) => nodes.find((node) => node.id === id)
  const isInside = (id: string | undefined, ancestor: string): boolean =>
    id !== undefined && (id === ancestor || isInside(findNode(id)?.parent, ancestor))
  const canvas = { x: 0, y: 0, width, height }
  if ((FONT_SIZE_PX * 1_440) / width < 11) defects.push(`text is below 11 px at a width of ${width} px`)
  for (const node of nodes) {
    if (!contains(findNode(node.parent) ?? canvas, node)) defects.push(`${node.id} is outside its parent`)
    if (node.title !== '' && !contains(node, node.titleBox)) defects.push(`the title of ${node.id} overflows`)
    for (const other of nodes)
      if (node.id < other.id && node.parent === other.parent && overlaps(node, other))
        defects.push(`${node.id} overlaps ${other.id}`)
  }
  for (const edge of edges) {
    const { source, target, points, labelBox } = edge
    const report = (defect: string) => defects.push(`${source} → ${target} ${defect}`)
    const segments = points.slice(1).map(({ x, y }, i) => {
      const from = points[i] ?? { x, y }
      return {
        x: Math.min(x, from.x),
        y: Math.min(y, from.y),
        width: Math.abs(x - from.x),
        height: Math.abs(y - from.y),
      }
    })
    for (const [point, node] of [
      [points[0], findNode(source)],
      [points.at(-1), findNode(target)],
    ] as const)
      if (!point || !node || !overlaps(node, { x: point.x - 2, y: point.y - 2, width: 4, height: 4 }))
        report('is detached')
    const initial = source.startsWith('initial:') ? findNode(target) : undefined
    const isBefore = (node: Box): boolean => initial !== undefined && node.y + node.height < initial.y
    const isHorizontal = points[0]?.y === points[1]?.y
    if (
      !isHorizontal &&
      nodes.some((node) => node.state && node.parent === initial?.parent && node.kind !== 'reference' && isBefore(node))
    )
      report('does not start at the top')
    if (labelBox && !contains(canvas, labelBox)) report('has a clipped label')
    for (const node of nodes) {
      const isRelated = node.kind === 'group' && (isInside(source, node.id) || isInside(target, node.id))
      const obstacle = isRelated ? node.titleBox : node
      if (segments.some((segment) => overlaps(segment, obstacle)))
        report(`crosses ${isRelated ? 'the title of ' : ''}${node.id}`)
      if (labelBox && overlaps(labelBox, obstacle)) report(`has its label on ${node.id}`)
    }
    for (const other of edges) {
      const box = other === edge ? undefined : other.labelBox
      if (box && [...segments, ...(labelBox ? [labelBox] : [])].some((part) => overlaps(part, box)))
        report('overlaps another label')
    }
  }
  return defects.map((defect) => `${title}: ${defect}`)
}
