/** Renders the frames, boxes and arrows of an architecture as a Mermaid flowchart. */
import { escapeMermaid } from '../escape.ts'
import type { StatechartView, StatechartViewEdge, StatechartViewNode } from './view.ts'

const quote = (lines: readonly string[]): string => `"${lines.map((line) => escapeMermaid(line)).join('<br>')}"`
const indent = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`)

export function renderArchitectureMermaid({ nodes, edges, notes }: StatechartView): string {
  const aliases = new Map(nodes.map(({ id }, i) => [id, `n${i}`]))
  const renderLevel = (id: string | undefined): string[] =>
    nodes.filter(({ parent }) => parent === id).flatMap(renderNode)
  const renderNode = ({ id, kind, title, body }: StatechartViewNode): string[] => {
    const label = quote([title, ...body])
    if (kind !== 'group') return [`${aliases.get(id)}(${label})`]
    return [`subgraph ${aliases.get(id)}[${label}]`, ...indent(renderLevel(id)), 'end']
  }
  const renderEdge = ({ source, target, labels }: StatechartViewEdge): string => {
    const label = labels.some(Boolean) ? `|${quote(labels)}|` : ''
    return `${aliases.get(source)} -->${label} ${aliases.get(target)}`
  }
  const captions = notes.flatMap(({ text }, i) => [
    `note${i}[${quote([text])}]`,
    `style note${i} fill:none,stroke:none`,
  ])
  // A page limits only the width, and the many clients of the API server share one rank.
  return ['flowchart LR', ...indent([...renderLevel(undefined), ...edges.map(renderEdge), ...captions]), ''].join('\n')
}
