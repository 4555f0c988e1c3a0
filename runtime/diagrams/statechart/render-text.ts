/** Renders a statechart view in the languages of other diagram tools. */
import { escapeDot, escapeMermaid, escapePlantUml } from '../escape.ts'
import { isTransientNode, type StatechartView, type StatechartViewEdge, type StatechartViewNode } from './view.ts'

const indent = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`)
const getAlias = (view: StatechartView, id: string): string => `s${view.nodes.findIndex((node) => node.id === id)}`
const listChildren = (view: StatechartView, id: string | undefined) => view.nodes.filter(({ parent }) => parent === id)
const isParallel = (node: StatechartViewNode | undefined): boolean => node?.state?.type === 'parallel'

function listAncestry(view: StatechartView, id: string | undefined): StatechartViewNode[] {
  const node = view.nodes.find((candidate) => candidate.id === id)
  return node === undefined ? [] : [...listAncestry(view, node.parent), node]
}

/** Names the last node of an ancestry. If the first node contains another with that title, the name is a path. */
function formatInnerEnd(view: StatechartView, [outer, ...inner]: readonly StatechartViewNode[]): string {
  const end = (inner.at(-1) ?? outer) as StatechartViewNode
  const hasNamesake = view.nodes.some(
    (node) =>
      node !== end && node.title === end.title && listAncestry(view, node.parent).some((each) => each === outer),
  )
  return hasNamesake && end.kind !== 'reference' ? inner.map(({ title }) => title).join('.') : end.title
}

/**
 * Mermaid and PlantUML cannot draw every arrow that crosses the border of a composite state. Such an arrow connects
 * the siblings that contain its ends, and its label names the real ends. Both languages allow only regions in a
 * parallel state, so that state also stands in for its pseudostates, such as history.
 */
function liftEdge(view: StatechartView, { source, target, labels }: StatechartViewEdge) {
  const [sources, targets] = [listAncestry(view, source), listAncestry(view, target)]
  let level = sources.findIndex((node, i) => node !== targets[i] || node.id === source)
  while (isParallel(sources[level - 1])) level--
  const [from, to] = [sources[level], targets[level]] as [StatechartViewNode, StatechartViewNode]
  const ends = [
    from.id !== source && `(from ${formatInnerEnd(view, sources.slice(level))})`,
    to.id !== target &&
      `(${targets.at(-1)?.kind === 'reference' ? '' : 'to '}${formatInnerEnd(view, targets.slice(level))})`,
  ]
  return splitLabels(labels, from === to).map((label) => ({
    from,
    to,
    label: [label, ...ends].filter(Boolean).join(' '),
  }))
}

/**
 * In `a | b [guard]`, the guard seems to apply to both events, so each guarded transition gets its own arrow. Mermaid
 * draws only one loop per state, on which the guarded transitions come first instead.
 */
function splitLabels(labels: readonly string[], isLoop: boolean): string[] {
  const guarded = labels.filter((label) => label.includes('['))
  const unguarded = labels.filter((label) => !guarded.includes(label))
  if (isLoop || guarded.length === 0) return [[...guarded, ...unguarded].join(' | ')]
  return [...guarded, unguarded.join(' | ')].filter(Boolean)
}

/** These languages draw no faint arrows, and have room for only one line in the title of a group. */
const listNotes = ({ nodes, notes }: StatechartView): string[] => [
  ...notes.filter(({ explainsFaintArrows }) => !explainsFaintArrows).map(({ text }) => text),
  ...nodes
    .filter(({ kind, body }) => kind === 'group' && body.length > 0)
    .map(({ title, state, body }) => `Handled in ${state?.name ?? title} without a state change: ${body.join('; ')}`),
]

/** The syntax that Mermaid and PlantUML have in common. */
function renderStateDiagram(view: StatechartView, escape: (text: string) => string, lineBreak: string): string[] {
  const edges = view.edges.flatMap((edge) => liftEdge(view, edge))
  const renderNode = (node: StatechartViewNode): string[] => {
    const alias = getAlias(view, node.id)
    const name = isTransientNode(node) ? `<i>${escape(node.title)}</i>` : escape(node.title)
    // Without emphasis, a heading and the lines below it read as one sentence.
    const body = node.kind === 'group' ? [] : node.body
    const title = body.length > 0 ? `<b>${name}</b>` : name
    const declaration = `state "${[title, ...body.map((line) => escape(line))].join(lineBreak)}" as ${alias}`
    if (node.kind === 'group') return [`${declaration} {`, ...indent(renderLevel(node)), '}']
    return node.kind === 'final' ? [declaration, `${alias} --> [*]`] : [declaration]
  }
  const renderLevel = (parent: StatechartViewNode | undefined): string[] => [
    ...listChildren(view, parent?.id)
      .filter(({ kind, isRegion }) => (isParallel(parent) ? isRegion : kind !== 'initial'))
      .flatMap((node, i) => [...(node.isRegion && i > 0 ? ['--'] : []), ...renderNode(node)]),
    ...edges
      .filter(({ from }) => from.parent === parent?.id)
      .map(
        ({ from, to, label }) =>
          `${from.kind === 'initial' ? '[*]' : getAlias(view, from.id)} --> ${getAlias(view, to.id)}${label && ` : ${escape(label)}`}`,
      ),
  ]
  const notes = listNotes(view).map((note) => escape(note))
  return [...renderLevel(undefined), ...(notes.length === 0 ? [] : ['note right of s0', ...indent(notes), 'end note'])]
}

/** Mermaid puts the branches of a state side by side, and then shrinks all text until the diagram fits the page. */
const MERMAID_NARROW_SPACING = '%%{init: {"state": {"nodeSpacing": 15}}}%%'
const MAX_SPACIOUS_BRANCHES = 4

const hasWideBranch = ({ nodes, edges }: StatechartView): boolean =>
  nodes.some(({ id }) => edges.filter(({ source }) => source === id).length > MAX_SPACIOUS_BRANCHES)

function renderStatechartMermaid(view: StatechartView): string {
  const direction = view.isSlide ? ['direction LR'] : []
  const spacing = hasWideBranch(view) ? [MERMAID_NARROW_SPACING] : []
  const lines = [...spacing, ...direction, ...renderStateDiagram(view, escapeMermaid, '<br>')]
  return ['stateDiagram-v2', ...indent(lines), ''].join('\n')
}

function renderStatechartPlantUml(view: StatechartView): string {
  const header = ['@startuml', 'hide empty description', ...(view.isSlide ? ['left to right direction'] : [])]
  return [...header, ...renderStateDiagram(view, escapePlantUml, '\\n'), '@enduml', ''].join('\n')
}

const DOT_SHAPES: Partial<Record<StatechartViewNode['kind'], string>> = {
  initial: ' shape=point width=0.15',
  final: ' peripheries=2',
  history: ' shape=circle',
  any: ' style="rounded,dashed"',
  reference: ' style="rounded,dashed"',
}

function renderStatechartDot(view: StatechartView): string {
  const quote = (lines: readonly string[]) => `"${lines.map(escapeDot).join('\\n')}"`
  const renderNode = (node: StatechartViewNode): string[] => {
    const { id, kind, title, body, isRegion } = node
    const font = isTransientNode(node) ? ' fontname="Helvetica-Oblique"' : ''
    const alias = getAlias(view, id)
    if (kind !== 'group') return [`${alias} [label=${quote([title, ...body])}${DOT_SHAPES[kind] ?? ''}${font}]`]
    // Graphviz connects only nodes, so each cluster has an invisible one for its own edges.
    const header = [
      `label=${quote([title])} style="rounded${isRegion ? ',dashed' : ''}"${font}`,
      `${alias} [shape=point style=invis]`,
    ]
    return [`subgraph cluster_${alias} {`, ...indent([...header, ...listChildren(view, id).flatMap(renderNode)]), '}']
  }
  const clip = (attribute: string, id: string) =>
    listChildren(view, id).length > 0 ? ` ${attribute}=cluster_${getAlias(view, id)}` : ''
  const body = [
    `graph [compound=true newrank=true fontname=Helvetica label=${quote(listNotes(view))}]`,
    ...(view.isSlide ? ['rankdir=LR'] : []),
    'node [shape=box style=rounded fontname=Helvetica]',
    'edge [fontname=Helvetica fontsize=11]',
    ...listChildren(view, undefined).flatMap(renderNode),
    ...view.edges.map(
      ({ source, target, labels }) =>
        `${getAlias(view, source)} -> ${getAlias(view, target)} [label=${quote(labels)}${clip('ltail', source)}${clip('lhead', target)}]`,
    ),
  ]
  return [`digraph ${quote([view.title])} {`, ...indent(body), '}', ''].join('\n')
}

export const TEXT_RENDERERS = {
  mermaid: renderStatechartMermaid,
  dot: renderStatechartDot,
  plantuml: renderStatechartPlantUml,
}
