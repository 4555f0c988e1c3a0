/**
 * Generates the figures and tables of docs/reference/scheduling.md by running the scheduler on docs/examples/decision.
 * A test compares them with the stored files, which `npm run update` rewrites.
 */
import { readFileSync } from 'node:fs'
import { compareStrings } from '#base/collections/compare'
import { explainSchedulingFromFiles } from '#cli/commands/schedule'
import type { NodeFitExplanation, SchedulingExplanation } from '#machines/control-plane/kube-scheduler/explain'

const EXAMPLE_FOLDER = 'docs/examples/decision'
const PAGE_PATH = 'docs/reference/scheduling.md'

/** Returns the path and content of each figure and of the updated page. */
export function renderSchedulingGuideFiles(): [name: string, text: string][] {
  const [placed, urgent] = explainSchedulingFromFiles(
    `${EXAMPLE_FOLDER}/cluster.yaml`,
    `${EXAMPLE_FOLDER}/pods.yaml`,
  ) as [SchedulingExplanation, SchedulingExplanation]
  const sections = {
    filters: renderFilterTable(placed),
    scores: renderScoreTable(placed),
    victims: renderVictimTable(urgent),
  }
  return [
    ['docs/guides/pictures/decision-filters.svg', renderFilterSvg(placed)],
    ['docs/guides/pictures/decision-scores.svg', renderScoreSvg(placed)],
    ['docs/guides/pictures/decision-victims.svg', renderVictimSvg(urgent)],
    [PAGE_PATH, replaceGeneratedSections(readFileSync(PAGE_PATH, 'utf8'), sections)],
  ]
}

/** Replaces the text between `<!-- name -->` and `<!-- end -->` for each section. */
function replaceGeneratedSections(page: string, sections: Readonly<Record<string, string>>): string {
  let text = page
  for (const [name, section] of Object.entries(sections)) {
    const [from, to] = [`<!-- ${name} -->`, '<!-- end -->']
    const start = text.indexOf(from) + from.length
    text = `${text.slice(0, start)}\n${section}\n${text.slice(text.indexOf(to, start))}`
  }
  return text
}

const sortNodesByName = ({ nodes }: SchedulingExplanation): readonly NodeFitExplanation[] =>
  [...nodes].sort((a, b) => compareStrings(a.node, b.node))
const listRejectionReasons = ({ filter }: NodeFitExplanation): readonly string[] =>
  Object.entries(filter).flatMap(([plugin, result]) =>
    result === 'passed' ? [] : [`${plugin}: ${result.reasons.join(', ')}`],
  )

function renderFilterTable(explanation: SchedulingExplanation): string {
  const rows = sortNodesByName(explanation).map(
    (node) => `| ${node.node} | ${node.fits ? 'fits' : listRejectionReasons(node).join('; ')} |`,
  )
  return ['| node | result |', '|---|---|', ...rows].join('\n')
}

function renderScoreTable(explanation: SchedulingExplanation): string {
  const nodes = sortNodesByScore(explanation)
  const plugins = Object.keys(nodes[0]?.scores ?? {})
  const rows = nodes.map(({ node, scores, total }) => {
    const cells = plugins.map((plugin) => {
      const { raw, normalized, weight } = scores[plugin] as NodeFitExplanation['scores'][string]
      return `${raw} → ${normalized} × ${weight}`
    })
    return `| ${node} | ${cells.join(' | ')} | **${total}** |`
  })
  return [`| node | ${plugins.join(' | ')} | sum |`, `|---|${plugins.map(() => '---|').join('')}---|`, ...rows].join(
    '\n',
  )
}
/** Returns the scored nodes, highest total first. */
const sortNodesByScore = (explanation: SchedulingExplanation): readonly NodeFitExplanation[] =>
  sortNodesByName(explanation)
    .filter(({ total }) => total !== undefined)
    .sort((a, b) => (b.total ?? 0) - (a.total ?? 0))

function renderVictimTable({ preemption }: SchedulingExplanation): string {
  const rows = preemption.map(({ node, victims, violations, best }) => {
    const victimNames = victims.map((victim) => victim.replace('default/', '')).join(', ')
    return `| ${best ? `**${node}**` : node} | ${victimNames} | ${violations} |`
  })
  return ['| node | victims | PodDisruptionBudget violations |', '|---|---|---|', ...rows].join('\n')
}

const [ROW_HEIGHT, LEFT, TOP] = [26, 60, 120]
const [GREEN, RED, GREY] = ['#2f9e44', '#e03131', '#868e96']
const COLOURS = ['#4263eb', '#1098ad', '#f08c00', '#9c36b5', '#5c940d', '#d6336c']

/** Draws a grid with the result of every filter plugin on every node. */
function renderFilterSvg(explanation: SchedulingExplanation): string {
  const nodes = sortNodesByName(explanation)
  const plugins = Object.keys(nodes[0]?.filter ?? {})
  const head = plugins.map((plugin, i) => renderSlantedText(LEFT + i * ROW_HEIGHT + ROW_HEIGHT / 2, TOP - 8, plugin))
  const rows = nodes.flatMap((node, row) => [
    renderText(LEFT - 12, TOP + row * ROW_HEIGHT + 17, node.node, 'end', node.fits ? GREEN : 'currentColor'),
    ...plugins.map((plugin, i) => renderFilterCell(LEFT + i * ROW_HEIGHT, TOP + row * ROW_HEIGHT, plugin, node)),
    renderText(
      LEFT + plugins.length * ROW_HEIGHT + 10,
      TOP + row * ROW_HEIGHT + 17,
      node.fits ? 'fits' : '',
      'start',
      GREEN,
    ),
  ])
  return renderSvg(LEFT + plugins.length * ROW_HEIGHT + 150, TOP + nodes.length * ROW_HEIGHT + 16, [...head, ...rows])
}

function renderFilterCell(x: number, y: number, plugin: string, { node, filter }: NodeFitExplanation): string {
  const result = filter[plugin] ?? 'passed'
  const colour = result === 'passed' ? GREEN : RED
  const reason = result === 'passed' ? 'passed' : result.reasons.join(', ')
  const fill = `fill="${colour}" fill-opacity="${result === 'passed' ? 0.25 : 0.9}"`
  const box = `<rect x="${x + 2}" y="${y + 2}" width="${ROW_HEIGHT - 4}" height="${ROW_HEIGHT - 4}" rx="4" ${fill}>`
  return `${box}<title>${escapeXml(`${plugin} on ${node}: ${reason}`)}</title></rect>`
}

/** Draws each node's weighted scores as a stacked bar. */
function renderScoreSvg(explanation: SchedulingExplanation): string {
  const nodes = sortNodesByScore(explanation)
  const plugins = Object.keys(nodes[0]?.scores ?? {})
  const top = 20 + plugins.length * 18
  const legend = plugins.flatMap((plugin, i) => [
    `<rect x="${LEFT}" y="${8 + i * 18}" width="12" height="12" rx="2" fill="${COLOURS[i % COLOURS.length]}"/>`,
    renderText(LEFT + 20, 18 + i * 18, `${plugin} × ${nodes[0]?.scores[plugin]?.weight}`, 'start'),
  ])
  const bars = nodes.flatMap((node, row) => {
    const y = top + row * (ROW_HEIGHT + 6)
    let x = LEFT
    const parts = plugins.map((plugin, i) => {
      const { weighted } = node.scores[plugin] as NodeFitExplanation['scores'][string]
      const startX = x
      x += weighted
      return `<rect x="${startX}" y="${y}" width="${weighted}" height="${ROW_HEIGHT}" fill="${COLOURS[i % COLOURS.length]}"><title>${plugin}: ${weighted}</title></rect>`
    })
    const isBest = explanation.best.includes(node.node)
    const sum = renderText(
      x + 8,
      y + 17,
      `${node.total}${isBest ? ' (highest)' : ''}`,
      'start',
      isBest ? GREEN : 'currentColor',
    )
    return [renderText(LEFT - 12, y + 17, node.node, 'end'), ...parts, sum]
  })
  return renderSvg(LEFT + 760, top + nodes.length * (ROW_HEIGHT + 6) + 10, [...legend, ...bars])
}

/** Draws the preemption victims on each candidate node. */
function renderVictimSvg({ preemption }: SchedulingExplanation): string {
  const WIDTH = 110
  const rows = preemption.flatMap(({ node, victims, violations, best }, row) => {
    const y = 10 + row * (ROW_HEIGHT + 8)
    const boxes = victims.flatMap((victim, i) => [
      `<rect x="${LEFT + i * (WIDTH + 6)}" y="${y}" width="${WIDTH}" height="${ROW_HEIGHT}" rx="4" fill="${RED}" fill-opacity="0.25"/>`,
      renderText(LEFT + i * (WIDTH + 6) + WIDTH / 2, y + 17, victim.replace('default/', ''), 'middle'),
    ])
    const x = LEFT + victims.length * (WIDTH + 6) + 8
    const budget = violations === 0 ? '' : 'violates a PDB'
    const verdict = best
      ? renderText(x, y + 17, 'preferred', 'start', GREEN)
      : renderText(x, y + 17, budget, 'start', GREY)
    return [renderText(LEFT - 12, y + 17, node, 'end', best ? GREEN : 'currentColor'), ...boxes, verdict]
  })
  return renderSvg(LEFT + 420, 10 + preemption.length * (ROW_HEIGHT + 8) + 6, rows)
}

const renderSvg = (width: number, height: number, parts: readonly string[]): string =>
  [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" font-family="sans-serif" font-size="13">`,
    `<rect width="${width}" height="${height}" fill="#ffffff"/>`,
    ...parts,
    '</svg>\n',
  ].join('\n')
const renderText = (x: number, y: number, label: string, anchor: string, colour = 'currentColor'): string =>
  label === '' ? '' : `<text x="${x}" y="${y}" text-anchor="${anchor}" fill="${colour}">${escapeXml(label)}</text>`
const renderSlantedText = (x: number, y: number, label: string): string =>
  `<text x="${x}" y="${y}" transform="rotate(-50 ${x} ${y})">${escapeXml(label)}</text>`
const escapeXml = (label: string): string => label.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
